package zookeeper

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
)

// Each fault hits the active node, which then misses enough entries to need a snapshot.
func TestCoordinatorFaults_LogNoRaftWarnings(t *testing.T) {
	for name, inject := range map[string]func(*brokersim.Node) (heal func()){
		"kill":      func(n *brokersim.Node) func() { _ = n.Kill(); return func() { _ = n.Start() } },
		"power off": func(n *brokersim.Node) func() { _ = n.PowerOff(); return func() { _ = n.Start() } },
		"pause":     func(n *brokersim.Node) func() { n.Pause(); return func() { n.Resume() } },
		"isolate":   func(n *brokersim.Node) func() { f := n.Isolate(); return func() { f.Heal() } },
	} {
		t.Run(name, func(t *testing.T) {
			var output strings.Builder
			logger := slog.New(slog.NewTextHandler(&output, &slog.HandlerOptions{Level: slog.LevelWarn}))
			runScenario(t, func(s *scenario) {
				heal := inject(s.node(1))
				conn := s.connect(2, 3)
				for range 150 {
					s.awaitSync(conn)
				}
				time.Sleep(5 * time.Second)
				heal()
				s.connect(1)
			}, brokersim.Logger(logger), brokersim.SnapshotEvery(8))
			require.NotContains(t, output.String(), "raft:")
		})
	}
}
