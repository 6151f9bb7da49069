package brokersim

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestZooKeeperListen_IsTheOnlyWayOffLoopback(t *testing.T) {
	bound := func(opts ...Option) (string, error) {
		c := defaultConfig()
		for _, o := range append(opts, ZooKeeper(2181)) {
			o.apply(&c)
		}
		_, err := c.resolve()
		return c.zooKeeperAddr(2).Bound(), err
	}
	addr, err := bound(Listen("192.0.2.1"), Advertise("kafka"), Listener("other", []string{"192.0.2.2"}, "other"))
	require.NoError(t, err)
	require.Equal(t, "127.0.0.1:2182", addr)
	addr, err = bound(ZooKeeperListen("192.0.2.3"))
	require.NoError(t, err)
	require.Equal(t, "192.0.2.3:2182", addr)

	_, err = bound(ZooKeeperListen(""))
	require.ErrorContains(t, err, "name an IP address")
	_, err = bound(ZooKeeperListen("::1"), InMemoryClients())
	require.ErrorContains(t, err, "contradict each other")
}

func TestRocketMQListen_IsTheOnlyWayOffLoopback(t *testing.T) {
	address := func(opts ...Option) []string {
		c := defaultConfig()
		for _, o := range append(opts, RocketMQ(9876), Listen("192.0.2.1")) {
			o.apply(&c)
		}
		bind, advertised := c.rocketMQAddress()
		return []string{bind, advertised}
	}
	require.Equal(t, []string{"127.0.0.1:9876", ""}, address(Advertise("kafka")))
	require.Equal(t, []string{"192.0.2.3:9876", "kafka"}, address(Advertise("kafka"), RocketMQListen("192.0.2.3")))
	require.Equal(t, []string{"192.0.2.3:9876", "kafka"}, address(Advertise("kafka:19092"), RocketMQListen("192.0.2.3")))
	require.Equal(t, []string{"127.0.0.1:9876", ""}, address(Advertise("kafka"), RocketMQListen("localhost")))
}
