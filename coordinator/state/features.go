package state

import (
	"fmt"

	"github.com/brokersim/brokersim/metadata"
)

// UpdateFeatures finalizes feature levels atomically. The proposing node must check that the levels are implemented.
// The state machine does not, because a later version that implements more levels must decide an old entry in the
// same way.
type UpdateFeatures struct {
	Updates      []FeatureUpdate
	ValidateOnly bool // return the usual result, but change nothing
}

// A FeatureUpdate names a feature's new level, and says whether the change is meant to be a downgrade.
type FeatureUpdate struct {
	Name      string
	Level     int16
	Downgrade bool
}

func (c UpdateFeatures) apply(w *execution) {
	for _, u := range c.Updates {
		if w.result.Err = u.check(w.image.FeatureLevel(u.Name)); w.result.Err != nil {
			return
		}
	}
	for _, u := range c.Updates {
		if im := w.currentImage(); !c.ValidateOnly && im.FeatureLevel(u.Name) != u.Level {
			w.result.Deltas = append(w.result.Deltas, im.Finalize(u.Name, u.Level))
		}
	}
}

func (u FeatureUpdate) check(now int16) error {
	switch {
	case u.Level < now && !u.Downgrade:
		return fmt.Errorf("%w: %s=%d is below the present level %d: ask for a downgrade", metadata.ErrInvalidUpdateVersion, u.Name, u.Level, now)
	case u.Level > now && u.Downgrade:
		return fmt.Errorf("%w: %s=%d is above the present level %d: ask for an upgrade", metadata.ErrInvalidUpdateVersion, u.Name, u.Level, now)
	}
	return nil
}

func (c UpdateFeatures) encode(e *metadata.Encoder) {
	e.Byte(tagUpdateFeatures)
	e.Len(len(c.Updates))
	for _, u := range c.Updates {
		e.String(u.Name)
		e.Int(int64(u.Level))
		e.Bool(u.Downgrade)
	}
	e.Bool(c.ValidateOnly)
}

func decodeUpdateFeatures(d *metadata.Decoder) UpdateFeatures {
	return UpdateFeatures{
		Updates: metadata.DecodeList(d, 3, func(d *metadata.Decoder) FeatureUpdate {
			return FeatureUpdate{Name: d.String(), Level: d.Int16(), Downgrade: d.Bool()}
		}),
		ValidateOnly: d.Bool(),
	}
}

func (c UpdateFeatures) encodeResult(e *metadata.Encoder, r Result) { encodeError(e, r.Err) }

func (c UpdateFeatures) decodeResult(d *metadata.Decoder) Result {
	return Result{Err: decodeError(d)}
}
