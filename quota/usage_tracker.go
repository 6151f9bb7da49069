package quota

import (
	"maps"
	"time"
)

const (
	// maxAccounts bounds a UsageTracker, since clients choose their ids. Clients beyond it share one account
	// for each key.
	maxAccounts = 10_000
	// quietPeriod is how long a bucket must go unthrottled before its next delay counts as a new throttling episode.
	quietPeriod = 10 * time.Second
)

// A UsageTracker holds what the clients of each BucketKey have used on one broker. The zero value is empty.
type UsageTracker struct {
	accounts map[BucketKey]*account
	swept    time.Time
}

type account struct {
	bucket     Bucket
	limit      Limit     // the newest
	quietAfter time.Time // a delay after this time starts a new throttling episode
}

// A TakeFunc is one of the ways to take from a Bucket, such as (*Bucket).Take.
type TakeFunc func(b *Bucket, l Limit, n float64, now time.Time) time.Duration

// Charge counts n units against a quota, and returns the delay. first is true for the first delay of a
// throttling episode.
func (t *UsageTracker) Charge(q Quota, take TakeFunc, n float64, now time.Time) (delay time.Duration, first bool) {
	t.sweep(now)
	a := t.account(q.Party)
	a.limit = q.Limit
	if delay = take(&a.bucket, q.Limit, n, now); delay > 0 {
		first, a.quietAfter = now.After(a.quietAfter), now.Add(delay+quietPeriod)
	}
	return delay, first
}

func (t *UsageTracker) account(p BucketKey) *account {
	if t.accounts == nil {
		t.accounts = map[BucketKey]*account{}
	}
	if t.accounts[p] == nil && len(t.accounts) >= maxAccounts {
		p = BucketKey{Key: p.Key, Shared: true}
	}
	if t.accounts[p] == nil {
		t.accounts[p] = new(account)
	}
	return t.accounts[p]
}

// sweep removes the accounts that are empty and not recently throttled. It runs at most once per quietPeriod.
func (t *UsageTracker) sweep(now time.Time) {
	if now.Sub(t.swept) < quietPeriod {
		return
	}
	t.swept = now
	maps.DeleteFunc(t.accounts, func(_ BucketKey, a *account) bool {
		a.bucket.leak(a.limit, now)
		return a.bucket.level == 0 && now.After(a.quietAfter)
	})
}
