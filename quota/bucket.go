package quota

import (
	"math"
	"time"
)

// maxDelay is the longest throttle time that Kafka's protocol can represent.
const maxDelay = math.MaxInt32 * time.Millisecond

// A Limit allows Rate units a second, and as many at once as accrue in Burst.
type Limit struct {
	Rate  float64
	Burst time.Duration
}

// AtOnce returns n, capped at the number of units in one burst.
func (l Limit) AtOnce(n int) int { return int(min(float64(n), l.size())) }

func (l Limit) size() float64 { return l.Rate * l.Burst.Seconds() }

// delay returns how long a bucket takes to drain from this level to its capacity, in whole milliseconds.
func (l Limit) delay(level float64) time.Duration {
	if level <= l.size() {
		return 0
	}
	ms := math.Ceil((level - l.size()) * 1000 / l.Rate)
	return time.Duration(min(ms, float64(maxDelay.Milliseconds()))) * time.Millisecond
}

// A Bucket is a leaky bucket: usage fills it, and it drains at the rate of a Limit. The limit is passed to each
// call, so a changed limit also applies to earlier usage. The zero value is empty.
type Bucket struct {
	level float64
	at    time.Time
}

// Take adds n units, even beyond the capacity, and returns how long the bucket will be over its capacity. A
// negative n refunds units.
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

// TakeForgiving is like Take, but discards the excess that would take more than a second to drain.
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
