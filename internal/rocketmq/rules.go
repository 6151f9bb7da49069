package rocketmq

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/brokersim/brokersim/internal/rocketmq/remoting"
)

// The properties that RocketMQ itself interprets.
const (
	tagsProperty          = "TAGS"
	keysProperty          = "KEYS"
	idProperty            = "UNIQ_KEY"
	delayLevelProperty    = "DELAY"
	deliverAtProperty     = "TIMER_DELIVER_MS"
	delayMillisProperty   = "TIMER_DELAY_MS"
	delaySecondsProperty  = "TIMER_DELAY_SEC"
	halfProperty          = "TRAN_MSG"
	producerGroupProperty = "PGROUP"
	firstCheckProperty    = "CHECK_IMMUNITY_TIME_IN_SECONDS"
	retryTopicProperty    = "RETRY_TOPIC"
	originIDProperty      = "ORIGIN_MESSAGE_ID"
	realTopicProperty     = "REAL_TOPIC"
	replyToProperty       = "REPLY_TO_CLIENT"
)

// delayProperties are in the order of their precedence.
var delayProperties = [...]string{delayLevelProperty, delaySecondsProperty, delayMillisProperty, deliverAtProperty}

const (
	maxTimerDelay      = 3 * 24 * 60 * time.Minute
	maxCheckBacks      = 15
	defaultMaxAttempts = 16
	firstRetryLevel    = 3
)

// Timings are the delays that the gateway applies.
type Timings struct {
	DelayLevels   []time.Duration // level 1 comes first; a higher level than there are means the last
	FirstCheck    time.Duration   // from a half message to its first check-back
	CheckInterval time.Duration   // between check-backs
}

// DefaultTimings returns RocketMQ's defaults.
func DefaultTimings() Timings {
	const s, m = time.Second, time.Minute
	return Timings{
		DelayLevels: []time.Duration{s, 5 * s, 10 * s, 30 * s, m, 2 * m, 3 * m, 4 * m, 5 * m, 6 * m, 7 * m, 8 * m, 9 * m, 10 * m, 20 * m, 30 * m, 60 * m, 120 * m},
		FirstCheck:  6 * s, CheckInterval: 30 * s,
	}
}

// Scaled returns timings that are f times as long, but at most a century.
func (t Timings) Scaled(f float64) Timings {
	scale := func(d time.Duration) time.Duration {
		return time.Duration(min(float64(d)*f, float64(100*365*24*time.Hour)))
	}
	scaled := Timings{FirstCheck: scale(t.FirstCheck), CheckInterval: scale(t.CheckInterval)}
	for _, d := range t.DelayLevels {
		scaled.DelayLevels = append(scaled.DelayLevels, scale(d))
	}
	return scaled
}

// delay returns the delay of a level, which counts from 1.
func (t Timings) delay(level int64) time.Duration {
	return t.DelayLevels[min(max(level, 1), int64(len(t.DelayLevels)))-1]
}

// A placement says where a message goes, and when.
type placement struct {
	remoting.Message
	waits         bool          // false: it is appended to its queue at once
	delay         time.Duration // until it is delivered or, for a half message, until the first check-back
	producerGroup string        // set for a half message
}

// checkProperties rejects the properties of a message that a producer sends.
func checkProperties(p remoting.Properties) error {
	if _, ok := p[replyToProperty]; ok {
		return unsupported(324)
	}
	for name := range p {
		if strings.HasPrefix(name, headerPrefix) {
			return illegalMessage("property names that begin with %q belong to the gateway; choose another name", headerPrefix)
		}
	}
	return nil
}

// place decides about a single message that a producer sends. It takes ownership of the message's properties.
func (t Timings) place(m remoting.Message, now time.Time) (placement, error) {
	p := placement{Message: m}
	var err error
	if half, _ := strconv.ParseBool(m.Properties[halfProperty]); half {
		p.waits, p.producerGroup, p.delay = true, m.Properties[producerGroupProperty], t.FirstCheck
		if checkGroup(p.producerGroup) != nil {
			return p, illegalMessage("a transactional message needs its producer group in the property %s", producerGroupProperty)
		}
		if seconds, err := strconv.ParseInt(m.Properties[firstCheckProperty], 10, 32); err == nil && seconds >= 0 {
			p.delay = time.Duration(seconds) * time.Second
		}
	} else {
		p.delay, err = t.requestedDelay(m.Properties, now)
		p.waits = p.delay > 0
	}
	removeDelays(m.Properties)
	return p, err
}

// requestedDelay returns the delay that the properties ask for, or 0.
func (t Timings) requestedDelay(p remoting.Properties, now time.Time) (time.Duration, error) {
	for _, name := range delayProperties {
		text, ok := p[name]
		if !ok {
			continue
		}
		n, err := strconv.ParseInt(text, 10, 64)
		if err != nil {
			return 0, illegalMessage("the property %s is %.40q; set it to a whole number", name, text)
		}
		if n <= 0 {
			continue
		}
		unit := time.Millisecond
		switch name {
		case delayLevelProperty:
			return t.delay(n), nil
		case delaySecondsProperty:
			unit = time.Second
		case deliverAtProperty:
			n -= now.UnixMilli()
		}
		if n > int64(maxTimerDelay/unit) {
			return 0, illegalMessage("the property %s asks for a delay of more than three days; choose an earlier time", name)
		}
		if n > 0 {
			return time.Duration(n) * unit, nil
		}
	}
	return 0, nil
}

func removeDelays(p remoting.Properties) {
	for _, name := range delayProperties {
		delete(p, name)
	}
}

// placeFailed decides about a message that a consumer of the group has failed to process: it goes to the group's retry
// topic after a delay, or to its dead letters. The consumer may choose the level; 0 leaves that to the gateway, and a
// negative level gives the message up.
func (t Timings) placeFailed(m remoting.Message, group string, level, maxAttempts int64) placement {
	attempts := int64(max(m.Attempts, 0))
	m.Properties = maps.Clone(m.Properties)
	if m.Properties[retryTopicProperty] == "" {
		m.Properties[retryTopicProperty] = m.Topic
	}
	if m.Properties[originIDProperty] == "" {
		m.Properties[originIDProperty] = m.Properties[idProperty]
	}
	m.Attempts++
	if attempts >= maxAttempts || level < 0 {
		return deadLetter(m, group)
	}
	if level == 0 {
		level = firstRetryLevel + attempts
	}
	m.Topic, m.Queue = retryPrefix+group, 0
	return placement{Message: m, waits: true, delay: t.delay(level)}
}

func deadLetter(m remoting.Message, group string) placement {
	m.Topic, m.Queue = deadLetterPrefix+group, 0
	return placement{Message: m}
}

// A tagFilter lists the tags that a consumer wants. If it is empty, the consumer wants every message.
type tagFilter []string

// parseFilter parses a subscription such as "*" or "A || B". kind is its expression type.
func parseFilter(kind, expression string) (tagFilter, error) {
	if kind != "" && kind != "TAG" {
		return nil, sqlFilter()
	}
	if strings.TrimSpace(expression) == "*" {
		return nil, nil
	}
	var tags tagFilter
	for tag := range strings.SplitSeq(expression, "||") {
		if tag = strings.TrimSpace(tag); tag != "" {
			tags = append(tags, tag)
		}
	}
	return tags, nil
}

func (f tagFilter) matches(tag string) bool { return len(f) == 0 || slices.Contains(f, tag) }
