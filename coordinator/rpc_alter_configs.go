package coordinator

import (
	"fmt"
	"regexp"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/coordinator/state"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// This file handles IncrementalAlterConfigs (44) and AlterConfigs (33), forwarded in an Envelope. They change the
// configs of topics, of groups, of the forwarding broker, or of all brokers (the name ""). Loggers and client metrics
// are not supported.

// noBroker takes the place of the forwarding broker's id when a request comes from a ZooKeeper server instead. Such a
// request may change the configs of any broker, whereas a forwarded one may name only the broker that forwarded it.
const noBroker = 0

func (a *activeCoordinator) alterConfigs(req kmsg.Request, from int32, propose proposer) (kmsg.Response, error) {
	changes, rejected, validateOnly := wire.ConfigChanges(req)
	cmd := state.AlterConfigs{Edition: metadata.LatestConfigs, ValidateOnly: validateOnly}
	for i, c := range changes {
		if from != noBroker && c.Type == metadata.BrokerScope && c.Name != "" && c.Name != strconv.Itoa(int(from)) && rejected[i] == nil {
			rejected[i] = fmt.Errorf("%w: this is broker %d; ask broker %q itself", metadata.ErrInvalidRequest, from, c.Name)
		}
		if c.Type == metadata.GroupScope && rejected[i] == nil {
			rejected[i] = a.checkGroupConfigs(c)
		}
		if c.Type == metadata.BrokerScope && rejected[i] == nil {
			rejected[i] = a.n.cfg.Broker.CheckConnectionLimits(a.n.Image(), c)
		}
		if c.Type == metadata.BrokerScope && rejected[i] == nil && a.n.cfg.Broker.Strict {
			rejected[i] = checkListenerConfigs(c)
		}
		if rejected[i] == nil {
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
	resp := wire.ErrorResponse(req, 0) // a response without errors that lists the request's resources
	altered := result.Altered
	for i, entry := range wire.ConfigResults(resp) {
		err := rejected[i]
		if err == nil && len(altered) > 0 {
			err, altered = altered[0].Err, altered[1:]
		}
		entry.Set(err)
	}
	return resp, nil
}

// checkGroupConfigs checks the configs that a group would have against the brokers' bounds. The state machine cannot,
// because the Raft log does not record the bounds.
func (a *activeCoordinator) checkGroupConfigs(c metadata.ResourceChange) error {
	im := a.n.Image()
	configs, err := c.Alter(im.Configs(c.ConfigResource))
	if err != nil {
		return err
	}
	return a.n.cfg.Broker.In(im, metadata.AnyBroker).CheckGroupConfigs(configs)
}

var (
	// needsListener matches the configs that Kafka changes at run time only with the prefix of a listener.
	needsListener = regexp.MustCompile(`^ssl\.(keystore\.|truststore\.|key\.password$)`)
	// needsBroker matches the configs that Kafka changes at run time only for one broker, unless they match listenerLimit.
	needsBroker   = regexp.MustCompile(`^(ssl\.|sasl\.|listener\.|listeners$|principal\.builder\.class$|cordoned\.log\.dirs$)`)
	listenerLimit = regexp.MustCompile(`^listener\.name\.[^.]*\.(max\.connections|max\.connection\.creation\.rate|num\.network\.threads)$`)
)

// checkListenerConfigs rejects a config of listeners that is set where Kafka does not accept it. The state machine
// cannot, because the Raft log may hold such changes that were accepted.
func checkListenerConfigs(c metadata.ResourceChange) error {
	for _, change := range c.Changes {
		switch name := change.Name; {
		case change.Op == metadata.DeleteConfig:
		case needsListener.MatchString(name):
			return fmt.Errorf("%w: %.200s can change at run time only for one listener; put listener.name.NAME. before it", metadata.ErrInvalidRequest, name)
		case c.Name == "" && needsBroker.MatchString(name) && !listenerLimit.MatchString(name):
			return fmt.Errorf("%w: %.200s cannot be set for all brokers; name a broker", metadata.ErrInvalidRequest, name)
		}
	}
	return nil
}
