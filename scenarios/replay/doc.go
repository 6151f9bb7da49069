// Package replay tests that a seed repeats a test exactly, and what a failed test prints about that. Most of its tests
// skip themselves without the runtime overlay:
//
//	go run ./cmd/brokersim test ./scenarios/replay
package replay
