package suspects

import (
	"fmt"

	"github.com/brokersim/brokersim/internal/search/traffic"
)

// stall fits a record that is still waiting for the program that reads its topic.
func (q *inquiry) stall(r *record, reading traffic.Event) *finding {
	if !q.Stuck || r.copies() <= 0 || q.groupCommitOf(r, reading).Happened() || q.startAfter(r, reading).Happened() {
		return nil
	}
	fetches := q.ofReader(r.fetches, reading).Effective()
	if len(fetches) > 0 {
		reading = fetches.Last()
	}
	commits := len(q.ofReader(q.commits[partitionOf(r.Event)], reading)) > 0
	lacking, _ := q.lacking(r, reading)
	if len(fetches) > 0 && !commits && len(lacking) == 0 && len(fetches) < often {
		return nil // the program may never commit
	}
	name := reading.Program()
	f := &finding{kind: traffic.Stall, headline: fmt.Sprintf("%s got %s, and never committed it", name, r.name())}
	if len(fetches) == 0 {
		f.headline = fmt.Sprintf("%s stopped reading, and never fetched %s", name, r.name())
	}
	life := q.life.Where(func(e traffic.Event) bool { return e.Program() == name })
	switch last := life.Last(); {
	case last.Is(traffic.Ended) && last.Text == traffic.WithSuccess && len(life.With(traffic.WithSuccess)) == 1:
		f.cause = name + " has ended with status 0, so it is not started again. Let it end with an error if it cannot go on"
	case len(fetches) >= often && len(life.After(fetches[0]).With(traffic.WithError)) >= often:
		f.cause = name + " ends with an error each time after it has fetched this record; its output says why. " +
			"If a record is bad, skip it or put it into a dead-letter topic"
	case last.Is(traffic.Left):
		f.cause = name + " has left its group and still runs. Keep its loop alive after an error, or let the process exit"
	}
	return f
}

// often is how many deliveries of one record look like a loop.
const often = 3
