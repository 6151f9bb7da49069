package metadata

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A valueParser parses one kind of config value from text.
type valueParser[T any] struct {
	typ     ConfigType
	accepts string // human-readable description of the accepted values
	parse   func(string) (T, bool)
}

// parseInto parses value into field. If value is invalid, it leaves the field alone and returns false.
func (p valueParser[T]) parseInto(field *T, value string) bool {
	v, ok := p.parse(strings.TrimSpace(value))
	if ok {
		*field = v
	}
	return ok
}

var booleans = valueParser[bool]{typ: BoolConfig, accepts: "true or false", parse: func(s string) (bool, bool) {
	switch strings.ToLower(s) {
	case "true":
		return true, true
	case "false":
		return false, true
	}
	return false, false
}}

// timestampTypes parses message.timestamp.type; true means LogAppendTime.
var timestampTypes = valueParser[bool]{typ: StringConfig, accepts: "CreateTime or LogAppendTime", parse: func(s string) (bool, bool) {
	return s == "LogAppendTime", s == "LogAppendTime" || s == "CreateTime"
}}

// RackAwareSelector is the value of replica.selector.class that lets consumers read from followers (KIP-392).
const RackAwareSelector = "org.apache.kafka.common.replica.RackAwareReplicaSelector"

var replicaSelectors = valueParser[bool]{typ: StringConfig, accepts: "nothing or " + RackAwareSelector, parse: func(s string) (bool, bool) {
	return s != "", s == "" || s == RackAwareSelector
}}

var cleanupPolicies = valueParser[CleanupPolicy]{
	typ: ListConfig, accepts: "delete or compact or compact,delete",
	parse: func(s string) (CleanupPolicy, bool) {
		var seen []string
		for _, part := range splitList(s) {
			if part != "delete" && part != "compact" {
				return "", false
			}
			if !slices.Contains(seen, part) {
				seen = append(seen, part)
			}
		}
		return CleanupPolicy(strings.Join(seen, ",")), true
	},
}

func oneOf(values ...string) valueParser[string] {
	return valueParser[string]{typ: StringConfig, accepts: strings.Join(values, " or "), parse: func(s string) (string, bool) {
		return s, slices.Contains(values, s)
	}}
}

// Compact reports whether the newest record of each key is kept.
func (p CleanupPolicy) Compact() bool { return strings.Contains(string(p), "compact") }

// Delete reports whether old segments are dropped.
func (p CleanupPolicy) Delete() bool { return strings.Contains(string(p), "delete") }

// integers parses integers from lo to hi.
func integers[T int | int64](typ ConfigType, lo, hi int64) valueParser[T] {
	return valueParser[T]{typ: typ, accepts: describeRange(lo, hi), parse: func(s string) (T, bool) {
		n, err := strconv.ParseInt(s, 10, 64)
		return T(n), err == nil && lo <= n && n <= hi
	}}
}

// partitionCounts parses partition counts. It also accepts the larger counts that an older version may have
// recorded in the Raft log, because replay must reach the same decisions. ValidateBrokerConfig enforces the current
// limit.
var partitionCounts = valueParser[int]{
	typ: IntConfig, accepts: describeRange(1, MaxNewPartitions), parse: integers[int](IntConfig, 1, maxInt).parse,
}

// millis parses a number of milliseconds that is at least lo.
func millis(typ ConfigType, lo int64) valueParser[time.Duration] {
	return durations(typ, time.Millisecond, lo)
}

// backoffMillis parses the milliseconds between two attempts. Kafka accepts 0, which is treated as 1 here, because
// a loop that never waits would stop virtual time.
func backoffMillis(typ ConfigType) valueParser[time.Duration] {
	k := millis(typ, 0)
	return valueParser[time.Duration]{typ: typ, accepts: k.accepts, parse: func(s string) (time.Duration, bool) {
		d, ok := k.parse(s)
		return max(d, time.Millisecond), ok
	}}
}

// durations parses a number of units that is at least lo. A value that overflows a Duration becomes the maximum
// Duration. A negative number, where lo allows it, means no limit.
func durations(typ ConfigType, unit time.Duration, lo int64) valueParser[time.Duration] {
	hi := int64(maxLong)
	if typ == IntConfig {
		hi = maxInt
	}
	return valueParser[time.Duration]{typ: typ, accepts: describeRange(lo, hi), parse: func(s string) (time.Duration, bool) {
		n, err := strconv.ParseInt(s, 10, 64)
		if err != nil || n < lo || n > hi {
			return 0, false
		}
		if n > math.MaxInt64/int64(unit) {
			return math.MaxInt64, true
		}
		return time.Duration(max(n, -1)) * unit, true
	}}
}

// ratio parses numbers from lo to hi.
func ratio(lo, hi float64) valueParser[float64] {
	accepts := fmt.Sprintf("a number from %g to %g", lo, hi)
	if math.IsInf(lo, 0) && math.IsInf(hi, 0) {
		accepts = "any number"
	}
	return valueParser[float64]{typ: DoubleConfig, accepts: accepts, parse: func(s string) (float64, bool) {
		f, err := strconv.ParseFloat(s, 64)
		return f, err == nil && lo <= f && f <= hi
	}}
}

func describeRange(lo, hi int64) string { return fmt.Sprintf("a whole number from %d to %d", lo, hi) }
