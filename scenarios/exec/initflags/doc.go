// Package initflags tests a service that parses its flags in an init function. It is a package of its own, because that
// changes the arguments of the whole test binary.
package initflags
