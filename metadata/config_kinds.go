package metadata

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A kind defines how one kind of config value is parsed from text.
type kind[T any] struct {
	typ     ConfigType
	accepts string // the accepted values, for people
	parse   func(string) (T, bool)
}

// into parses value into field. If value is invalid, it leaves the field alone and returns false.
func (k kind[T]) into(field *T, value string) bool {
	v, ok := k.parse(strings.TrimSpace(value))
	if ok {
		*field = v
	}
	return ok
}

var booleans = kind[bool]{typ: BoolConfig, accepts: "true or false", parse: func(s string) (bool, bool) {
	switch strings.ToLower(s) {
	case "true":
		return true, true
	case "false":
		return false, true
	}
	return false, false
}}

// timestampTypes parses message.timestamp.type; true stands for LogAppendTime.
var timestampTypes = kind[bool]{typ: StringConfig, accepts: "CreateTime or LogAppendTime", parse: func(s string) (bool, bool) {
	return s == "LogAppendTime", s == "LogAppendTime" || s == "CreateTime"
}}

// RackAwareSelector is the value of replica.selector.class that lets consumers read from followers (KIP-392).
const RackAwareSelector = "org.apache.kafka.common.replica.RackAwareReplicaSelector"

var replicaSelectors = kind[bool]{typ: StringConfig, accepts: "nothing or " + RackAwareSelector, parse: func(s string) (bool, bool) {
	return s != "", s == "" || s == RackAwareSelector
}}

var cleanupPolicies = kind[CleanupPolicy]{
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

func oneOf(values ...string) kind[string] {
	return kind[string]{typ: StringConfig, accepts: strings.Join(values, " or "), parse: func(s string) (string, bool) {
		return s, slices.Contains(values, s)
	}}
}

// Compact reports whether the newest record of each key is kept.
func (p CleanupPolicy) Compact() bool { return strings.Contains(string(p), "compact") }

// Delete reports whether old segments are dropped.
func (p CleanupPolicy) Delete() bool { return strings.Contains(string(p), "delete") }

// whole parses whole numbers from lo to hi.
func whole[T int | int64](typ ConfigType, lo, hi int64) kind[T] {
	return kind[T]{typ: typ, accepts: wholeNumbers(lo, hi), parse: func(s string) (T, bool) {
		n, err := strconv.ParseInt(s, 10, 64)
		return T(n), err == nil && lo <= n && n <= hi
	}}
}

// partitionCounts parses numbers of partitions. It reads any that an older version recorded in Raft's
// log, since what was decided by them stays; ValidateBrokerConfig accepts those that a topic can have.
var partitionCounts = kind[int]{
	typ: IntConfig, accepts: wholeNumbers(1, MaxNewPartitions), parse: whole[int](IntConfig, 1, maxInt).parse,
}

// millis parses a number of milliseconds that is at least lo.
func millis(typ ConfigType, lo int64) kind[time.Duration] { return span(typ, time.Millisecond, lo) }

// pauses parses the milliseconds between two attempts. Kafka accepts 0, which counts as 1 here: a loop
// that never waits would stop virtual time.
func pauses(typ ConfigType) kind[time.Duration] {
	k := millis(typ, 0)
	return kind[time.Duration]{typ: typ, accepts: k.accepts, parse: func(s string) (time.Duration, bool) {
		d, ok := k.parse(s)
		return max(d, time.Millisecond), ok
	}}
}

// span parses a number of units that is at least lo. A time that is too long for a Duration becomes
// the longest one; a negative number, where lo allows it, means no limit.
func span(typ ConfigType, unit time.Duration, lo int64) kind[time.Duration] {
	hi := int64(maxLong)
	if typ == IntConfig {
		hi = maxInt
	}
	return kind[time.Duration]{typ: typ, accepts: wholeNumbers(lo, hi), parse: func(s string) (time.Duration, bool) {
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
func ratio(lo, hi float64) kind[float64] {
	accepts := fmt.Sprintf("a number from %g to %g", lo, hi)
	if math.IsInf(lo, 0) && math.IsInf(hi, 0) {
		accepts = "any number"
	}
	return kind[float64]{typ: DoubleConfig, accepts: accepts, parse: func(s string) (float64, bool) {
		f, err := strconv.ParseFloat(s, 64)
		return f, err == nil && lo <= f && f <= hi
	}}
}

func wholeNumbers(lo, hi int64) string { return fmt.Sprintf("a whole number from %d to %d", lo, hi) }
