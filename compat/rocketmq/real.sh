#!/usr/bin/env bash
# Runs the features of the Go and Java clients against a real RocketMQ 5.3.3, and measures it and the gateway in one run.
# It needs Linux, Java and Maven. Arguments go to the test, as in -test.run Speed -messages 5000.
# RocketMQ's replication port listens on every interface, so the test runs in a network namespace that has only loopback.
set -euo pipefail
cd "$(dirname "$0")"
ROCKETMQ_CLASSPATH=$(../kafka/classpath.sh server.xml)
ROCKETMQ_TOOLS_CLASSPATH=$(../kafka/classpath.sh tools.xml)
export ROCKETMQ_CLASSPATH ROCKETMQ_TOOLS_CLASSPATH
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
go test -c -o "$dir/test" .
unshare --map-root-user --net sh -c 'ip link set lo up && exec "$@"' sh "$dir/test" -test.v -test.timeout 30m -test.run RealRocketMQ "$@"
