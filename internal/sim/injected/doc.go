// Package injected has the faults that a broker must carry out itself, because the network cannot: the request versions
// of an older Kafka, and errors for a part of a request.
package injected
