// Find-the-bug runs the example in package findthebug, the directory below this one.
package main

import "github.com/brokersim/brokersim/examples"

func main() { examples.Main("find-the-bug") }
