// Package datadir tests clusters that keep their state in a data directory. The next cluster resumes from the directory,
// even after the process was killed, and rejects a directory that is damaged or does not match.
//
// Start reading at directory_test.go.
package datadir
