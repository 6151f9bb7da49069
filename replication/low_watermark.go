package replication

import "slices"

// LowWatermark returns the smallest durable log start offset among the replicas that are alive or electable; own is
// this broker's. It returns -1 until all of them have fetched in this leader epoch.
func (l *Leader) LowWatermark(own int64, at EventContext) int64 {
	low := own
	for i := range l.followers {
		if f := &l.followers[i]; f.logStart < low && l.countsForLowWatermark(f, at.Brokers) {
			low = f.logStart
		}
	}
	return low
}

// countsForLowWatermark reports whether the low watermark waits for a follower. As in Kafka, it waits if the broker
// is alive. Unlike Kafka, it also waits for every replica that could be elected without fetching again: the maximal
// ISR and the ELR, whose members may be dead. If elected, such a replica would bring back the records that it has
// not deleted. Any other replica must apply the deletion before it can join the ISR (see mayJoin).
func (l *Leader) countsForLowWatermark(f *follower, brokers BrokerLookup) bool {
	b, known := brokers.Broker(f.broker)
	return known && !b.Fenced || l.inMaximalISR(f.broker) || slices.Contains(l.state.ELR, f.broker)
}
