// Package configs tests that each config has its intended effect, as observed from outside the cluster.
//
// Start reading at effects_test.go, which runs the tables of the other files.
package configs
