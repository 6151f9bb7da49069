package workload

import (
	"fmt"
	"math/rand/v2"
)

// JSONOrder returns an order of about 600 bytes, whose keys repeat and whose values are random.
func JSONOrder(r *rand.Rand) string {
	pick := func(words ...string) string { return words[r.IntN(len(words))] }
	order := fmt.Sprintf(`{"id":"%016x%016x","customer":%d,"placed_at":%d,"country":%q,"status":%q,"items":[`,
		r.Uint64(), r.Uint64(), r.IntN(1e6), 1.7e12+r.Int64N(1e9), pick("DE", "FR", "JP", "US"), pick("placed", "paid", "shipped"))
	for len(order) < 540 {
		order += fmt.Sprintf(`{"sku":"%08x","name":%q,"quantity":%d,"price":%.2f,"currency":"EUR"},`,
			r.Uint32(), pick("lamp", "chair", "kettle", "blanket", "notebook"), 1+r.IntN(9), 100*r.Float64())
	}
	return order[:len(order)-1] + "]}"
}
