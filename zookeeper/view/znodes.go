package view

import (
	"fmt"
	"maps"
	"net"
	"strings"

	"github.com/brokersim/brokersim/metadata"
)

// tops are the children of the root that are Kafka's, or ZooKeeper's own.
var tops = listing{
	"admin":   folder(listing{"delete_topics": empty, "reassign_partitions": world.moves}),
	"brokers": folder(listing{"ids": world.brokers, "topics": world.topics, "seqid": empty}),
	"cluster": folder(listing{"id": world.clusterID}),
	"config": folder(listing{
		"topics": world.topicConfigs, "brokers": world.brokerConfigs, "changes": empty,
		"clients": quotas("clients"), "users": quotas("users"), "ips": quotas("ips"),
	}),
	"consumers":        world.consumers,
	"controller":       world.controller,
	"controller_epoch": func(w world) *node { return text(fmt.Sprint(w.Term)) },
	"zookeeper":        folder(listing{"config": func(world) *node { return text("") }, "quota": empty}),

	"isr_change_notification": empty, "log_dir_event_notification": empty, "latest_producer_id_block": empty,
}

func empty(world) *node { return &node{} }

func (w world) clusterID() *node {
	return document(func() object { return object{"version": "1", "id": w.Image.ClusterID()} })
}

// notASession is in the ephemeralOwner of a znode that is shown, and in no session's id.
const notASession = 1 << 56

// controller names a coordinator node, not a broker.
func (w world) controller() *node {
	n := document(func() object { return object{"version": 1, "brokerid": w.Active, "timestamp": name(w.started)} })
	n.owner = notASession
	return n
}

func (w world) brokerIDs() (ids []string) {
	for _, b := range w.Image.Brokers() {
		ids = append(ids, name(b.ID))
	}
	return ids
}

func (w world) brokers() *node { return (&node{child: w.broker}).among(w.brokerIDs) }

// broker is there while the broker is not fenced. As in Kafka, its czxid is the broker epoch.
func (w world) broker(id string) *node {
	b, ok := w.Image.Broker(number(id))
	if !ok || b.Fenced {
		return nil
	}
	n := document(func() object {
		o := object{"version": 5, "jmx_port": -1, "timestamp": name(w.started), "features": object{}}
		endpoints, protocols := []string{}, object{}
		for _, e := range b.Endpoints {
			listener := strings.ToUpper(e.Name)
			switch listener {
			case metadata.InternalListener:
				continue
			case metadata.ClientListener:
				listener, o["host"], o["port"] = "PLAINTEXT", e.Host, e.Port
			}
			endpoints, protocols[listener] = append(endpoints, listener+"://"+net.JoinHostPort(e.Host, name(e.Port))), "PLAINTEXT"
		}
		o["endpoints"], o["listener_security_protocol_map"] = endpoints, protocols
		if b.Rack != "" {
			o["rack"] = b.Rack
		}
		return o
	})
	n.created, n.owner = b.Epoch, notASession|b.Epoch
	return n
}

// forEachTopic returns a node that has a child for each topic.
func (w world) forEachTopic(child func(*metadata.Topic) *node) *node {
	return &node{
		names: func() (names []string) {
			for t := range w.Image.Topics() {
				names = append(names, t.Name)
			}
			return names
		},
		child: func(name string) *node {
			if t := w.Image.TopicByName(name); t != nil {
				return child(t)
			}
			return nil
		},
	}
}

func (w world) topics() *node { return w.forEachTopic(topic) }

func topic(t *metadata.Topic) *node {
	n := holding(map[string]*node{"partitions": partitions(t)})
	n.data = document(func() object {
		replicas, adding, removing := object{}, object{}, object{}
		for i, p := range t.Partitions {
			replicas[name(i)] = p.Replicas
			if ids := p.Adding(); len(ids) > 0 {
				adding[name(i)] = ids
			}
			if ids := p.Removing(); len(ids) > 0 {
				removing[name(i)] = ids
			}
		}
		return object{"version": 3, "topic_id": t.ID.String(), "partitions": replicas, "adding_replicas": adding, "removing_replicas": removing}
	}).data
	return n
}

func partitions(t *metadata.Topic) *node {
	return &node{
		names: func() (names []string) {
			for i := range t.Partitions {
				names = append(names, name(i))
			}
			return names
		},
		child: func(name string) *node {
			if i := number(name); i >= 0 && int(i) < len(t.Partitions) {
				return holding(map[string]*node{"state": state(&t.Partitions[i])})
			}
			return nil
		},
	}
}

// state has a constant controller_epoch: with the term in it, each failover of the coordinator would fire
// every watch. As in Kafka, its version is the partition epoch.
func state(p *metadata.Partition) *node {
	n := document(func() object {
		return object{"version": 1, "leader": p.Leader, "leader_epoch": p.LeaderEpoch, "controller_epoch": 1, "isr": list(p.ISR)}
	})
	n.version = p.PartitionEpoch
	return n
}

// moves is there while a partition is being reassigned.
func (w world) moves() *node {
	var moving []object
	for t := range w.Image.Topics() {
		for i := range t.Partitions {
			if to := t.Partitions[i].To; to != nil {
				moving = append(moving, object{"topic": t.Name, "partition": i, "replicas": to})
			}
		}
	}
	if moving == nil {
		return nil
	}
	return document(func() object { return object{"version": 1, "partitions": moving} })
}

func configs(set map[string]string) *node {
	return document(func() object {
		all := map[string]string{}
		maps.Copy(all, set)
		return object{"version": 1, "config": all}
	})
}

func (w world) topicConfigs() *node {
	return w.forEachTopic(func(t *metadata.Topic) *node { return configs(t.Configs) })
}

// everybody is the name under which the configs of all brokers stand, and default quotas.
const everybody = "<default>"

func brokerResource(name string) metadata.ConfigResource {
	if name == everybody {
		return metadata.AllBrokers
	}
	return metadata.ConfigResource{Type: metadata.BrokerScope, Name: name}
}

// brokerConfigs has a child for each registered broker, and one for all.
func (w world) brokerConfigs() *node {
	children := map[string]*node{}
	for _, id := range append(w.brokerIDs(), everybody) {
		children[id] = configs(w.Image.Configs(brokerResource(id)))
	}
	return holding(children)
}
