// Package probes tests the changed runtime. Its tests need only the standard library, and skip themselves without
// the overlay:
//
//	go run ./cmd/brokersim test ./internal/search/overlay/probes
package probes
