package broker

// IncrementalAlterConfigs (key 44), versions 0 and 1, and AlterConfigs (key 33), versions 0 to 2: set and
// delete configs of topics, of this broker, or of all brokers, while they run. The request is passed on to
// the active coordinator. This broker then waits until its own image has the configs.
//
// The coordinator knows nothing of loggers, client metrics and groups: for them this broker gives the
// answer (api_bare_configs.go).
//
// Versions: the last one of each is flexible.

import (
	"context"
	"maps"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

func (b *Broker) alterConfigs(ctx context.Context, req kmsg.Request) kmsg.Response {
	resp, ok := carryOut[kmsg.Response](ctx, b, req, req)
	changes, malformed, validateOnly := wire.ConfigChanges(req)
	answers := wire.ConfigAnswers(resp)
	for i, c := range changes {
		if i < len(answers) && malformed[i] == nil && whyBare[kmsg.ConfigResourceType(c.Type)] != "" {
			answers[i].Set(b.alterBare(c))
		}
	}
	if !ok || validateOnly {
		return resp
	}
	b.awaitImage(ctx, func(im *metadata.Image) bool {
		for i, c := range changes {
			if i < len(answers) && answers[i].Done() && !made(im, c) {
				return false
			}
		}
		return true
	})
	return resp
}

// made reports whether a change has been made: then it would change nothing more.
func made(im *metadata.Image, c metadata.ResourceChange) bool {
	now := im.Configs(c.ConfigResource)
	after, err := c.Alter(now)
	return err != nil || maps.Equal(now, after)
}
