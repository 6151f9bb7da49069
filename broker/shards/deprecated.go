package shards

import "github.com/brokersim/brokersim/metadata"

// Pending is the former name of [PendingWrite].
//
// Deprecated: use PendingWrite.
type Pending = PendingWrite

// BrokerOf is the former name of [CoordinatorOf].
//
// Deprecated: use CoordinatorOf.
func BrokerOf(im *metadata.Image, topic, key string) (id int32, ok bool) {
	return CoordinatorOf(im, topic, key)
}
