// Package peers runs the same workloads against brokersim and its alternatives, in one run. All systems that speak
// Kafka's protocol use the same kgo client with the same settings.
//
// It is a separate module, so that users of brokersim do not download the other systems. Benchmark names end in
// system=NAME, so the systems that are compared run directly after each other, and repeated runs interleave them:
//
//	go test -run '^$' -bench . -benchtime 1x -count 1 .   # repeat this
//	benchstat -col /system results.txt
//
// One operation is a complete workload of fixed size, the same for all systems. An acknowledgement guarantees
// different things in different systems; system.guarantee describes them.
package peers
