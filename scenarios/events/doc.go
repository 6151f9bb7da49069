// Package events tests that the events of whole clusters have the data that the checkers and the viewer read.
package events
