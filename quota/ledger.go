package quota

import (
	"maps"
	"time"
)

const (
	// maxAccounts bounds a Ledger, since clients choose their ids. Parties beyond it share one account
	// for each key.
	maxAccounts = 10_000
	// calm is how long a party must go unthrottled before its next delay is news.
	calm = 10 * time.Second
)

// A Ledger holds what each party has used on one broker. The zero value is empty.
type Ledger struct {
	accounts map[Party]*account
	swept    time.Time
}

type account struct {
	bucket Bucket
	limit  Limit     // the newest
	calm   time.Time // from when on a delay is news
}

// A Rule is one of the ways to take from a Bucket, such as (*Bucket).Take.
type Rule func(b *Bucket, l Limit, n float64, now time.Time) time.Duration

// Charge counts n units against a quota, and returns the delay. news is true for the first delay of a
// stretch.
func (l *Ledger) Charge(q Quota, take Rule, n float64, now time.Time) (delay time.Duration, news bool) {
	l.sweep(now)
	a := l.account(q.Party)
	a.limit = q.Limit
	if delay = take(&a.bucket, q.Limit, n, now); delay > 0 {
		news, a.calm = now.After(a.calm), now.Add(delay+calm)
	}
	return delay, news
}

func (l *Ledger) account(p Party) *account {
	if l.accounts == nil {
		l.accounts = map[Party]*account{}
	}
	if l.accounts[p] == nil && len(l.accounts) >= maxAccounts {
		p = Party{Key: p.Key, Shared: true}
	}
	if l.accounts[p] == nil {
		l.accounts[p] = new(account)
	}
	return l.accounts[p]
}

// sweep forgets, now and then, the accounts that are as good as new.
func (l *Ledger) sweep(now time.Time) {
	if now.Sub(l.swept) < calm {
		return
	}
	l.swept = now
	maps.DeleteFunc(l.accounts, func(_ Party, a *account) bool {
		a.bucket.leak(a.limit, now)
		return a.bucket.level == 0 && now.After(a.calm)
	})
}
