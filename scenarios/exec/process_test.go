package exec

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"log/slog"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/brokertest"
)

// A recorder is the part of a story that its programs report to.
type recorder struct {
	mu    sync.Mutex
	began time.Time
	lines []string
}

func newRecorder() *recorder { return &recorder{began: time.Now()} }

func (r *recorder) add(args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.lines = append(r.lines, fmt.Sprint(time.Since(r.began), " ", fmt.Sprint(args...)))
}

// after waits until that time has passed since the recorder was made, and returns its lines.
func (r *recorder) after(d time.Duration) []string {
	time.Sleep(d - time.Since(r.began))
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.lines
}

func TestCrash_StopsEveryGoroutineForGood(t *testing.T) {
	replay(t, "at 1500ms: crash app for 4s", func(r *brokertest.Run) {
		seen := newRecorder()
		ctx, cancel := context.WithCancel(r.Context())
		r.Exec("app", func() {
			defer seen.add("deferred")
			time.AfterFunc(2*time.Second, func() { seen.add("timer") })
			context.AfterFunc(ctx, func() { seen.add("context") })
			go func() {
				for range time.Tick(time.Second) {
					seen.add("tick")
				}
			}()
			time.Sleep(2 * time.Second)
		})
		time.Sleep(2 * time.Second)
		cancel()
		require.Equal(r, []string{"1s tick"}, seen.after(5*time.Second))
	})
}

func TestPause_HoldsEveryGoroutine(t *testing.T) {
	replay(t, "at 500ms: pause app for 2s", func(r *brokertest.Run) {
		seen := newRecorder()
		<-r.Exec("app", func() {
			time.AfterFunc(time.Second, func() { seen.add("woke") })
			time.Sleep(time.Second)
			seen.add("woke")
			time.Sleep(time.Second)
		})
		require.Equal(r, []string{"2.5s woke", "2.5s woke"}, seen.after(4*time.Second))
	})
}

func TestFrozenProgram_TakesNothingFromTheStory(t *testing.T) {
	for _, fault := range []string{"crash", "pause"} {
		t.Run(fault, func(t *testing.T) {
			replay(t, "at 500ms: "+fault+" app for 2s", func(r *brokertest.Run) {
				var mu sync.Mutex
				var readers, writers sync.RWMutex
				locks := []sync.Locker{&mu, readers.RLocker(), &writers}
				held := []sync.Locker{&mu, &readers, writers.RLocker()}
				for _, l := range held {
					l.Lock()
				}
				seen, jobs := newRecorder(), make(chan string, 1)
				r.Exec("app", func() {
					for _, l := range locks {
						go func() {
							l.Lock()
							defer l.Unlock()
							seen.add("locked")
						}()
					}
					seen.add(<-jobs)
					time.Sleep(time.Second)
				})
				time.Sleep(time.Second)
				jobs <- "job"
				for _, l := range held {
					l.Unlock()
					time.Sleep(time.Millisecond)
					l.Lock()
					l.Unlock() //nolint:staticcheck // it must not block
				}
				require.Less(r, time.Since(seen.began), 2*time.Second, "the story has waited for the program")
				require.ElementsMatch(r, []string{"2.5s locked", "2.5s locked", "2.5s locked", "2.5s job"}, seen.after(3*time.Second))
			})
		})
	}
}

func TestRestart_SendsSIGTERM(t *testing.T) {
	for name, c := range map[string]struct {
		main func(*recorder)
		want []string
	}{
		"handled": {func(seen *recorder) {
			ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
			defer stop()
			<-ctx.Done()
			time.Sleep(time.Second)
			seen.add("flushed")
		}, []string{"0s started", "2s flushed", "3s started"}},
		"another signal is handled": {func(seen *recorder) {
			c := make(chan os.Signal, 1)
			signal.Notify(c, os.Interrupt)
			seen.add(<-c)
		}, []string{"0s started", "2s started"}},
		"ignored": {func(*recorder) {
			signal.Ignore(syscall.SIGTERM)
			select {}
		}, []string{"0s started", "32s started"}},
	} {
		t.Run(name, func(t *testing.T) {
			replay(t, "at 1s: restart app for 1s", func(r *brokertest.Run) {
				seen := newRecorder()
				r.Exec("app", func() {
					seen.add("started")
					c.main(seen)
				})
				require.Equal(r, c.want, seen.after(33*time.Second))
			})
		})
	}
}

func TestErrors_EndTheProgramWhichStartsAgain(t *testing.T) {
	replay(t, "", func(r *brokertest.Run) {
		seen := newRecorder()
		ends := []func(){
			func() { os.Exit(3) },
			func() { log.Fatal("no database") },
			func() { panic(errors.New("no config")) },
			func() { go func() { _ = *(*int)(nil) }() }, //nolint:govet // the bug under test
			func() { time.AfterFunc(0, func() { os.Exit(1) }) },
			func() {
				self, _ := os.FindProcess(os.Getpid())
				_ = self.Signal(os.Interrupt)
			},
			func() { os.Exit(0) },
		}
		<-r.Exec("app", func() {
			seen.add("started")
			end := ends[0]
			ends = ends[1:]
			end()
			time.Sleep(time.Millisecond)
			seen.add("survived")
		})
		require.Equal(r, []string{"0s started", "1s started", "2s started", "3s started", "4s started", "5s started", "6s started"},
			seen.after(10*time.Second))
	})
}

var regionFlag = flag.String("region", "none", "a flag that a package-level variable defines")

var retries int // a flag that main defines

func TestEachStart_HasItsOwnArgumentsEnvironmentAndFlags(t *testing.T) {
	t.Setenv("COLOUR", "grey")
	replay(t, "at 1500ms: crash a for 100ms", func(r *brokertest.Run) {
		seen := newRecorder()
		main := func() {
			before := *regionFlag + "," + os.Getenv("DIRTY")
			flag.IntVar(&retries, "retries", 1, "")
			flag.Parse()
			host, _ := os.Hostname()
			assert.NoError(r, os.Setenv("DIRTY", host))
			log.SetPrefix(host)
			time.Sleep(time.Second)
			seen.add(fmt.Sprintln(before, os.Args, *regionFlag, retries, flag.Args(), os.ExpandEnv("$COLOUR $DIRTY"), log.Prefix()))
			select {}
		}
		r.Exec("a", main, brokertest.Args("-region=eu", "-retries=5", "rest"), brokertest.Env("COLOUR=red"))
		r.Exec("b", main)
		const a = " none, [a -region=eu -retries=5 rest] eu 5 [rest] red a a\n"
		require.ElementsMatch(r, []string{"1s" + a, "1s none, [b] none 1 [] grey b b\n", "2.6s" + a}, seen.after(3*time.Second))
		require.Equal(r, "none,,", *regionFlag+","+os.Getenv("DIRTY")+","+log.Prefix(), "the story sees what a program has set")
	})
}

var (
	starts int
	cache  = map[string]int{"initial": 1}
	ready  = make(chan struct{})
	work   sync.WaitGroup
	ticker = time.NewTicker(2 * time.Second)
)

func TestRuns_ShareNoVariables(t *testing.T) {
	replay(t, "", func(r *brokertest.Run) {
		<-r.Exec("app", func() { starts++ })
		require.Equal(r, 1, starts)
	})
	require.Zero(t, starts)
}

func TestGlobals_AreCopiedForEachStart(t *testing.T) {
	replay(t, "at 1500ms: crash a for 100ms", func(r *brokertest.Run) {
		seen := newRecorder()
		for _, name := range []string{"a", "b"} {
			r.Exec(name, func() {
				starts++
				cache[name]++
				close(ready)
				time.Sleep(time.Second)
				seen.add(starts, cache)
				select {}
			}, brokertest.Globals(&starts, &cache, &ready))
		}
		require.ElementsMatch(r, []string{"1s 1 map[a:1 initial:1]", "1s 1 map[b:1 initial:1]", "2.6s 1 map[a:1 initial:1]"}, seen.after(3*time.Second))
	})
}

func TestPackageLevelChannelsAndTickers_RunInVirtualTime(t *testing.T) {
	replay(t, "", func(r *brokertest.Run) {
		seen := newRecorder()
		<-r.Exec("app", func() {
			work.Go(func() { <-ready })
			go func() {
				<-ticker.C
				<-ticker.C
				close(ready)
			}()
			work.Wait()
			seen.add("done")
		})
		require.Equal(r, []string{"4s done"}, seen.after(0))
	})
}

// A slowWriter takes a second for each line.
type slowWriter struct{}

func (slowWriter) Write(b []byte) (int, error) {
	time.Sleep(time.Second)
	return len(b), nil
}

var (
	sharedLogger     = log.New(slowWriter{}, "", 0)
	sharedSlogLogger = slog.New(slog.NewTextHandler(slowWriter{}, nil))
)

func TestCrashInsideLog_BlocksNobody(t *testing.T) {
	for name, write := range map[string]func(){
		"default": func() { log.SetOutput(slowWriter{}); log.Print() },
		"log":     func() { sharedLogger.Print() },
		"slog":    func() { sharedSlogLogger.Info("") },
	} {
		t.Run(name, func(t *testing.T) {
			replay(t, "at 500ms: crash app for 100ms", func(r *brokertest.Run) {
				seen := newRecorder()
				r.Exec("app", func() {
					write()
					seen.add("logged")
				})
				require.Equal(r, []string{"1.6s logged"}, seen.after(2*time.Second))
				write()
			})
		})
	}
}

func TestBusyLoop_LetsTimePassAndCanCrash(t *testing.T) {
	replay(t, "at 1s: crash app for 1s", func(r *brokertest.Run) {
		seen, stop := newRecorder(), make(chan struct{})
		done := r.Exec("app", func() {
			for seen.add("started"); ; {
				select {
				case <-stop:
					return
				default:
				}
			}
		})
		require.Equal(r, []string{"0s started", "2s started"}, seen.after(3*time.Second))
		close(stop)
		<-done
	})
}
