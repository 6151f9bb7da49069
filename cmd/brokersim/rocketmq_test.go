package main

import (
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/internal/rocketmq/remoting"
)

func TestRocketMQ_ServesIsKilledAndStarts(t *testing.T) {
	f := startFixture(t, "--control --rocketmq 0 --rocketmq-delay-levels 10ms,1s --rocketmq-check-back 1s,1s -t orders:1:3"+
		" -c offsets.topic.num.partitions=1 -c transaction.state.log.num.partitions=1")
	call := func(code int32, fields remoting.Fields) {
		conn, err := net.Dial("tcp", f.RocketMQ)
		require.NoError(t, err)
		defer conn.Close()
		_, err = conn.Write((&remoting.Frame{Code: code, Fields: fields}).Append(nil))
		require.NoError(t, err)
		resp, err := remoting.ReadFrame(conn)
		require.NoError(t, err)
		require.Zero(t, resp.Code, resp.Remark)
	}
	for range 3 {
		call(remoting.Send, remoting.Fields{"topic": "orders", "queueId": "0"})
	}
	f.do("rocketmq kill")
	f.out.waitFor(t, "rocketmq.killed")
	f.do("rocketmq start")
	call(remoting.CommitOffset, remoting.Fields{"consumerGroup": "billing", "topic": "orders", "queueId": "0", "commitOffset": "1"})
	status, out, errs := runCommand(t.Context(), "group describe billing -b "+f.BootstrapServers, "")
	require.Zero(t, status, errs)
	require.Regexp(t, `orders\S*\s+(0\s+)?1\s+3\s+2\b`, out, "offset, end and lag")
	f.interrupt()
	require.Zero(t, <-f.status)
}

func TestRocketMQ_Flags(t *testing.T) {
	for args, words := range map[string]string{
		"--rocketmq-listen 127.0.0.1":           "add --rocketmq 9876",
		"--rocketmq --rocketmq-listen there":    `--rocketmq-listen "there": `,
		"--rocketmq --rocketmq-delay-levels 5":  "want times with units",
		"--rocketmq --rocketmq-delay-levels 0s": "--rocketmq-delay-levels: ",
		"--rocketmq --rocketmq-check-back 1s":   "want two times",
	} {
		status, _, errs := runCommand(t.Context(), "up "+args, "")
		require.Equal(t, 2, status, args)
		require.Contains(t, errs, words)
	}
	for listen, warns := range map[string]bool{"": false, "::1": false, "0.0.0.0": true} {
		var text strings.Builder
		rocketMQFlags{listen: listen}.warn(&text, false)
		require.Equal(t, warns, strings.Contains(text.String(), "no authentication"), listen)
	}
	for port, warns := range map[int]bool{-1: false, 0: true} {
		var text strings.Builder
		rocketMQFlags{port: port}.warn(&text, true)
		require.Equal(t, warns, strings.Contains(text.String(), "ACLs"), "a secured cluster with port %d", port)
	}
}

func TestRocketMQ_LeavesItsVIPPortToAnotherFlag(t *testing.T) {
	for _, flag := range []string{"--page", "--control", "--sasl --user ann:secret --token-endpoint"} {
		t.Run(flag, func(t *testing.T) {
			port := clustertest.FreePorts(t, 3)
			f := startFixture(t, fmt.Sprintf("-n 1 %s=%d --rocketmq=%d", flag, port, port+2))
			require.Contains(t, f.Control+f.TokenEndpoint, fmt.Sprint(":", port))
			f.out.waitFor(t, "rocketmq.no-vip-port")
			f.interrupt()
			require.Zero(t, <-f.status)
		})
	}
}
