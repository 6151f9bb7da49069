package partition

import (
	"sync"
	"sync/atomic"

	"github.com/brokersim/brokersim/partition/record"
)

// Commons is what the logs of one broker need only once between them. It is no variable of the package,
// because a validator's decompressors have channels, which must stay in the bubble of virtual time that
// made them. The zero value is ready for use.
type Commons struct {
	validators sync.Pool
	newest     atomic.Pointer[settings]
}

// validator returns one that is to be put back.
func (c *Commons) validator() *record.Validator {
	if v, ok := c.validators.Get().(*record.Validator); ok {
		return v
	}
	return new(record.Validator)
}

// sharedSettings is settingsOf, but the logs of a topic, which are opened one after the other, get the same.
func sharedSettings(cfg Config) *settings {
	if cfg = cfg.withDefaults(); cfg.Commons == nil {
		cfg.Commons = new(Commons)
	}
	s := cfg.Commons.newest.Load()
	if s == nil || s.Config != cfg {
		s = settingsOf(cfg)
		cfg.Commons.newest.Store(s)
	}
	return s
}
