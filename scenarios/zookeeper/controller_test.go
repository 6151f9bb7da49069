package zookeeper

import (
	"fmt"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/clients/gozk"
)

// A restarted node replays its log while it already knows the new active node. /controller must get the same
// data and the same Stat there as on the nodes that applied each entry when it was committed.
func TestController_SameAfterReplay(t *testing.T) {
	for name, opts := range map[string][]brokersim.Option{"in memory": nil, "in a directory": {brokersim.DataDir(t.TempDir())}} {
		t.Run(name, func(t *testing.T) {
			runScenario(t, func(s *scenario) {
				conn, _, err := gozk.Connect(s.c, s.c.ZooKeeperAddrs()[:1], 30*time.Second)
				s.NoError(err)
				defer conn.Close()
				_, _, elected, err := conn.GetW("/controller")
				s.NoError(err)
				_, _, unchanged, err := conn.GetW("/cluster/id")
				s.NoError(err)

				s.NoError(s.node(1).Kill())
				s.c.Must(brokersim.ActiveCoordinator())
				s.NoError(s.node(1).Start())
				s.Equal(zk.EventNodeDataChanged, s.awaitWatch(elected))
				s.Empty(unchanged)

				s.Contains(s.get(conn, "/controller"), fmt.Sprintf(`"brokerid":%d`, s.c.Coordinator().Active().ID()))
				for _, path := range []string{"/controller", "/controller_epoch"} {
					_, replayed, err := conn.Get(path)
					s.NoError(err)
					for id := int32(2); id <= 3; id++ {
						_, stat, err := s.connect(id).Get(path)
						s.NoError(err)
						s.Equal(stat, replayed, "%s on node %d", path, id)
					}
				}
			}, opts...)
		})
	}
}

// In Kafka each election writes /controller, even if the same node wins.
func TestController_ChangesWhenTheSameNodeIsElectedAgain(t *testing.T) {
	runScenario(t, func(s *scenario) {
		_, _, elected, err := s.connect(1).GetW("/controller")
		s.NoError(err)
		s.NoError(s.node(1).Kill())
		s.NoError(s.node(1).Start())
		s.Equal(zk.EventNodeDataChanged, s.awaitWatch(elected))
	}, brokersim.Coordinators(1))
}
