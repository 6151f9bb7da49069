package machine

import "cmp"

// zooKeeperListener is the listener name in the address of a ZooKeeper server. It is not valid for a Kafka listener.
const zooKeeperListener = "ZooKeeper's listener"

// NewZooKeeperAddress returns the address of a coordinator node's ZooKeeper listener. Port 0 selects any free port that
// is not reserved. The host "" selects loopback.
func NewZooKeeperAddress(node, host string, port int, inMemory bool, reserved func(port int) bool) *Address {
	if inMemory {
		return &Address{listener: zooKeeperListener, advertised: node, port: cmp.Or(port, 2181)}
	}
	hosts := []string{"127.0.0.1", "::1"}
	if host != "" {
		hosts = []string{host}
	}
	return &Address{listener: zooKeeperListener, hosts: hosts, port: port, reserved: reserved}
}

// speaksKafka reports whether clients use Kafka's protocol at the address.
func (a *Address) speaksKafka() bool { return a.listener != zooKeeperListener }
