// Package cleanup tests compaction and DeleteRecords while brokers fail and restart. Records that must be kept survive,
// and deleted records do not reappear.
//
// Start reading at compaction_test.go.
package cleanup
