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

// A look is all goroutines at one moment, by id.
type look map[int]goroutine

// A goroutine is one paragraph of runtime.Stack.
type goroutine struct {
	id, parent int
	bubble     int    // 0: none
	state      string // as in "runnable" or "sync.Mutex.Lock"
	durable    bool   // its wait lets virtual time pass
	frames     []frame
}

type frame struct{ function, place string }

// looksFor takes up to ten looks within about d, and at least one. Of many thousand goroutines it misses some.
func looksFor(d time.Duration) (looks []look) {
	const most = 10
	buf := make([]byte, 8<<20)
	for began := time.Now(); ; time.Sleep(d / (4 * most)) {
		looks = append(looks, parseStacks(string(buf[:runtime.Stack(buf, true)])))
		if len(looks) == most || time.Since(began) >= d {
			return looks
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

// parseStacks passes over what it does not understand: Go does not promise the format.
func parseStacks(text string) look {
	all := look{}
	for paragraph := range strings.SplitSeq(text, "\n\n") {
		lines := strings.Split(paragraph, "\n")
		head := stackHead.FindStringSubmatch(lines[0])
		if head == nil {
			continue
		}
		g := goroutine{id: numberIn(lines[0], stackHead), bubble: numberIn(lines[0], stackBubble), durable: strings.Contains(head[2], "(durable)")}
		g.state, _, _ = strings.Cut(head[2], " (")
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

// drivesClock reports whether g has made its bubble, and so has had a life outside of it.
func (g goroutine) drivesClock() bool { return g.calls("internal/synctest.Run") }

// busy counts the waits for the runtime, too: a look itself holds up whoever would start a collection.
func (g goroutine) busy() bool {
	return slices.Contains([]string{"running", "runnable", "preempted", "semacquire"}, g.state) || strings.HasPrefix(g.state, "GC ")
}

func (g goroutine) calls(prefix string) bool {
	return slices.ContainsFunc(g.frames, func(f frame) bool { return strings.HasPrefix(f.function, prefix) })
}

var plumbing = regexp.MustCompile(`^(runtime|internal|sync|syscall|testing)[./]|/brokertest\.Virtual\.`)

// where returns the innermost and outermost calls of the goroutine, each on a further line.
func (g goroutine) where() string {
	const each = 3
	var lines []string
	for _, f := range g.frames {
		if !plumbing.MatchString(f.function) {
			lines = append(lines, fmt.Sprintf("\n\t%s  %s", path.Base(f.function), path.Base(f.place)))
		}
	}
	if len(lines) > 2*each+1 {
		lines = slices.Replace(lines, each, len(lines)-each, "\n\t...")
	}
	return strings.Join(lines, "")
}
