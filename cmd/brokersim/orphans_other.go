//go:build !linux

package main

// runAsInit does nothing on these systems, whose own first process reaps the orphans.
func runAsInit() (status int, ran bool) { return 0, false }
