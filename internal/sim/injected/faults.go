package injected

// Faults are the injected faults of one run of a broker. The zero value has none.
type Faults struct {
	// Release limits the request versions that the broker offers to clients.
	Release Release
	// Releases returns the Release of every broker. It may be nil.
	Releases func() []Release
	// Errors may be nil.
	Errors *Errors
}

// FinalizedLevel lowers the level of a feature to one that the release of every broker supports, as Kafka requires.
// Otherwise a client could learn of a feature from one broker, and use it at another that lacks its requests.
func (f Faults) FinalizedLevel(feature string, level int16) int16 {
	if f.Releases == nil {
		return level
	}
	for _, r := range f.Releases() {
		level = r.LimitLevel(feature, level)
	}
	return level
}
