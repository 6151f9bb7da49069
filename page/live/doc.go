// Package live serves the page of a running cluster to a browser on the same machine.
//
// The page is the one that package page saves. It gets each line as it is recorded, and sends the lines
// that "brokersim up" takes on its standard input, such as "kill 2".
//
// # Who may use it
//
// The server listens on 127.0.0.1 alone. What changes the cluster is a POST with a token that only the page
// knows, from the page's own origin; a request for another host name is refused, so that no name that
// somebody points at this machine leads here.
//
// Programs on this machine, which can read the page and so its token, have a door under the same rules (door.go).
package live
