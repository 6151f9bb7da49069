package main

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestUp_ZooKeeperListenRejectsMistakes(t *testing.T) {
	for args, want := range map[string]string{
		"--zookeeper-listen 127.0.0.1":                  "--zookeeper-listen: the cluster has no such servers; add --zookeeper 2181",
		"--zookeeper --zookeeper-listen 127.0.0.1:2181": `--zookeeper-listen "127.0.0.1:2181": name an IP address without a port`,
	} {
		status, _, errs := runCommand(t.Context(), "up --port 0 --exit-on-eof "+args, "")
		require.Equal(t, 2, status, args)
		require.Contains(t, errs, want)
	}
}
