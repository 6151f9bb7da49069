package probes

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// pollers has a loop for each way to poll. It returns when ctx has ended and done is set.
var pollers = map[string]func(ctx context.Context, done *atomic.Bool){
	"Mutex": func(_ context.Context, done *atomic.Bool) {
		for mu := new(sync.Mutex); !done.Load(); mu.Unlock() {
			mu.Lock()
		}
	},
	"RWMutex": func(_ context.Context, done *atomic.Bool) {
		for mu := new(sync.RWMutex); !done.Load(); mu.RUnlock() {
			mu.RLock()
		}
	},
	"TryLock": func(_ context.Context, done *atomic.Bool) {
		for mu := new(sync.Mutex); !done.Load(); {
			mu.TryLock()
		}
	},
	"many mutexes": func(_ context.Context, done *atomic.Bool) {
		for i, all := 0, make([]sync.Mutex, 100); !done.Load(); i++ {
			all[i%len(all)].TryLock()
		}
	},
	"receive": func(_ context.Context, done *atomic.Bool) {
		for c := make(chan int); !done.Load(); {
			select {
			case <-c:
			default:
			}
		}
	},
	"send": func(_ context.Context, done *atomic.Bool) {
		for c := make(chan int); !done.Load(); {
			select {
			case c <- 1:
			default:
			}
		}
	},
	"select": func(_ context.Context, done *atomic.Bool) {
		for c, d := make(chan int), make(chan int); !done.Load(); {
			select {
			case <-c:
			case <-d:
			default:
			}
		}
	},
	"len": func(_ context.Context, done *atomic.Bool) {
		for c := make(chan int); len(c) == 0 && !done.Load(); {
		}
	},
	"context": func(ctx context.Context, _ *atomic.Bool) {
		for ctx.Err() == nil {
		}
	},
	"Gosched": func(_ context.Context, done *atomic.Bool) {
		for !done.Load() {
			runtime.Gosched()
		}
	},
}

// Two goroutines poll until a third one has slept, so yielding alone would not end them.
func TestPolling_LetsOthersRunAndTimePass(t *testing.T) {
	for name, poll := range pollers {
		t.Run(name, func(t *testing.T) {
			run := func(t *testing.T) {
				var done atomic.Bool
				ctx, cancel := context.WithCancel(t.Context())
				began := time.Now()
				concurrently(3, func(i int) {
					if i > 0 {
						poll(ctx, &done)
						return
					}
					time.Sleep(50 * time.Millisecond)
					done.Store(true)
					cancel()
				})
				if took := time.Since(began); took > 60*time.Millisecond {
					t.Errorf("the loops ended after %v, and could have after 50ms", took)
				}
			}
			if first, second := inBubble(t, 1, run), inBubble(t, 1, run); first != second {
				t.Errorf("one seed gave %+v, and then %+v", first, second)
			}
		})
	}
}

func TestPolling_TheSeedDecidesWhere(t *testing.T) {
	turns := map[int]bool{}
	for seed := range uint64(5) {
		inBubble(t, seed, func(*testing.T) {
			var mu sync.Mutex
			var done atomic.Bool
			go done.Store(true)
			n := 0
			for ; !done.Load(); mu.Unlock() {
				mu.Lock()
				n++
			}
			turns[n] = true
		})
	}
	if len(turns) < 5 {
		t.Errorf("five seeds interrupted the loop after these numbers of turns: %v", turns)
	}
}

func TestPolling_OrdinaryWorkIsNotInterrupted(t *testing.T) {
	work := func(locks int) func(*testing.T) {
		return func(*testing.T) {
			var mu sync.Mutex
			concurrently(3, func(int) {
				for range 3 {
					for range locks {
						mu.Lock()
						mu.Unlock() //nolint:staticcheck // only the operations count
					}
					time.Sleep(time.Millisecond)
				}
			})
		}
	}
	if idle, busy := inBubble(t, 1, work(0)), inBubble(t, 1, work(45_000)); idle != busy {
		t.Errorf("the steps are %+v without the work, and %+v with it", idle, busy)
	}
}
