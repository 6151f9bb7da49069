package rocketmq

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/brokersim/brokersim/internal/rocketmq/remoting"
)

// A request reads the fields of a frame.
type request struct {
	*remoting.Frame
	err     error  // the first mistake in the fields
	written func() // if a handler sets it, it is called when the response has been written or dropped
}

func (r *request) fail(err error) {
	if r.err == nil {
		r.err = err
	}
}

func (r *request) malformed(format string, args ...any) error {
	return &rejection{remoting.SystemError, "RocketMQ request " + remoting.RequestName(r.Code), fmt.Sprintf(format, args...)}
}

// number returns a field that must be an integer of that many bits.
func (r *request) number(name string, bits int) int64 {
	n, err := strconv.ParseInt(r.Fields[name], 10, bits)
	if err != nil {
		r.fail(r.malformed("the field %s is %.40q, and must be a whole number of %d bits", name, r.Fields[name], bits))
	}
	return n
}

// numberOr is like number for a field that may be missing.
func (r *request) numberOr(name string, bits int, missing int64) int64 {
	if r.Fields[name] == "" {
		return missing
	}
	return r.number(name, bits)
}

// flagOr returns a boolean field that may be missing. As in RocketMQ, only the word "true" is true, and "1" is not.
func (r *request) flagOr(name string, missing bool) bool {
	if r.Fields[name] == "" {
		return missing
	}
	return strings.EqualFold(r.Fields[name], "true")
}

func (r *request) topic(name string) string {
	r.fail(checkTopic(r.Fields[name]))
	return r.Fields[name]
}

func (r *request) group(name string) string {
	r.fail(checkGroup(r.Fields[name]))
	return r.Fields[name]
}

func (r *request) queue() queue { return queue{r.topic("topic"), int32(r.number("queueId", 32))} }

func decimal(n int64) string { return strconv.FormatInt(n, 10) }
