package quota

import (
	"math"
	"time"
)

// maxDelay is the longest delay that Kafka's protocol can tell.
const maxDelay = math.MaxInt32 * time.Millisecond

// A Limit allows Rate units a second, and as many at once as accrue in Burst.
type Limit struct {
	Rate  float64
	Burst time.Duration
}

// AtOnce returns how many of n units the burst has room for.
func (l Limit) AtOnce(n int) int { return int(min(float64(n), l.size())) }

func (l Limit) size() float64 { return l.Rate * l.Burst.Seconds() }

// delay returns how long a bucket takes from this level to its brim, in whole milliseconds.
func (l Limit) delay(level float64) time.Duration {
	if level <= l.size() {
		return 0
	}
	ms := math.Ceil((level - l.size()) * 1000 / l.Rate)
	return time.Duration(min(ms, float64(maxDelay.Milliseconds()))) * time.Millisecond
}

// A Bucket is filled by what is used, and leaks at the rate of a Limit. The limit comes with each
// call, so a changed one also applies to what is owed. The zero value is empty.
type Bucket struct {
	level float64
	at    time.Time
}

// Take counts n units, whether they fit or not, and returns how long the bucket overflows. A negative
// n gives units back.
func (b *Bucket) Take(l Limit, n float64, now time.Time) time.Duration {
	b.leak(l, now)
	b.level = max(0, b.level+n)
	return l.delay(b.level)
}

// TakeIfFits counts n units if they fit, and otherwise returns how long it is until they do. Anything
// fits into an empty bucket, or a large batch would never pass.
func (b *Bucket) TakeIfFits(l Limit, n float64, now time.Time) time.Duration {
	b.leak(l, now)
	wait := l.delay(b.level + min(n, l.size()))
	if wait == 0 {
		b.level += n
	}
	return wait
}

// TakeUnlessOver counts n units, unless the bucket overflows already: then it returns for how long.
func (b *Bucket) TakeUnlessOver(l Limit, n float64, now time.Time) time.Duration {
	wait := b.Take(l, 0, now)
	if wait == 0 {
		b.level += n
	}
	return wait
}

// TakeForgiving is Take, but forgives what would take more than a second to leak.
func (b *Bucket) TakeForgiving(l Limit, n float64, now time.Time) time.Duration {
	wait := b.Take(l, n, now)
	b.level = min(b.level, l.size()+l.Rate)
	return min(wait, time.Second)
}

func (b *Bucket) leak(l Limit, now time.Time) {
	if now.After(b.at) {
		b.level, b.at = max(0, b.level-l.Rate*now.Sub(b.at).Seconds()), now
	}
}
