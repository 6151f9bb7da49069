package state

import (
	"maps"

	"github.com/brokersim/brokersim/metadata"
)

// AlterQuotas sets and removes client quotas. No check depends on the state, so the proposing node validates the
// changes, and makes sure that no entity is listed twice.
type AlterQuotas struct{ Changes []QuotaChange }

// A QuotaChange changes some quotas of one entity.
type QuotaChange struct {
	Entity metadata.QuotaEntity
	Values map[string]float64 // by key; 0 removes
}

func (c AlterQuotas) apply(w *execution) {
	for _, change := range c.Changes {
		was, quotas := w.image.QuotasOf(change.Entity), map[string]float64{}
		maps.Copy(quotas, was)
		maps.Copy(quotas, change.Values)
		maps.DeleteFunc(quotas, func(_ string, value float64) bool { return value == 0 })
		if !maps.Equal(was, quotas) {
			w.result.Deltas = append(w.result.Deltas, metadata.QuotasChanged{Entity: change.Entity, Quotas: quotas})
		}
	}
}

func (c AlterQuotas) encode(e *metadata.Encoder) {
	e.Byte(tagAlterQuotas)
	e.Len(len(c.Changes))
	for _, change := range c.Changes {
		e.QuotaEntity(change.Entity)
		e.FloatMap(change.Values)
	}
}

func decodeQuotaChange(d *metadata.Decoder) QuotaChange {
	return QuotaChange{Entity: d.QuotaEntity(), Values: d.FloatMap()}
}

func (c AlterQuotas) encodeResult(e *metadata.Encoder, r Result) { encodeError(e, r.Err) }

func (c AlterQuotas) decodeResult(d *metadata.Decoder) Result { return Result{Err: decodeError(d)} }
