// Logs-pipeline runs the example in package logspipeline, the directory below this one.
package main

import "github.com/brokersim/brokersim/examples"

func main() { examples.Main("logs-pipeline") }
