package metadata

import (
	"cmp"
	"fmt"
	"strconv"

	"github.com/brokersim/brokersim/internal/base/nearest"
)

// A Feature is a part of the protocol that has levels, of which the cluster has finalized one
// (KIP-584). Level 0 is Kafka without the feature.
type Feature struct {
	Name      string
	Low, High int16 // the levels that are implemented, both included
	// initial is the level until another one is finalized. Raft's log does not record it, so it can
	// never change.
	initial int16
}

var (
	groupFeature       = Feature{Name: "group.version", High: 1}
	shareFeature       = Feature{Name: "share.version", High: 2}
	transactionFeature = Feature{Name: "transaction.version", High: int16(TV2), initial: int16(TV2)}
)

// Features returns Kafka's features, sorted by name. It leaves out metadata.version, because the metadata log here
// has its own format.
func Features() []Feature {
	return []Feature{
		{Name: "eligible.leader.replicas.version", Low: 1, High: 1, initial: 1},
		groupFeature,
		{Name: "kraft.version"},
		shareFeature,
		{Name: "streams.version"},
		transactionFeature,
	}
}

// The types of an update in the request UpdateFeatures.
const (
	Upgrade int8 = iota + 1
	SafeDowngrade
	UnsafeDowngrade
)

// ValidateFeature returns ErrInvalidUpdateVersion unless that level of that feature is implemented.
func ValidateFeature(name string, level int) error {
	var names []string
	for _, f := range Features() {
		switch {
		case f.Name != name:
			names = append(names, f.Name)
		case int(f.Low) <= level && level <= int(f.High):
			return nil
		case f.Low == f.High:
			return fmt.Errorf("%w: %s=%d: only level %d is implemented", ErrInvalidUpdateVersion, name, level, f.Low)
		default:
			return fmt.Errorf("%w: %s=%d: the levels are %d to %d", ErrInvalidUpdateVersion, name, level, f.Low, f.High)
		}
	}
	hint := cmp.Or(nearest.Hint(name, names), "; those that can be changed are group.version, share.version and transaction.version")
	return fmt.Errorf("%w: there is no feature %q here%s", ErrInvalidUpdateVersion, name, hint)
}

// finalized is a hidden config resource that stores the feature levels that were changed. Clients cannot address
// it.
var finalized = ConfigResource{Type: optionScope, Name: "features"}

// FeatureLevel returns the finalized level of a feature, 0 if there is no such feature.
func (im *Image) FeatureLevel(name string) int16 {
	if text, ok := im.Configs(finalized)[name]; ok {
		level, _ := strconv.ParseInt(text, 10, 16) // Finalize wrote it
		return int16(level)
	}
	for _, f := range Features() {
		if f.Name == name {
			return f.initial
		}
	}
	return 0
}

// Finalize returns the delta that sets the finalized level of a feature in im.
func (im *Image) Finalize(name string, level int16) Delta {
	levels := cloneMap(im.Configs(finalized))
	levels[name] = strconv.Itoa(int(level))
	return ResourceConfigured{Resource: finalized, Configs: levels}
}

// TransactionVersion returns the finalized level of transaction.version.
func (im *Image) TransactionVersion() TransactionVersion {
	return TransactionVersion(im.FeatureLevel(transactionFeature.Name))
}

// GroupVersion returns the finalized level of group.version. From level 1 on, the cluster has the groups of KIP-848.
func (im *Image) GroupVersion() int16 { return im.FeatureLevel(groupFeature.Name) }

// ShareVersion returns the finalized level of share.version. Level 1 adds share groups, and level 2 their
// dead-letter topics.
func (im *Image) ShareVersion() int16 { return im.FeatureLevel(shareFeature.Name) }
