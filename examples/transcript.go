package examples

import (
	"bytes"
	"sync"
)

// A transcript buffers an example's output so that it can be displayed at the reader's pace. Write never
// blocks, because in an example that was held up, sessions would expire and the outcome would change.
type transcript struct {
	mu       sync.Mutex
	appended sync.Cond
	entries  []entry
	partial  []byte // the start of a line whose newline has not been written yet
	ended    bool
}

// An entry is a line of output, or a question that the following lines answer.
type entry struct {
	text     string
	question bool
}

func newTranscript() *transcript {
	s := &transcript{}
	s.appended.L = &s.mu
	return s
}

func (t *transcript) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.partial = append(t.partial, p...)
	for {
		line, rest, complete := bytes.Cut(t.partial, []byte("\n"))
		if !complete {
			return len(p), nil
		}
		t.entries, t.partial = append(t.entries, entry{text: string(line)}), rest
		t.appended.Signal()
	}
}

// Ask implements story.Asker.
func (t *transcript) Ask(question string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.entries = append(t.entries, entry{question, true})
	t.appended.Signal()
}

func (t *transcript) end() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.ended = true
	t.appended.Signal()
}

// next waits for the next entry. It returns false once the example has ended and all entries have been read.
func (t *transcript) next() (c entry, ok bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for len(t.entries) == 0 {
		if t.ended {
			return entry{}, false
		}
		t.appended.Wait()
	}
	c, t.entries = t.entries[0], t.entries[1:]
	return c, true
}
