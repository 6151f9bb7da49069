// Package deploy holds the tests of the Helm chart, which need helm. docs/kubernetes.md is the manual.
package deploy
