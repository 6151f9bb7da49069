// Package repotest tests the repository itself: that imports follow their table (import_table_test.go), that the
// layout keeps its limits (layout_test.go), that users' packages are quick to compile (compile_test.go), and that the
// documentation matches the code (docs_*test.go). It contains only tests.
package repotest
