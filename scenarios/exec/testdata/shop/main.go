// Shop reads each kind of input that the go command tracks.
package main

import (
	"fmt"
	"os"
)

func main() {
	fmt.Println(os.ReadFile("config.txt"))
	fmt.Println(os.Stat("maintenance.txt"))
	fmt.Println(os.Getenv("SHOP_REGION"))
	os.Exit(0)
}
