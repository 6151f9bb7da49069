package permit

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/security/acl"
)

// maxReportedDenials limits the events for one request, which may name thousands of topics.
const maxReportedDenials = 10

// ReportTo makes the check emit an event for each missing right, on behalf of a node. It returns c.
func (c *Check) ReportTo(events event.Sink, node string, request kmsg.Key) *Check {
	reported := 0
	c.Denied = func(op kmsg.ACLOperation, r acl.Resource, by *acl.ACL) {
		if reported++; reported > maxReportedDenials {
			return
		}
		who, what, why := Shortened(c.Client.Principal), Shortened(r.String()), "no ACL allows it"
		if by != nil {
			why = fmt.Sprintf("the ACL %q applies", Shortened(by.String()))
		}
		events.Emit(event.Event{
			Kind: event.AccessDenied, Node: node, Part: -1, Once: event.Key(fmt.Sprintf("denied/%q/%d/%q/%d", who, op, what, c.Image.ACLOffset())),
			Data: map[string]any{"principal": who, "operation": acl.OperationName(op), "resource": what, "request": request.Name(), "why": why},
		})
	}
	return c
}

// maxReportedName is how many bytes of a name that a client has chosen an event includes.
const maxReportedName = 300

// Shortened returns a client's text for use in an event, with control characters escaped.
func Shortened(text string) string {
	quoted := strconv.Quote(text[:min(len(text), maxReportedName)])
	return strings.NewReplacer(`\"`, `"`, `\\`, `\`).Replace(quoted[1 : len(quoted)-1])
}
