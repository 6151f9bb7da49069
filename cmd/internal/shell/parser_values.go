package shell

import (
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const digits = "0123456789"

// IsNumber reports whether word consists of digits.
func IsNumber(word string) bool { return word != "" && strings.Trim(word, digits) == "" }

// isAmount reports whether word begins like a number but is not a plain integer, such as "200ms" or "30%". Amounts
// need a unit so that they cannot be mistaken for a broker id.
func isAmount(word string) bool { return strings.IndexAny(word, digits+"-.") == 0 && !IsNumber(word) }

// maxDuration is the longest time that a command takes as an argument.
const maxDuration = 60 * time.Minute

func (p *parser) duration() time.Duration {
	word := p.next()
	d, err := time.ParseDuration(strings.ToLower(word))
	if err != nil || d < 0 || d > maxDuration {
		p.failExpected("a duration of up to an hour, such as 200ms or 3s", word)
	}
	return d
}

// percentage reads a percentage, and returns it as a number from 0 to 1.
func (p *parser) percentage() float64 {
	word := p.next()
	number, ok := strings.CutSuffix(word, "%")
	percent, err := strconv.ParseFloat(number, 64)
	if !ok || err != nil || !(percent >= 0 && percent <= 100) {
		p.failExpected("a percentage from 0% to 100%", word)
	}
	return percent / 100
}

// rate reads a bandwidth such as "64KB", and returns it in bytes per second.
func (p *parser) rate() int {
	word := p.next()
	text := strings.TrimSuffix(strings.ToLower(word), "/s")
	unit := strings.TrimLeft(text, digits+".")
	n, err := strconv.ParseFloat(strings.TrimSuffix(text, unit), 64)
	n *= map[string]float64{"b": 1, "kb": 1e3, "mb": 1e6, "gb": 1e9, "kib": 1 << 10, "mib": 1 << 20}[unit]
	if err != nil || n < 1 || n > 1e9 {
		p.failExpected("bytes per second from 1B to 1GB, such as 64KB", word)
	}
	return int(n)
}

func (p *parser) count() int {
	word := p.next()
	n, err := strconv.Atoi(word)
	if err != nil || n < 1 {
		p.failExpected("a count of 1 or more", word)
	}
	return n
}

// optional returns the result of read, or fallback if no words are left.
func optional[T any](p *parser, read func() T, fallback T) T {
	if len(p.words) == 0 {
		return fallback
	}
	return read()
}

// oneOf reads one of the names, in any letter case, and returns what it stands for.
func oneOf[T any](p *parser, what string, values map[string]T) (none T) {
	word := p.next()
	var names []string
	for name, value := range values {
		if strings.EqualFold(name, word) {
			return value
		}
		names = append(names, name)
	}
	p.failExpected(what, word, names...)
	return none
}

func (p *parser) api() int16 {
	keys := map[string]int16{}
	for key := range int16(kmsg.MaxKey + 1) {
		if kmsg.RequestForKey(key) != nil {
			keys[kmsg.NameForKey(key)] = key
		}
	}
	return oneOf(p, "an API such as Produce", keys)
}

func (p *parser) kafkaError() *kerr.Error {
	const beyondAllCodes = 1 << 10
	all := map[string]*kerr.Error{"NOT_LEADER_OR_FOLLOWER": kerr.NotLeaderForPartition} // kerr has its older name
	for code := range int16(beyondAllCodes) {
		if err := kerr.TypedErrorForCode(code); err != nil {
			all[err.Message] = err
		}
	}
	return oneOf(p, "an error such as NOT_ENOUGH_REPLICAS", all)
}
