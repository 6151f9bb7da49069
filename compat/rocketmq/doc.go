// Package rocketmq tests the RocketMQ gateway with RocketMQ's own clients: Go, Java and the starter for Spring Boot.
// real.sh compares it with a real RocketMQ.
//
// Every client here must be given its name server. One without it asks a host on the internet.
package rocketmq
