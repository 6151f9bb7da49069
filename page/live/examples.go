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

func (t *examples) list() []page.Story {
	list := make([]page.Story, len(t.all))
	for i, s := range t.all {
		list[i] = s.Story
	}
	return list
}

func (t *examples) serve(w http.ResponseWriter, r *http.Request) {
	for _, s := range t.all {
		if s.Name == r.PathValue("name") {
			recorder, err := t.record(s)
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

func (t *examples) record(s Story) (*page.Recorder, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if r := t.recordings[s.Name]; r != nil {
		return r, nil
	}
	r := page.New(s.Shows)
	if err := s.Run(t.ctx, r.Option()); err != nil {
		return nil, err
	}
	if t.recordings == nil {
		t.recordings = map[string]*page.Recorder{}
	}
	t.recordings[s.Name] = r
	return r, nil
}

// wait returns once no example is running. The caller has already cancelled their context.
func (t *examples) wait() {
	t.mu.Lock()
	defer t.mu.Unlock()
}
