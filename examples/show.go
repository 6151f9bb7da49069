package examples

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/docs"
	"github.com/brokersim/brokersim/internal/base/fold"
	"github.com/brokersim/brokersim/page"
)

// ErrBroken reports that an example ran to its end and found that the cluster violated a guarantee.
var ErrBroken = errors.New("the cluster has violated a guarantee")

// A Show presents an example to an audience. The example runs at its own speed, and only the display waits
// for the audience, so times and verdicts do not depend on how long the pauses are.
type Show struct {
	In    io.Reader // the input on which the presenter presses Enter
	Out   io.Writer // receives the narration
	Aside io.Writer // receives the questions and the hint about the glossary

	step, slow bool
	page       string
}

// Flags returns the flags that all examples have.
func (s *Show) Flags() *flag.FlagSet {
	flags := flag.NewFlagSet("", flag.ContinueOnError)
	flags.BoolVar(&s.step, "step", false, "wait for Enter before each outcome")
	flags.BoolVar(&s.slow, "slow", false, "print one line at a time, slowly enough for an audience to read")
	flags.StringVar(&s.page, "page", "", "save what happened in this `file`, to step through in a browser")
	return flags
}

// Play runs the example and displays its output, until the example ends or ctx is done.
func (s *Show) Play(ctx context.Context, e Example, opts ...brokersim.Option) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	output, runErr := newTranscript(), make(chan error, 1)
	go func() {
		defer output.end()
		runErr <- s.run(ctx, e, output, opts)
	}()
	shown, err := s.display(ctx, output)
	cancel()
	if err = cmp.Or(err, <-runErr); err == nil {
		s.pointToGlossary(shown)
	}
	return err
}

func (s *Show) run(ctx context.Context, e Example, output *transcript, opts []brokersim.Option) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	recorder := page.New(e.Shows)
	if s.page != "" {
		opts = append(opts, recorder.Option())
	}
	outcome, err := e.Run(ctx, output, opts...)
	if err == nil && outcome.String() != "" {
		output.Ask("what is the verdict?")
		fmt.Fprintln(output, outcome)
	}
	if err == nil && !outcome.OK() {
		err = ErrBroken
	}
	if s.page != "" {
		err = errors.Join(err, recorder.Save(s.page)) // also if the example ended with an error
	}
	return err
}

// display writes the transcript to s.Out, pausing as the flags ask, and returns what it has written.
func (s *Show) display(ctx context.Context, output *transcript) (string, error) {
	var shown strings.Builder
	var question string
	var read time.Time // when the audience will have read the last line
	keys, step := bufio.NewReader(s.In), s.step
	for c, ok := output.next(); ok; c, ok = output.next() {
		switch {
		case c.question:
			question = c.text
			continue
		case step && question != "" && c.text != "": // an empty line begins the next part, and is not the answer
			fmt.Fprintf(s.Aside, "   %s [Enter] ", question)
			if step = awaitEnter(ctx, keys); !step {
				fmt.Fprintln(s.Aside)
			}
		case s.slow:
			select {
			case <-time.After(time.Until(read)):
			case <-ctx.Done():
			}
		}
		if ctx.Err() != nil {
			return "", ctx.Err()
		}
		if _, err := fmt.Fprintln(s.Out, fold.Text(c.text, fold.Columns)); err != nil {
			return "", err
		}
		fmt.Fprintln(&shown, c.text)
		question, read = "", time.Now().Add(timeToRead(c.text))
	}
	return shown.String(), nil
}

func timeToRead(line string) time.Duration {
	return 400*time.Millisecond + time.Duration(len(strings.Fields(line)))*80*time.Millisecond
}

// awaitEnter reports whether a line was read before the input ended or ctx was done. A Read on a terminal
// cannot be interrupted, so if ctx ends first, the reading goroutine remains until the process exits.
func awaitEnter(ctx context.Context, keys *bufio.Reader) bool {
	pressed := make(chan bool, 1)
	go func() {
		_, _, err := keys.ReadLine()
		pressed <- err == nil
	}()
	select {
	case ok := <-pressed:
		return ok
	case <-ctx.Done():
		return false
	}
}

func (s *Show) pointToGlossary(shown string) {
	var words []string
	for _, entry := range docs.Glossary() {
		if word, ok := entry.In(shown); ok {
			words = append(words, word)
		}
	}
	if len(words) > 0 {
		fmt.Fprintf(s.Aside, "\n%s\n", fold.Text("words:  "+strings.Join(words, ", "), fold.Columns))
		fmt.Fprintln(s.Aside, `        "brokersim glossary WORD" explains each, as does docs/glossary.md`)
	}
}
