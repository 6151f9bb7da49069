package peers

import "testing"

const topic = "orders"

// A system is one of the compared servers, in one configuration.
type system struct {
	name       string // as in system=NAME
	guarantee  string // what an acknowledgement means: replication and durability
	start      func(tb testing.TB, partitions int) cluster
	skipReason func() string // why the system is unavailable here, or ""; nil if it is always available
}

// A cluster is a running system with an empty topic.
type cluster interface {
	producer(tb testing.TB) producer
	// consume starts a consumer with its own connections, which reads these partitions from their start, without a
	// group and without acknowledgements. It reports how many records each poll has returned.
	consume(tb testing.TB, partitions []int, received func(records int)) (stop func())
	// requireRecords checks that the topic holds this many records. It also checks each replica, if the system
	// exposes them.
	requireRecords(tb testing.TB, records int64)
	close()
}

// A producer is a system's usual client with its usual settings. Its acks mean what system.guarantee says.
type producer interface {
	send(value []byte, records int) error // sends them asynchronously, and waits until the last is acknowledged
	sendOne(value []byte) error           // sends one record and waits for its acknowledgement
	close()
}

// runEach runs measure as a sub-benchmark for each system, and prepares the heap anew for each, so that their order
// does not matter. The sub-benchmark of an unavailable system is skipped.
func (h heap) runEach(b *testing.B, systems []system, partitions int, measure func(b *testing.B, c cluster)) {
	for _, sys := range systems {
		b.Run("system="+sys.name, func(b *testing.B) {
			if sys.skipReason != nil {
				if why := sys.skipReason(); why != "" {
					b.Skipf("%s is left out: %s", sys.name, why)
				}
			}
			h.prepare()
			c := sys.start(b, partitions)
			defer c.close()
			measure(b, c)
		})
	}
}
