// Package durability tests which records survive when brokers are killed, lose power or lose their disk, and which
// broker may lead afterwards. docs/durability.md states the guarantees.
//
// Start reading at acks_table_test.go, which checks the table of that page cell by cell.
package durability
