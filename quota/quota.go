package quota

import (
	"iter"
	"slices"
	"time"

	"github.com/brokersim/brokersim/metadata"
)

// anonymous is the user of every client, since none is authenticated.
const anonymous = "ANONYMOUS"

// What Kafka's 11 windows of a second allow at once: 10 whole ones, and all of them for mutations.
const (
	burst         = 10 * time.Second
	mutationBurst = 11 * time.Second
)

// A Quota is the limit that counts for a client.
type Quota struct {
	Client string // its id, or its address
	Party  Party
	Limit  Limit
}

// A Party is those who share a bucket.
type Party struct {
	Key    string
	Client string
	Shared bool // all clients, in place of one
}

// Settings returns what is set for exactly one entity. *metadata.Image implements it.
type Settings interface {
	Quota(of metadata.QuotaEntity, key string) (float64, bool)
}

// OfClient returns the quota with this key that counts for a client id, if there is one. The entity with
// the more specific user wins, and then the one with the more specific client id. As in Kafka, the default
// client id does not cover an empty one.
func OfClient(s Settings, key, client string) (Quota, bool) {
	for _, user := range candidates(anonymous) {
		for _, id := range candidates(client) {
			rate, ok := s.Quota(metadata.QuotaEntity{User: user, ClientID: id}, key)
			if !ok || client == "" && id.Kind != metadata.QuotaAbsent {
				continue
			}
			q := Quota{client, Party{Key: key, Client: client}, Limit{rate, burst}}
			if id.Kind == metadata.QuotaAbsent {
				q.Party = Party{Key: key, Shared: true}
			}
			if key == metadata.ControllerMutationRate {
				q.Limit.Burst = mutationBurst
			}
			return q, true
		}
	}
	return Quota{}, false
}

// spellings are Settings that know under which names an address has quotas, as *metadata.Image does.
type spellings interface {
	IPSpellings(ip string) iter.Seq[string]
}

// OfAddress returns the quota of connections that counts for an IP address, if there is one. If several spellings
// of the address have one, the lowest rate counts.
func OfAddress(s Settings, ip string) (Quota, bool) {
	const key = metadata.ConnectionCreationRate
	names := slices.Values([]string{ip})
	if s, ok := s.(spellings); ok {
		names = s.IPSpellings(ip)
	}
	lowest, found := s.Quota(metadata.QuotaEntity{IP: metadata.QuotaName{Kind: metadata.QuotaDefault}}, key)
	named := false
	for name := range names {
		rate, ok := s.Quota(metadata.QuotaEntity{IP: metadata.QuotaName{Kind: metadata.QuotaNamed, Name: name}}, key)
		if ok && (!named || rate < lowest) {
			lowest, found, named = rate, true, true
		}
	}
	if !found {
		return Quota{}, false
	}
	return Quota{ip, Party{Key: key, Client: ip}, Limit{lowest, burst}}, true
}

// candidates returns what an entity may say of a name that it covers, the most specific first.
func candidates(name string) [3]metadata.QuotaName {
	return [...]metadata.QuotaName{{Kind: metadata.QuotaNamed, Name: name}, {Kind: metadata.QuotaDefault}, {}}
}
