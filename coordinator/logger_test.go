package coordinator

import (
	"io"
	"log/slog"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/base/gate"
)

// Raft's routine election messages are not logged as warnings, because they would distract from the cause of a
// failure.
func TestRaftLogger_ElectionsAreNotWarnings(t *testing.T) {
	var output strings.Builder
	ending := false
	l := newRaftLogger(slog.New(slog.NewTextHandler(&output, nil)), func() bool { return ending })
	l.Warn("rejecting pre-vote request since our last term is greater", "candidate", "coordinator-1")
	l.Warn("heartbeat timeout reached, starting election")
	l.Error("failed to get log", "error", raft.ErrLogNotFound)
	l.Error("failed to take snapshot", "error", raft.ErrNothingNewToSnapshot)
	require.Empty(t, output.String())

	l.Error("failed to get log", "error", io.ErrUnexpectedEOF)
	require.Contains(t, output.String(), `level=ERROR msg="raft: failed to get log"`)
	l.Warn("no known peers, aborting election")
	require.Contains(t, output.String(), `level=WARN msg="raft: no known peers`)

	output.Reset()
	ending = true
	l.Error("failed to commit logs", "error", gate.ErrShut)
	require.Empty(t, output.String())
}
