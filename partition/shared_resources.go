package partition

import (
	"sync"
	"sync/atomic"

	"github.com/brokersim/brokersim/partition/record"
)

// SharedResources holds the resources that all logs of one broker share. It is not a package variable, because a
// validator's decompressors have channels, which must stay in the synctest bubble that created them.
// The logs must be in the same parent directory. The zero value is ready for use.
type SharedResources struct {
	validators     sync.Pool
	newDirectories newDirectories
	lastSettings   atomic.Pointer[settings]
}

// validator takes a validator from the pool. The caller puts it back after use.
func (r *SharedResources) validator() *record.Validator {
	if v, ok := r.validators.Get().(*record.Validator); ok {
		return v
	}
	return new(record.Validator)
}

// sharedSettings is like settingsOf, but reuses the previous result if the config is equal. The logs of a topic
// are opened one after the other, so they share one settings value.
func sharedSettings(cfg Config) *settings {
	if cfg = cfg.withDefaults(); cfg.Commons == nil {
		cfg.Commons = new(SharedResources)
	}
	s := cfg.Commons.lastSettings.Load()
	if s == nil || s.Config != cfg {
		s = settingsOf(cfg)
		cfg.Commons.lastSettings.Store(s)
	}
	return s
}
