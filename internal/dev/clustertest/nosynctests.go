//go:build !synctests

package clustertest

import "github.com/brokersim/brokersim/internal/search/exact"

// VirtualClients says whether kgo's group members work in virtual time. Without the tag they hold a mutex across a wait,
// which stops virtual time except under "brokersim test".
var VirtualClients = exact.Enabled()
