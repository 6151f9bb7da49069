package broker

// Kafka also has configs for a broker's loggers, for groups of the newer protocols, and for subscriptions to
// clients' metrics. brokersim has none of these features, so these resources are bare: they can be
// described and cleared, and any config that is to be set is refused by name.

import (
	"fmt"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
)

// whyBare says for each type of bare resources why it has no configs.
var whyBare = map[kmsg.ConfigResourceType]string{
	kmsg.ConfigResourceTypeBrokerLogger:  "brokers write to the one logger that the cluster was given",
	kmsg.ConfigResourceTypeClientMetrics: "nobody collects the metrics of clients",
	kmsg.ConfigResourceTypeGroupConfig:   "groups have only the classic protocol, whose members bring their own configs",
}

// checkBare returns what is wrong with the name of a bare resource.
func (b *Broker) checkBare(kind kmsg.ConfigResourceType, name string) error {
	switch {
	case name == "":
		return fmt.Errorf("%w: a resource of type %s needs a name", metadata.ErrInvalidRequest, kind)
	case kind == kmsg.ConfigResourceTypeBrokerLogger:
		return b.checkOwnName(name)
	}
	return nil
}

// checkOwnName refuses the name of a resource that stands for another broker.
func (b *Broker) checkOwnName(name string) error {
	if name != strconv.Itoa(int(b.cfg.ID)) {
		return fmt.Errorf("%w: this is broker %d; ask broker %q itself", metadata.ErrInvalidRequest, b.cfg.ID, name)
	}
	return nil
}

// alterBare returns why a bare resource cannot be changed, or nil if the change only deletes. As in Kafka, a
// logger has to exist even for that.
func (b *Broker) alterBare(r metadata.ResourceChange) error {
	kind := kmsg.ConfigResourceType(r.Type)
	if err := b.checkBare(kind, r.Name); err != nil {
		return err
	}
	logger, unknown := kind == kmsg.ConfigResourceTypeBrokerLogger, metadata.ErrInvalidConfig
	if kind == kmsg.ConfigResourceTypeClientMetrics {
		unknown = metadata.ErrInvalidRequest // as Kafka has it
	}
	for _, c := range r.Changes {
		switch {
		case logger && c.Op != metadata.SetConfig && c.Op != metadata.DeleteConfig:
			return fmt.Errorf("%w: the levels of loggers are only set or deleted, one by one", metadata.ErrInvalidRequest)
		case logger || c.Op != metadata.DeleteConfig && c.Op != metadata.ClearConfigs:
			return fmt.Errorf("%w: %q is not known here: %s", unknown, c.Name, whyBare[kind])
		}
	}
	return nil
}
