package broker

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/observe/observer"
)

func TestConfig_DeprecatedFieldsCompleteTheObserver(t *testing.T) {
	require.Equal(t, event.Discard, Config{}.hooks().Events)

	old, current, called := new(event.Log), new(event.Log), ""
	cfg := Config{Events: old, Panicked: func(error) { called = "old" }}
	require.Same(t, old, cfg.hooks().Events)
	cfg.hooks().Panicked(nil)
	require.Equal(t, "old", called)

	cfg.Observer = observer.Hooks{Events: current, Panicked: func(error) { called = "current" }}
	require.Same(t, current, cfg.hooks().Events)
	cfg.hooks().Panicked(nil)
	require.Equal(t, "current", called)
}
