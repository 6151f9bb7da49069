package story

import "io"

// An Audience is an output that can pause at a question, so that its readers can guess what comes next.
type Audience interface{ Ask(question string) }

// Ask announces a question that the next output answers. It does nothing unless out is an Audience.
func Ask(out io.Writer, question string) {
	if audience, ok := out.(Audience); ok {
		audience.Ask(question)
	}
}
