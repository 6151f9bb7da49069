package story

import "io"

// An Audience is an output whose readers may want to guess what comes next.
type Audience interface{ Ask(question string) }

// Ask says that what is written to out next answers a question.
func Ask(out io.Writer, question string) {
	if audience, ok := out.(Audience); ok {
		audience.Ask(question)
	}
}
