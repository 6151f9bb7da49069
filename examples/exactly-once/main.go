// Exactly-once runs the example in package exactlyonce, the directory below this one.
package main

import "github.com/brokersim/brokersim/examples"

func main() { examples.Main("exactly-once") }
