package main

import (
	"slices"

	"github.com/brokersim/brokersim/examples"
)

const title = "The playground"

// demos returns the examples that need no directory.
func demos() []examples.Example {
	return slices.DeleteFunc(slices.Clone(examples.All), func(e examples.Example) bool { return e.Name == "restart-from-disk" })
}
