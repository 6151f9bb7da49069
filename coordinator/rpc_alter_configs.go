package coordinator

import (
	"fmt"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/coordinator/state"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// IncrementalAlterConfigs (44) and AlterConfigs (33), in an Envelope: the configs of topics, of the
// broker that passes the request on, or of all brokers (the name ""). Not supported: loggers, client
// metrics and groups.

// noBroker is where a request is from that a door for ZooKeeper's clients has made. It may name any broker.
const noBroker = 0

func (a *active) alterConfigs(req kmsg.Request, from int32, propose proposer) (kmsg.Response, error) {
	changes, refused, validateOnly := wire.ConfigChanges(req)
	cmd := state.AlterConfigs{Edition: metadata.LatestConfigs, ValidateOnly: validateOnly}
	for i, c := range changes {
		if from != noBroker && c.Type == metadata.BrokerScope && c.Name != "" && c.Name != strconv.Itoa(int(from)) && refused[i] == nil {
			refused[i] = fmt.Errorf("%w: this is broker %d; ask broker %q itself", metadata.ErrInvalidRequest, from, c.Name)
		}
		if refused[i] == nil {
			cmd.Resources = append(cmd.Resources, c)
		}
	}
	var result state.Result
	if len(cmd.Resources) > 0 {
		var err error
		if result, err = propose(cmd); err != nil {
			return nil, err
		}
	}
	resp := wire.ErrorAnswer(req, 0) // it names the resources
	altered := result.Altered
	for i, answer := range wire.ConfigAnswers(resp) {
		err := refused[i]
		if err == nil && len(altered) > 0 {
			err, altered = altered[0].Err, altered[1:]
		}
		answer.Set(err)
	}
	return resp, nil
}
