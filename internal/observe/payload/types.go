package payload

import "time"

// A Failure is the data of broker.failed and coordinator.failed.
type Failure struct {
	Err error `key:"error"`
}

// A Fault is the data of fault.injected and fault.healed. The latter has only ID and What.
type Fault struct {
	ID   int      `key:"fault"`
	What string   `key:"what"`
	Type string   `key:"type"`
	From []string `key:"from"` // nil unless the fault is between ends of the network
	To   []string `key:"to"`
}

// A Term is the data of coordinator.active.
type Term struct {
	Term uint64 `key:"term"`
}

// A Registration is the data of broker.registered, broker.unfenced, broker.fenced, broker.shutting-down and
// broker.unregistered.
type Registration struct {
	Broker int32  `key:"broker"`
	Epoch  int64  `key:"epoch"`
	Clean  bool   `key:"clean"`  // only in broker.registered
	Reason string `key:"reason"` // only in broker.fenced
}

// A SessionExpiry is the data of session.expired.
type SessionExpiry struct {
	Silent time.Duration `key:"silent"`
}

// An Election is the data of leader.elected and leader.lost. The latter has only Epoch.
type Election struct {
	Leader  int32  `key:"leader"`
	Epoch   int32  `key:"epoch"`
	Why     string `key:"why"`
	Unclean bool   `key:"unclean"`
}

// An ISRChange is the data of isr.shrunk and isr.grown.
type ISRChange struct {
	ISR    []int32 `key:"isr"`
	Left   []int32 `key:"left"`
	Joined []int32 `key:"joined"`
}

// An ELRChange is the data of elr.changed.
type ELRChange struct {
	ELR []int32 `key:"elr"`
}

// A Reassignment is the data of reassignment.begun, reassignment.completed and reassignment.cancelled.
type Reassignment struct {
	From []int32 `key:"from"`
	To   []int32 `key:"to"`
}

// A ConfigChange is the data of config.changed.
type ConfigChange struct {
	Name  string `key:"name"`
	Value string `key:"value"` // "" if the config is deleted
}

// An EpochStart is the data of epoch.started.
type EpochStart struct {
	Epoch  int32 `key:"epoch"`
	Offset int64 `key:"offset"`
}

// A LogChange is the data of log.truncated, log.reset, log.start-moved and log.compacted.
type LogChange struct {
	From int64  `key:"from"` // not in log.reset
	To   int64  `key:"to"`
	Why  string `key:"why"` // not in log.compacted
}

// Damage is the data of log.damaged.
type Damage struct {
	Stays bool `key:"stays"`
}

// A Group is the data of the group.* events, each of which has only some of the keys. The events of share partitions and
// of RocketMQ messages have an ID too.
type Group struct {
	ID         string `key:"group"`
	Type       string `key:"type"` // "consumer" or "share"; "" in a classic group, except in group.converted
	Generation int32  `key:"generation"`
	Members    int    `key:"members"`
	Leader     string `key:"leader"`

	Member     string `key:"member"`
	Old        string `key:"old"`    // the member id that Member replaces
	Client     string `key:"client"` // Member's client id
	Link       string `key:"link"`   // "" unless Member connects through a link of the cluster
	Partitions string `key:"partitions"`
}

// A Transaction is the data of the events of a transactional id. Only transaction.prepared and transaction.ended have
// Commit, and only the former has Resumed.
type Transaction struct {
	ID      string `key:"id"`
	Epoch   int16  `key:"epoch"`
	Commit  bool   `key:"commit"`
	Resumed bool   `key:"resumed"`
}

// An ACLChange is the data of security.acl-changed.
type ACLChange struct {
	ACL     string `key:"acl"`
	Deleted bool   `key:"deleted"`
}

// A CredentialChange is the data of security.credential-changed.
type CredentialChange struct {
	User    string `key:"user"`
	Deleted bool   `key:"deleted"`
}

// A Denial is the data of security.access-denied.
type Denial struct {
	Principal string `key:"principal"`
	Request   string `key:"request"`
}
