// Package admin implements the subcommands that work on a running cluster: topic, produce, consume, group, config,
// reassign and status. They are ordinary Kafka clients. Faults and the state of individual replicas are not part of
// Kafka's protocol, so they go through the control API of the viewer's HTTP server (control_api.go).
//
// A subcommand is a function that takes a call (call.go), which connects, reports progress and formats errors. A
// subcommand that changes the cluster connects only to loopback addresses, unless --remote is given (connect.go).
package admin
