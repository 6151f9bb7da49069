package simulation

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/rocketmq/remoting"
)

func TestRocketHistory_DetectsEachViolation(t *testing.T) {
	now := time.Unix(100, 0)
	check := func(m rocketMessage, delivered string) error {
		h := &rocketHistory{messages: map[string]*rocketMessage{}}
		h.sent("id", m)
		h.delivered(remoting.Message{Body: []byte(delivered), Attempts: 1}, now)
		return errors.Join(h.check()...)
	}
	require.NoError(t, check(rocketMessage{acknowledged: true, copies: 1, failures: 1, due: now, outcome: remoting.Commit}, "id"))
	require.NoError(t, check(rocketMessage{failures: 2}, "id"), "a message that was not acknowledged may be lost")
	require.ErrorContains(t, check(rocketMessage{}, "other"), "invented")
	for want, m := range map[string]rocketMessage{
		"has not processed":  {acknowledged: true, copies: 1, failures: 2},
		"not in their queue": {acknowledged: true},
		"duplicate":          {copies: 2},
		"despite a rollback": {copies: 1, outcome: remoting.Rollback},
		"early":              {due: now.Add(1)},
	} {
		require.ErrorContains(t, check(m, "id"), want)
	}
}
