package history_test

import (
	"fmt"

	"github.com/brokersim/brokersim/history"
)

// A program crashes before it gets the response to its commit, and its successor repeats the work.
func ExampleRecords() {
	var h history.Records

	tx := h.Producer("ann").Begin()
	tx.Consumed("pricing", "orders", 0, 7)
	tx.Sending("priced", "order 7").Acked(0, 12)
	tx.Committing()

	tx = h.Producer("bob").Begin()
	tx.Consumed("pricing", "orders", 0, 7)
	tx.Sending("priced", "order 7").Acked(0, 14)
	tx.Committing()
	tx.Committed()

	audit := h.Reader("audit")
	audit.Read("priced", 0, 12, "order 7")
	audit.Read("priced", 0, 14, "order 7")
	audit.Finished("priced")

	for _, err := range h.Broken() {
		fmt.Println(err)
	}
	c := h.Count("priced")
	fmt.Printf("priced=%d lost=%d duplicates=%d\n", c.Read, c.Lost, c.Doubled)
	// Output:
	// doubled: "order 7" is at offset 12 of priced-0 and again at offset 14 of priced-0
	// repeated input: group pricing consumed offset 7 of orders-0 in transaction 1 of ann and again in transaction 1 of bob
	// priced=1 lost=0 duplicates=1
}
