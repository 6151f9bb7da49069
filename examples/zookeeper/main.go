// Zookeeper runs the example in package watcher, the directory below this one.
package main

import "github.com/brokersim/brokersim/examples"

func main() { examples.Main("zookeeper") }
