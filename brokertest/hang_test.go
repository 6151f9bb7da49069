package brokertest

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/clients/franz"
	"github.com/brokersim/brokersim/internal/dev/testmain"
	"github.com/brokersim/brokersim/internal/search/exact"
)

// hangs are tests that never finish, each with a pattern that its diagnosis must match.
var hangs = map[string]struct {
	virtual, spins bool // spins: it uses CPU time until the timeout
	test           func(*testing.T, *C)
	want           string
}{
	"a mutex": {virtual: true, test: func(*testing.T, *C) {
		var mu sync.Mutex
		mu.Lock()
		time.AfterFunc(time.Second, mu.Unlock)
		mu.Lock()
	}, want: `virtual time stands still: goroutine \d+ waits for a mutex,.*\n.*hang_test.go:\d+`},

	"a socket": {virtual: true, test: func(t *testing.T, _ *C) {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		require.NoError(t, err)
		l.Accept()
	}, want: `virtual time stands still: goroutine \d+ waits for a real socket`},

	"a dialer of its own": {virtual: true, spins: true, test: func(t *testing.T, c *C) {
		own := func(context.Context, string, string) (net.Conn, error) { return nil, errors.New("no such host") }
		franz.Client(t, c, kgo.Dialer(own), kgo.ConsumeTopics("orders")).PollFetches(t.Context())
	}, want: `no client has dialled through Cluster.Dial`},

	"closed in virtual time": {virtual: true, spins: true, test: closeWhilePolling,
		want: `virtual time stands still: goroutine \d+ never waits.*IsClientClosed`},

	"closed in real time": {spins: true, test: closeWhilePolling, want: `goroutine \d+ never waits.*IsClientClosed`},

	"a member that cannot leave": {test: func(t *testing.T, c *C) {
		cl := franz.Client(t, c, kgo.ConsumerGroup("kitchen"), kgo.ConsumeTopics("orders"), kgo.BlockRebalanceOnPoll())
		franz.Write(t, cl, "orders", "pizza")
		franz.Read(t, cl, 1)
		cl.Close()
	}, want: `a client cannot leave its group`},

	"too few replicas in sync": {test: func(t *testing.T, c *C) {
		second, err := c.AddBroker()
		require.NoError(t, err)
		c.CreateTopic("bills", 1, 2, "min.insync.replicas=2")
		second.Kill()
		c.Must(brokersim.ISR("bills", 0, 1))
		franz.Client(t, c).ProduceSync(t.Context(), &kgo.Record{Topic: "bills"})
	}, want: `likely cause: bills-0 rejects writes with acks=all: its ISR is \{1\}, and min.insync.replicas is 2`},

	"a dead broker": {test: func(t *testing.T, c *C) {
		c.Client("ann").Cut().Heal()
		c.Broker(1).Kill()
		franz.Client(t, c, kgo.ConsumeTopics("orders")).PollFetches(t.Context())
	}, want: `(?s)state: broker 1 is killed.*the newest events:.*hang_test.go.*the test polls for records that do not arrive`},
}

func closeWhilePolling(t *testing.T, c *C) {
	cl := franz.Client(t, c, kgo.ConsumeTopics("orders"))
	require.NoError(t, cl.Ping(t.Context()))
	var service sync.WaitGroup
	service.Go(func() {
		for {
			cl.PollFetches(context.Background())
		}
	})
	cl.Close()
	service.Wait()
}

func TestATestThatHangsExplainsItself(t *testing.T) {
	const variable = "BROKERTEST_HANG"
	if h, child := hangs[os.Getenv(variable)]; child {
		test := func(t *testing.T) {
			h.test(t, Start(t, small(brokersim.Topic("orders", 1, 1))...))
		}
		if h.virtual {
			Virtual(t, test)
		} else {
			test(t)
		}
		return
	}
	t.Parallel()
	// The children mostly wait, so all of them run at once, whatever -parallel says.
	var children sync.WaitGroup
	defer children.Wait()
	for name, h := range hangs {
		child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$", "-test.timeout=6s")
		child.Env = append(os.Environ(), variable+"="+name, "GOMAXPROCS=1")
		children.Go(func() {
			t.Run(name, func(t *testing.T) {
				if h.spins {
					testmain.OnlyFullRun(t)
				}
				if name == "a mutex" && exact.Enabled() {
					t.Skip(`under "brokersim test", a mutex does not stop virtual time`)
				}
				out, _ := child.CombinedOutput()
				output, _, timedOut := strings.Cut(string(out), "panic: test timed out")
				t.Log(output)
				require.True(t, timedOut)
				require.Equal(t, 1, strings.Count(output, "--- HANGS: TestATestThatHangsExplainsItself "))
				require.Regexp(t, h.want, output)
				require.Less(t, strings.Count(output, "\n"), 60)
			})
		})
	}
}

// Go omits a goroutine's bubble while it assists the garbage collector, which allocating the dump buffer may
// trigger.
func TestASpinnerIsFoundWhileItCollectsGarbage(t *testing.T) {
	const (
		clock   = "goroutine 6 [synctest.Run, synctest bubble 1]:\ninternal/synctest.Run(0x1)\n\t/go/synctest.go:1\n\n"
		waits   = "goroutine 7 [select (durable), synctest bubble 1]:\nshop.TestTill(0x1)\n\t/shop/till_test.go:2\n\n"
		inside  = "runnable, synctest bubble 1"
		outside = "runnable"
	)
	for name, c := range map[string]struct {
		id, parent int
		dumps      []string
		named      bool
	}{
		"bubble in a later dump":        {id: 8, parent: 99, dumps: []string{outside, inside}, named: true},
		"bubble of its parent":          {id: 8, parent: 7, dumps: []string{outside}, named: true},
		"it is the test":                {id: 7, parent: 6, dumps: []string{outside, inside}, named: true},
		"it was begun before the clock": {id: 8, parent: 6, dumps: []string{outside, outside}},
		"it is another test's":          {id: 8, parent: 99, dumps: []string{outside, outside}},
	} {
		t.Run(name, func(t *testing.T) {
			h := hang{test: 7}
			for _, state := range c.dumps {
				spins := fmt.Sprintf("goroutine %d [%s]:\nshop.spin()\n\t/shop/till.go:3\ncreated by shop.open in goroutine %d\n\t/shop/till.go:4\n",
					c.id, state, c.parent)
				h.dumps = append(h.dumps, parseStacks(clock+waits+spins))
			}
			want := "none in the cluster"
			if c.named {
				want = fmt.Sprintf("virtual time stands still: goroutine %d never waits", c.id)
			}
			require.Contains(t, h.causes()[0], want)
		})
	}
}

// Under "brokersim test", the goroutines that a spinner keeps from running are runnable too.
func TestHang_UnderExactReplay(t *testing.T) {
	causes := func(states ...string) []string {
		text := ""
		for i, state := range states {
			text += fmt.Sprintf("goroutine %d [%s]:\nshop.till()\n\t/shop/till.go:3\n\n", 7+i, state)
		}
		return hang{test: 7, dumps: []stackDump{parseStacks(text)}}.causes()
	}
	got := causes("runnable, synctest bubble 1, queued, BROKERSIM_SEED=5", "runnable, synctest bubble 1, BROKERSIM_SEED=5")
	require.Len(t, got, 1)
	require.Contains(t, got[0], `goroutine 8 never waits, and under "brokersim test" no other goroutine runs until it does`)

	got = causes("sync.Mutex.Lock (durable), synctest bubble 1", "sleep (durable), synctest bubble 1")
	require.Len(t, got, 1)
	require.Contains(t, got[0], "goroutine 7 waits for a mutex that its holder does not release")
}

func TestAWatcherEndsWithItsTest(t *testing.T) {
	Virtual(t, func(*testing.T) {})
	_, watched := watchers.Load(t.Name())
	require.False(t, watched)
}

func FuzzStacks(f *testing.F) {
	f.Add("goroutine 7 [sync.Mutex.Lock, 2 minutes, synctest bubble 1]:\nshop.(*till).add(0x1)\n\t/shop/till.go:9 +0x1d\ncreated by shop.open in goroutine 6\n\t/shop/till.go:3\n")
	f.Add("goroutine 7 [runnable]:\n(\n\t\n\ngoroutine 99999999999999999999 [")
	f.Fuzz(func(t *testing.T, text string) {
		l := parseStacks(text)
		require.NotEmpty(t, hang{test: 7, dumps: []stackDump{l, l}}.causes())
	})
}
