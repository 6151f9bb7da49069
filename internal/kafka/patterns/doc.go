// Package patterns handles the regular expressions that clients send.
//
// A short expression can keep Go's parser busy for seconds, so [CheckCost] bounds that work before it begins. The
// active coordinator runs all groups on one goroutine, so [Topics] matches each name of a topic against each
// subscription only once.
package patterns
