// Package franz sets up franz-go for tests against a cluster. Its clients are ordinary ones.
//
//	c := brokertest.Start(t, brokersim.Topic("orders", 1, 3))
//	shop := franz.Client(t, c, franz.Report(c.Records(), "shop", franz.ByValue))
//	franz.Write(t, shop, "orders", "one pizza", "two pizzas")
//	c.Leader("orders", 0).Kill()
//	orders := franz.Read(t, franz.Client(t, c, kgo.ConsumeTopics("orders")), 2)
//	franz.Audit(t, c, c.Records(), franz.ByValue, "orders")
//
// If a program creates its own client, pass it [Opts], or [Reach] to keep its own timeouts. Functions that take a
// [TB] call Fatalf on failure, so call them only from the test's goroutine. In virtual time, build with -tags
// synctests.
//
// Start reading at client.go (settings), records.go (writing and reading) or report.go and report_group.go
// (histories).
package franz
