package examples

import (
	"bytes"
	"sync"
)

// A script takes down a story as fast as it happens, for somebody who reads at another pace. Writing
// never waits: a story that was held up would see its sessions expire, and come to another end.
type script struct {
	mu      sync.Mutex
	grown   sync.Cond
	cues    []cue
	partial []byte // of a line
	over    bool
}

// A cue is a line of a story, or the question that the next lines answer.
type cue struct {
	text     string
	question bool
}

func newScript() *script {
	s := &script{}
	s.grown.L = &s.mu
	return s
}

func (s *script) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.partial = append(s.partial, p...)
	for {
		line, rest, whole := bytes.Cut(s.partial, []byte("\n"))
		if !whole {
			return len(p), nil
		}
		s.cues, s.partial = append(s.cues, cue{text: string(line)}), rest
		s.grown.Signal()
	}
}

// Ask makes a script a story.Audience.
func (s *script) Ask(question string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cues = append(s.cues, cue{question, true})
	s.grown.Signal()
}

func (s *script) end() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.over = true
	s.grown.Signal()
}

// next waits for the next cue. There is none after the story's end.
func (s *script) next() (c cue, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for len(s.cues) == 0 {
		if s.over {
			return cue{}, false
		}
		s.grown.Wait()
	}
	c, s.cues = s.cues[0], s.cues[1:]
	return c, true
}
