package brokertest

import (
	"fmt"
	"path"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A stackDump holds all goroutines at one moment, by id.
type stackDump map[int]goroutine

// A goroutine is one parsed entry of the output of runtime.Stack.
type goroutine struct {
	id, parent int
	bubble     int    // 0: none
	state      string // as in "runnable" or "sync.Mutex.Lock"
	durable    bool   // it is durably blocked, which lets virtual time advance
	queued     bool   // under "brokersim test": it is runnable, but another goroutine of its bubble has to block first
	polling    bool   // under "brokersim test": it blocks only because the runtime interrupts it
	frames     []frame
}

type frame struct{ function, place string }

// sampleStacks takes between one and ten stack dumps within about d. With many thousands of goroutines the dumps
// are truncated.
func sampleStacks(d time.Duration) (dumps []stackDump) {
	const most = 10
	buf := make([]byte, 8<<20)
	for began := time.Now(); ; time.Sleep(d / (4 * most)) {
		dumps = append(dumps, parseStacks(string(buf[:runtime.Stack(buf, true)])))
		if len(dumps) == most || time.Since(began) >= d {
			return dumps
		}
	}
}

var (
	stackHead   = regexp.MustCompile(`^goroutine (\d+) [^\[]*\[([^,\]]+)`)
	stackBubble = regexp.MustCompile(`synctest bubble (\d+)`)
	stackParent = regexp.MustCompile(`^created by .* in goroutine (\d+)`)
)

func ownGoroutine() int {
	buf := make([]byte, 128)
	return numberIn(string(buf[:runtime.Stack(buf, false)]), stackHead)
}

// parseStacks parses the output of runtime.Stack. It skips what it does not understand, because Go does not
// guarantee the format.
func parseStacks(text string) stackDump {
	all := stackDump{}
	for paragraph := range strings.SplitSeq(text, "\n\n") {
		lines := strings.Split(paragraph, "\n")
		head := stackHead.FindStringSubmatch(lines[0])
		if head == nil {
			continue
		}
		g := goroutine{id: numberIn(lines[0], stackHead), bubble: numberIn(lines[0], stackBubble), durable: strings.Contains(head[2], "(durable)")}
		g.state, _, _ = strings.Cut(head[2], " (")
		g.queued = strings.Contains(lines[0], ", queued")
		g.polling = strings.Contains(lines[0], ", polling")
		for i := 1; i+1 < len(lines) && g.parent == 0; i++ {
			place, isCall := strings.CutPrefix(lines[i+1], "\t")
			g.parent = numberIn(lines[i], stackParent)
			if arguments := strings.LastIndex(lines[i], "("); isCall && arguments > 0 && g.parent == 0 {
				place, _, _ = strings.Cut(place, " +0x")
				g.frames = append(g.frames, frame{lines[i][:arguments], place})
			}
		}
		all[g.id] = g
	}
	return all
}

// numberIn returns the pattern's first group, or 0.
func numberIn(text string, pattern *regexp.Regexp) (n int) {
	if m := pattern.FindStringSubmatch(text); m != nil {
		n, _ = strconv.Atoi(m[1])
	}
	return n
}

// drivesClock reports whether g is the goroutine that created its bubble. It also ran outside the bubble before
// that.
func (g goroutine) drivesClock() bool { return g.calls("internal/synctest.Run") }

// busy reports whether g is running, or runnable and not queued. Waiting for the runtime counts too, because taking a
// dump blocks any goroutine that wants to start a garbage collection.
func (g goroutine) busy() bool {
	return g.polling || !g.queued && slices.Contains([]string{"running", "runnable", "preempted", "semacquire"}, g.state) || strings.HasPrefix(g.state, "GC ")
}

func (g goroutine) calls(prefix string) bool {
	return slices.ContainsFunc(g.frames, func(f frame) bool { return strings.HasPrefix(f.function, prefix) })
}

var runtimeFrames = regexp.MustCompile(`^(runtime|internal|sync|syscall|testing)[./]|/brokertest\.Virtual\.`)

// where formats the innermost and outermost calls of the goroutine, each on a new line.
func (g goroutine) where() string {
	const each = 3
	var lines []string
	for _, f := range g.frames {
		if !runtimeFrames.MatchString(f.function) {
			lines = append(lines, fmt.Sprintf("\n\t%s  %s", path.Base(f.function), path.Base(f.place)))
		}
	}
	if len(lines) > 2*each+1 {
		lines = slices.Replace(lines, each, len(lines)-each, "\n\t...")
	}
	return strings.Join(lines, "")
}
