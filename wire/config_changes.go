package wire

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
)

// A ConfigResult refers to the error code and message of one resource in a response that alters configs.
type ConfigResult struct {
	code    *int16
	message **string
}

// Set stores the code and message of err; nil means success.
func (r ConfigResult) Set(err error) { *r.code, *r.message = Code(err), Message(err) }

// Done reports whether the change succeeded, or would have without ValidateOnly.
func (r ConfigResult) Done() bool { return *r.code == 0 }

// ConfigChanges returns the changes in an IncrementalAlterConfigs request, or in the older AlterConfigs, which
// replaces all configs of a resource. refused has one entry for each change: an error if the request is invalid for
// that resource, and otherwise nil.
func ConfigChanges(req kmsg.Request) (changes []metadata.ResourceChange, refused []error, validateOnly bool) {
	switch req := req.(type) {
	case *kmsg.IncrementalAlterConfigsRequest:
		for _, r := range req.Resources {
			c := newResourceChange(r.ResourceType, r.ResourceName)
			for _, config := range r.Configs {
				c.add(config.Name, metadata.ConfigOp(config.Op), config.Value)
			}
			changes, refused = append(changes, c.ResourceChange), append(refused, c.err)
		}
		validateOnly = req.ValidateOnly
	case *kmsg.AlterConfigsRequest:
		for _, r := range req.Resources {
			c := newResourceChange(r.ResourceType, r.ResourceName)
			c.Changes = []metadata.ConfigChange{{Op: metadata.ClearConfigs}}
			for _, config := range r.Configs {
				c.add(config.Name, metadata.SetConfig, config.Value)
			}
			changes, refused = append(changes, c.ResourceChange), append(refused, c.err)
		}
		validateOnly = req.ValidateOnly
	}
	named := map[metadata.ConfigResource]int{}
	for _, c := range changes {
		named[c.ConfigResource]++
	}
	for i, c := range changes {
		if named[c.ConfigResource] > 1 {
			refused[i] = fmt.Errorf("%w: %q is there more than once", metadata.ErrInvalidRequest, c.Name)
		}
	}
	return changes, refused, validateOnly
}

// ConfigResults returns the result fields of an IncrementalAlterConfigs or AlterConfigs response, in the order of
// its resources.
func ConfigResults(resp kmsg.Response) (answers []ConfigResult) {
	switch resp := resp.(type) {
	case *kmsg.IncrementalAlterConfigsResponse:
		for i := range resp.Resources {
			answers = append(answers, ConfigResult{&resp.Resources[i].ErrorCode, &resp.Resources[i].ErrorMessage})
		}
	case *kmsg.AlterConfigsResponse:
		for i := range resp.Resources {
			answers = append(answers, ConfigResult{&resp.Resources[i].ErrorCode, &resp.Resources[i].ErrorMessage})
		}
	}
	return answers
}

type resourceChange struct {
	metadata.ResourceChange
	named map[string]bool // the config names seen so far
	err   error
}

func newResourceChange(kind kmsg.ConfigResourceType, name string) resourceChange {
	c := resourceChange{named: map[string]bool{}}
	c.ConfigResource = metadata.ConfigResource{Type: metadata.ConfigScope(kind), Name: name}
	return c
}

func (c *resourceChange) add(name string, op metadata.ConfigOp, value *string) {
	switch {
	case c.named[name]:
		c.err = fmt.Errorf("%w: %s is there more than once", metadata.ErrInvalidRequest, name)
	case value == nil && op != metadata.DeleteConfig:
		c.err = fmt.Errorf("%w: %s has no value", metadata.ErrInvalidRequest, name)
	case op < metadata.SetConfig || op > metadata.SubtractConfig:
		c.err = fmt.Errorf("%w: no operation on configs has the number %d", metadata.ErrInvalidRequest, op)
	}
	c.named[name] = true
	change := metadata.ConfigChange{Name: name, Op: op}
	if value != nil {
		change.Value = *value
	}
	c.Changes = append(c.Changes, change)
}
