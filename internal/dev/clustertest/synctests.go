//go:build synctests

package clustertest

// VirtualClients says whether kgo was built to hold no mutex across a wait.
const VirtualClients = true
