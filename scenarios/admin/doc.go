// Package admin tests the requests that administration tools send to a cluster.
package admin
