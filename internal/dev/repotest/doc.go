// Package repotest tests the repository itself: that imports follow the table in ARCHITECTURE.md
// (architecture_test.go), and that the documentation matches the code (docs_*test.go). It contains only tests.
package repotest
