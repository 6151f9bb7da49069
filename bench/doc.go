// Package bench contains benchmarks of the whole cluster, one subject per file.
//
// Each benchmark checks that the timed work was really done, and its name lists its parameters, as in
// BenchmarkFailover/by=death/client=tuned. README.md explains how to run the benchmarks and read their output.
package bench
