package live

import (
	"context"
	"net/http"
	"sync"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/page"
)

// A Story is an example with its own cluster, which the viewer offers in addition to the running cluster.
type Story struct {
	page.Story
	Run func(ctx context.Context, recorded brokersim.Option) error
}

// examples runs each example when it is first requested, and caches its recording.
type examples struct {
	ctx context.Context
	all []Story

	mu         sync.Mutex // held while an example runs, so that only one runs at a time
	recordings map[string]*page.Recorder
}

func (e *examples) list() []page.Story {
	list := make([]page.Story, len(e.all))
	for i, s := range e.all {
		list[i] = s.Story
	}
	return list
}

func (e *examples) serve(w http.ResponseWriter, r *http.Request) {
	for _, s := range e.all {
		if s.Name == r.PathValue("name") {
			recorder, err := e.record(s)
			if err != nil {
				http.Error(w, s.Name+" failed: "+err.Error(), http.StatusInternalServerError)
				return
			}
			send(w, recorder, nil)
			return
		}
	}
	http.NotFound(w, r)
}

func (e *examples) record(s Story) (*page.Recorder, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if r := e.recordings[s.Name]; r != nil {
		return r, nil
	}
	r := page.New(s.Shows)
	if err := s.Run(e.ctx, r.Option()); err != nil {
		return nil, err
	}
	if e.recordings == nil {
		e.recordings = map[string]*page.Recorder{}
	}
	e.recordings[s.Name] = r
	return r, nil
}

// wait returns once no example is running. The caller has already cancelled their context.
func (e *examples) wait() {
	e.mu.Lock()
	defer e.mu.Unlock()
}
