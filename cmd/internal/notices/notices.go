// Package notices holds the license of brokersim and those of the libraries in its binaries. The image and the Python
// wheels include the same file. After a change to go.mod, run "go generate ./cmd/internal/notices".
package notices

import _ "embed"

//go:generate go run ./generate NOTICES.txt

// Text is the content of NOTICES.txt.
//
//go:embed NOTICES.txt
var Text string
