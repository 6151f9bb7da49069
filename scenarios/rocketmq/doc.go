// Package rocketmq tests the RocketMQ gateway in whole clusters, with raw requests and in virtual time. The tests with
// RocketMQ's own clients are in compat/rocketmq.
package rocketmq
