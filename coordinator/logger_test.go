package coordinator

import (
	"io"
	"log/slog"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/gate"
)

// What Raft says of every election is no warning to someone who looks for the reason of a failure.
func TestElectionsAreNoWarning(t *testing.T) {
	var said strings.Builder
	ending := false
	l := newRaftLogger(slog.New(slog.NewTextHandler(&said, nil)), func() bool { return ending })
	l.Warn("rejecting pre-vote request since our last term is greater", "candidate", "coordinator-1")
	l.Warn("heartbeat timeout reached, starting election")
	l.Error("failed to get log", "error", raft.ErrLogNotFound)
	require.Empty(t, said.String())

	l.Error("failed to get log", "error", io.ErrUnexpectedEOF)
	require.Contains(t, said.String(), `level=ERROR msg="raft: failed to get log"`)
	l.Warn("no known peers, aborting election")
	require.Contains(t, said.String(), `level=WARN msg="raft: no known peers`)

	said.Reset()
	ending = true
	l.Error("failed to commit logs", "error", gate.ErrShut)
	require.Empty(t, said.String())
}
