package zookeeper

import (
	"flag"
	"net"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	script "github.com/brokersim/brokersim/scenarios/zookeeper"
)

var rewrite = flag.Bool("rewrite", false, "record the real ZooKeeper's responses")

func TestAnswersOfARealZooKeeper(t *testing.T) {
	const file = "../../scenarios/zookeeper/testdata/answers.txt"
	recorded, err := os.ReadFile(file)
	require.NoError(t, err)
	_, addr, _ := strings.Cut(java(t, "zookeeper.xml", "Server.java", t.TempDir()).await("serves at "), "serves at ")
	p := script.NewPlayer(func() net.Conn {
		conn, err := net.Dial("tcp", strings.TrimSpace(addr))
		require.NoError(t, err)
		t.Cleanup(func() { conn.Close() })
		return conn
	})
	lines := strings.Split(string(recorded), "\n")
	for i, line := range lines {
		if request, _, is := strings.Cut(line, script.Arrow); is {
			if lines[i] = request + script.Arrow + p.Play(request); lines[i] != line && !*rewrite {
				t.Errorf("line %d:\nwant %s\ngot  %s", i+1, line, lines[i])
			}
		}
	}
	if *rewrite {
		require.NoError(t, os.WriteFile(file, []byte(strings.Join(lines, "\n")), 0o644))
	}
}
