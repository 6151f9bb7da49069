package metadata

import (
	"math"
	"slices"
	"strconv"
	"strings"
)

// format returns a value as Kafka's DescribeConfigs would: parsed and printed again. The stored value keeps the
// user's spelling.
func (d *ConfigDef) format(value string) string {
	if d.Type != ListConfig || d.repeats {
		return formatValue(d.Type, value)
	}
	seen := map[string]bool{}
	return strings.Join(slices.DeleteFunc(splitList(value), func(item string) bool {
		repeated := seen[item]
		seen[item] = true
		return repeated
	}), ",")
}

// formatValue prints a value of the type as Java does. It only trims text that it cannot parse.
func formatValue(typ ConfigType, value string) string {
	value = strings.TrimSpace(value)
	switch typ {
	case BoolConfig:
		return strings.ToLower(value)
	case ShortConfig, IntConfig, LongConfig:
		if n, err := strconv.ParseInt(value, 10, 64); err == nil {
			return strconv.FormatInt(n, 10)
		}
	case DoubleConfig:
		if f, err := strconv.ParseFloat(value, 64); err == nil {
			return formatDouble(f)
		}
	case ListConfig:
		return strings.Join(splitList(value), ",")
	case StringConfig, ClassConfig, PasswordConfig:
	}
	return value
}

// formatDouble prints f as Java's Double.toString does: 1.0, 0.001, 1.0E-4, 1.0E7.
func formatDouble(f float64) string {
	withPoint := func(digits string) string {
		if strings.Contains(digits, ".") {
			return digits
		}
		return digits + ".0"
	}
	switch size := math.Abs(f); {
	case math.IsInf(f, 1):
		return "Infinity"
	case math.IsInf(f, -1):
		return "-Infinity"
	case size == 0 || 1e-3 <= size && size < 1e7:
		return withPoint(strconv.FormatFloat(f, 'f', -1, 64))
	}
	digits, exponent, _ := strings.Cut(strconv.FormatFloat(f, 'E', -1, 64), "E")
	return withPoint(digits) + "E" + formatValue(IntConfig, exponent)
}

// splitList returns the items of a list without the spaces around them. A blank list has no items.
func splitList(value string) []string {
	if strings.TrimSpace(value) == "" {
		return nil
	}
	items := strings.Split(value, ",")
	for i := range items {
		items[i] = strings.TrimSpace(items[i])
	}
	return items
}
