package security

import (
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/gozk"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

func TestBrokerZnode_NamesTheSecurityProtocol(t *testing.T) {
	withZooKeeper(t, func(t *testing.T, _ *brokertest.C, conn *zk.Conn) {
		data, _, err := conn.Get("/brokers/ids/1")
		require.NoError(t, err)
		require.Contains(t, string(data), `"endpoints":["SASL_SSL://broker-1:9092"]`)
		require.Contains(t, string(data), `"listener_security_protocol_map":{"SASL_SSL":"SASL_SSL"}`)
	}, brokersim.SASL(), brokersim.TLS())
}

func withZooKeeper(t *testing.T, f func(t *testing.T, c *brokertest.C, conn *zk.Conn), opts ...brokersim.Option) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		conn, _, err := gozk.Connect(c, c.ZooKeeperAddrs(), 4*time.Second)
		require.NoError(t, err)
		defer time.Sleep(time.Minute) // the client's goroutines end after its own timeouts
		defer conn.Close()
		f(t, c, conn)
	}, append(opts, brokersim.ZooKeeper(0))...)
}

func TestBrokerConfigZnode_HidesPasswords(t *testing.T) {
	withZooKeeper(t, func(t *testing.T, c *brokertest.C, conn *zk.Conn) {
		const path, name = "/config/brokers/1", "listener.name.clients.ssl.key.password"
		_, err := conn.Set(path, []byte(`{"version":1,"config":{"`+name+`":"tulip"}}`), -1)
		require.NoError(t, err)
		data, _, err := conn.Get(path)
		require.NoError(t, err)
		require.JSONEq(t, `{"version":1,"config":{"`+name+`":"[hidden]"}}`, string(data))

		_, err = conn.Set(path, data, -1)
		require.NoError(t, err)
		require.Equal(t, 1, clustertest.Count(t, c, event.ConfigChanged), "a tool that writes back what it has read keeps the password")
	})
}

func TestKafkaACLZnodes_CannotBeCreated(t *testing.T) {
	withZooKeeper(t, func(t *testing.T, c *brokertest.C, conn *zk.Conn) {
		open := zk.WorldACL(zk.PermAll)
		for _, path := range []string{"/kafka-acl", "/kafka-acl/Topic", "/kafka-acl-changes", "/kafka-acl-extended", "/kafka-acl-extended-changes", "/delegation_token"} {
			_, err := conn.Create(path, nil, 0, open)
			require.ErrorIs(t, err, zk.ErrNoAuth, path)
			_, err = conn.Multi(&zk.CreateRequest{Path: path, Acl: open})
			require.ErrorIs(t, err, zk.ErrNoAuth, path)
		}
		require.Contains(t, reasons(t, c, event.ClientRefused)[0], "kafka-acls")
		_, err := conn.Create("/kafka-acl-notes", nil, 0, open)
		require.NoError(t, err)
	})
}
