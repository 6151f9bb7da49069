// Reassign runs the example in package reassign, the directory below this one.
package main

import "github.com/brokersim/brokersim/examples"

func main() { examples.Main("reassign") }
