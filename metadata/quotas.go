package metadata

import (
	"fmt"
	"iter"
	"maps"
	"math"
	"slices"
)

// The keys of quotas. Each is a limit per second and broker.
const (
	ProducerByteRate       = "producer_byte_rate"
	ConsumerByteRate       = "consumer_byte_rate"
	RequestPercentage      = "request_percentage"       // of the time of one thread
	ControllerMutationRate = "controller_mutation_rate" // partitions created or deleted
	ConnectionCreationRate = "connection_creation_rate" // the only quota for ip entities
)

var quotaDefs = map[string]struct {
	ofIP, integer bool
	limit         float64
}{
	ProducerByteRate:       {integer: true, limit: maxLong},
	ConsumerByteRate:       {integer: true, limit: maxLong},
	RequestPercentage:      {limit: math.MaxFloat64},
	ControllerMutationRate: {limit: math.MaxFloat64},
	ConnectionCreationRate: {ofIP: true, integer: true, limit: maxInt},
}

// ValidateQuota returns ErrInvalidRequest unless the entity can have that quota.
func ValidateQuota(of QuotaEntity, key string, value float64) error {
	switch def, known := quotaDefs[key]; {
	case !known || def.ofIP != (of.IP.Kind != QuotaAbsent):
		return fmt.Errorf("%w: %q is no quota of %v: an ip has %s, the others have %s, %s, %s and %s", ErrInvalidRequest, key, of,
			ConnectionCreationRate, ProducerByteRate, ConsumerByteRate, RequestPercentage, ControllerMutationRate)
	case math.IsNaN(value) || value <= 0 || value > def.limit:
		return fmt.Errorf("%w: %s=%g, accepted is a number above 0, up to %g", ErrInvalidRequest, key, value, def.limit)
	case def.integer && value != math.Trunc(value):
		return fmt.Errorf("%w: %s=%g, accepted is a whole number", ErrInvalidRequest, key, value)
	}
	return nil
}

// QuotasChanged replaces the quotas of an entity.
type QuotasChanged struct {
	Entity QuotaEntity
	Quotas map[string]float64
}

// quotaValues holds the quotas of one entity. It is a slice because every node keeps one for every entity, and a
// map would take much more memory.
type quotaValues []quotaValue

type quotaValue struct {
	key   string
	value float64
}

func quotaValuesOf(quotas map[string]float64) quotaValues {
	values := make(quotaValues, 0, len(quotas))
	for _, key := range slices.Sorted(maps.Keys(quotas)) {
		values = append(values, quotaValue{key, quotas[key]})
	}
	return values
}

// asMap returns nil if there are no values.
func (values quotaValues) asMap() (quotas map[string]float64) {
	if len(values) > 0 {
		quotas = make(map[string]float64, len(values))
	}
	for _, v := range values {
		quotas[v.key] = v.value
	}
	return quotas
}

// HasQuotas reports whether any entity has a quota.
func (im *Image) HasQuotas() bool { return treeLen(im.quotas) > 0 }

// Quota returns one quota of exactly this entity, and whether it is set.
func (im *Image) Quota(of QuotaEntity, key string) (float64, bool) {
	for _, v := range treeGet(im.quotas, of) {
		if v.key == key {
			return v.value, true
		}
	}
	return 0, false
}

// QuotasOf returns the quotas of exactly this entity, by key.
func (im *Image) QuotasOf(of QuotaEntity) map[string]float64 { return treeGet(im.quotas, of).asMap() }

// Quotas yields every entity that has quotas, sorted by user, client id and ip. An absent part comes first, then the
// default, then the names.
func (im *Image) Quotas() iter.Seq2[QuotaEntity, map[string]float64] {
	return im.QuotasFrom(QuotaEntity{})
}

// QuotasFrom is Quotas without the entities that come before first.
func (im *Image) QuotasFrom(first QuotaEntity) iter.Seq2[QuotaEntity, map[string]float64] {
	return func(yield func(QuotaEntity, map[string]float64) bool) {
		for of, values := range treeFrom(im.quotas, first) {
			if !yield(of, values.asMap()) {
				return
			}
		}
	}
}

func (d QuotasChanged) apply(e *edit) {
	if !e.ownQuotas {
		e.quotas, e.ipSpellings, e.ownQuotas = treeFork(e.quotas), treeFork(e.ipSpellings), true
	}
	addr, isIP := parseIP(d.Entity.IP.Name)
	spelling := ipSpelling{addr, d.Entity.IP.Name}
	if len(d.Quotas) == 0 {
		treeDelete(e.quotas, d.Entity)
		treeDelete(e.ipSpellings, spelling)
		return
	}
	treeSet(e.quotas, d.Entity, quotaValuesOf(d.Quotas))
	if isIP {
		treeSet(e.ipSpellings, spelling, struct{}{})
	}
}

func (d QuotasChanged) encode(e *Encoder) {
	e.Byte(tagQuotasChanged)
	e.QuotaEntity(d.Entity)
	e.FloatMap(d.Quotas)
}

func decodeQuotasChanged(d *Decoder) QuotasChanged {
	return QuotasChanged{Entity: d.QuotaEntity(), Quotas: d.FloatMap()}
}

// FloatMap appends a map.
func (e *Encoder) FloatMap(m map[string]float64) {
	e.Len(len(m))
	for _, k := range slices.Sorted(maps.Keys(m)) {
		e.String(k)
		e.Float(m[k])
	}
}

// FloatMap reads a map; it returns nil for an empty one.
func (d *Decoder) FloatMap() map[string]float64 {
	n := d.Len(2)
	if n == 0 {
		return nil
	}
	m, last := map[string]float64{}, ""
	for i := range n {
		k, v := d.String(), d.Float()
		if i > 0 && k <= last || math.IsNaN(v) {
			d.Fail("key %q is out of order or has no number", k)
			return nil
		}
		m[k], last = v, k
	}
	return m
}

// encodeQuotas appends the quotas of all entities, or nothing if there are none.
func (im *Image) encodeQuotas(e *Encoder) {
	if !im.HasQuotas() {
		return
	}
	e.Len(treeLen(im.quotas))
	for of, quotas := range im.Quotas() {
		e.QuotaEntity(of)
		e.FloatMap(quotas)
	}
}

func (im *Image) decodeQuotas(d *Decoder) {
	if !d.More() {
		return
	}
	list := DecodeList(d, 6, decodeQuotasChanged)
	if len(list) == 0 {
		d.Fail("the list has no quotas")
	}
	e := edit{Image: im}
	for i, c := range list {
		if len(c.Quotas) == 0 || i > 0 && c.Entity.compare(list[i-1].Entity) <= 0 {
			d.Fail("%v is out of order or has no quotas", c.Entity)
		}
		c.apply(&e)
	}
}
