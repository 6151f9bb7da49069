package main

import (
	"slices"

	"github.com/brokersim/brokersim/examples"
)

const title = "The playground"

// demos returns the examples of the viewer's menu that need no directory.
func demos() []examples.Example {
	return slices.DeleteFunc(examples.Drawn(), func(e examples.Example) bool { return e.Name == "restart-from-disk" })
}
