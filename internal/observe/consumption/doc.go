// Package consumption carries what a cluster knows about its consumers to the checks of package history, without
// adding to the API of either. Brokers notify an [Observer] of assignments, fetches and commits. Package brokertest is
// that observer, and gives each group's history a [View] through the history's [Binding].
package consumption
