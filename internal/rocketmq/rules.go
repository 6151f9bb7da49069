package rocketmq

import (
	"maps"
	"net/netip"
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
	realQueueProperty     = "REAL_QID"
	timerDueProperty      = "TIMER_OUT_MS"
	timerBeganProperty    = "TIMER_ENQUEUE_MS"
	timerEndedProperty    = "TIMER_DEQUEUE_MS"
	timerRecallProperty   = "TIMER_DEL_UNIQKEY"
	transactionIDProperty = "__transactionId__"
	checksProperty        = "TRANSACTION_CHECK_TIMES"
	regionProperty        = "MSG_REGION"
	traceProperty         = "TRACE_ON"
	clusterProperty       = "CLUSTER"
	replyToProperty       = "REPLY_TO_CLIENT"
)

// timerProperties are in the order of their precedence. A delay level precedes them all.
var timerProperties = [...]string{delaySecondsProperty, delayMillisProperty, deliverAtProperty}

const (
	maxTimerDelay      = 3 * 24 * 60 * time.Minute
	maxCheckBacks      = 15
	defaultMaxAttempts = 16
	firstRetryLevel    = 3
	defaultLevels      = 18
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
	if _, ok := p[timerRecallProperty]; ok {
		return unsupported(remoting.RecallMessage)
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
	level, err := wholeNumber(m.Properties, delayLevelProperty)
	if err != nil {
		return placement{}, err
	}
	half, _ := strconv.ParseBool(m.Properties[halfProperty])
	switch {
	case half && (m.Attempts <= 0 || level <= 0): // otherwise a consumer sends a committed message to its retry topic
		return t.placeHalf(m)
	case level > 0:
		return t.placeAtLevel(m, level), nil
	}
	delay, err := timerDelay(m.Properties, now)
	if delay <= 0 {
		return placement{Message: m}, err
	}
	m.Properties[timerBeganProperty], m.Properties[timerDueProperty] = decimal(now.UnixMilli()), decimal(now.Add(delay).UnixMilli())
	return waiting(m, delay), nil
}

func waiting(m remoting.Message, delay time.Duration) placement {
	m.Properties[realTopicProperty], m.Properties[realQueueProperty] = m.Topic, decimal(int64(m.Queue))
	return placement{Message: m, waits: true, delay: delay}
}

func (t Timings) placeHalf(m remoting.Message) (placement, error) {
	p := waiting(m, t.FirstCheck)
	if p.producerGroup = m.Properties[producerGroupProperty]; checkGroup(p.producerGroup) != nil {
		return p, illegalMessage("a transactional message needs its producer group in the property %s", producerGroupProperty)
	}
	if seconds, err := strconv.ParseInt(m.Properties[firstCheckProperty], 10, 32); err == nil && seconds >= 0 {
		p.delay = time.Duration(seconds) * time.Second
	}
	if id := m.Properties[idProperty]; id != "" {
		m.Properties[transactionIDProperty] = id
	}
	return p, nil
}

// placeAtLevel delays a message. The message names the level that it would have on RocketMQ, even if t has fewer levels.
func (t Timings) placeAtLevel(m remoting.Message, level int64) placement {
	for _, name := range timerProperties {
		delete(m.Properties, name)
	}
	m.Properties[delayLevelProperty] = decimal(min(level, int64(max(len(t.DelayLevels), defaultLevels))))
	return waiting(m, t.delay(level))
}

// wholeNumber returns the value of a property, or 0 if it is missing.
func wholeNumber(p remoting.Properties, name string) (int64, error) {
	text, ok := p[name]
	if !ok {
		return 0, nil
	}
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return 0, illegalMessage("the property %s is %.40q; set it to a whole number", name, text)
	}
	return n, nil
}

// timerDelay returns the delay that the properties ask for, or 0. A message whose timer has ended keeps its properties,
// but does not wait again if a consumer forwards it.
func timerDelay(p remoting.Properties, now time.Time) (time.Duration, error) {
	if _, ended := p[timerDueProperty]; ended {
		return 0, nil
	}
	for _, name := range timerProperties {
		n, err := wholeNumber(p, name)
		if err != nil {
			return 0, err
		}
		if n <= 0 {
			continue
		}
		unit := time.Millisecond
		switch name {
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

// placeFailed decides about a message that a consumer of the group has failed to process: it goes to the group's retry
// topic after a delay, or to its dead letters. The consumer may choose the level; 0 leaves that to the gateway, and a
// negative level gives the message up. id is the id that the message has from its physical offset.
func (t Timings) placeFailed(m remoting.Message, id, group string, level, maxAttempts int64) placement {
	attempts := int64(max(m.Attempts, 0))
	m.Properties = maps.Clone(m.Properties)
	if m.Properties[retryTopicProperty] == "" {
		m.Properties[retryTopicProperty] = m.Topic
	}
	if m.Properties[originIDProperty] == "" {
		m.Properties[originIDProperty] = id
	}
	m.Attempts++
	if attempts >= maxAttempts || level < 0 {
		return deadLetter(m, group)
	}
	if level == 0 {
		level = firstRetryLevel + attempts
	}
	m.Topic, m.Queue = retryPrefix+group, 0
	return t.placeAtLevel(m, level)
}

func deadLetter(m remoting.Message, group string) placement {
	m.Topic, m.Queue, m.Properties[delayLevelProperty] = deadLetterPrefix+group, 0, "0"
	return placement{Message: m}
}

// brokerProperties are in every message that RocketMQ delivers. Java's clients write no trace without them.
var brokerProperties = remoting.Properties{regionProperty: regionName, traceProperty: "true", clusterProperty: clusterName}

// appendForClient appends a message as a client gets it. The gateway does not store brokerProperties, and leaves them
// out if they would displace other properties.
func appendForClient(b []byte, m remoting.Message, host netip.AddrPort) []byte {
	if m.Properties.Size()+brokerProperties.Size() <= remoting.MaxPropertiesBytes {
		for name, value := range brokerProperties {
			if _, own := m.Properties[name]; !own {
				m.Properties[name] = value
			}
		}
	}
	return m.Append(b, host)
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
