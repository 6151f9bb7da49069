// Package exec tests brokertest.Run.Exec: what an unchanged main function sees of its process, how faults hit it, and what a
// failure says. Most of its tests skip themselves without the runtime overlay:
//
//	go run ./cmd/brokersim test ./scenarios/exec
package exec
