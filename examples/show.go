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
	"github.com/brokersim/brokersim/internal/fold"
	"github.com/brokersim/brokersim/page"
)

// ErrBroken says that a story came to its end, and that the verdict is against the cluster.
var ErrBroken = errors.New("the cluster has broken a promise")

// A Show presents an example to people. The story runs at its own speed, and only the telling waits
// for them, so times and verdicts do not depend on how long they take.
type Show struct {
	In    io.Reader // where Enter is pressed
	Out   io.Writer // the story
	Aside io.Writer // questions, and the way to the glossary

	step, slow bool
	page       string
}

// Flags returns the flags that all examples have.
func (s *Show) Flags() *flag.FlagSet {
	flags := flag.NewFlagSet("", flag.ContinueOnError)
	flags.BoolVar(&s.step, "step", false, "wait for Enter before each outcome")
	flags.BoolVar(&s.slow, "slow", false, "tell one line after the other, at a pace that a room can follow")
	flags.StringVar(&s.page, "page", "", "save what happened in this `file`, to step through in a browser")
	return flags
}

// Play runs the example and tells it, to its end or that of ctx.
func (s *Show) Play(ctx context.Context, e Example, opts ...brokersim.Option) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	script, acted := newScript(), make(chan error, 1)
	go func() {
		defer script.end()
		acted <- s.act(ctx, e, script, opts)
	}()
	told, err := s.tell(ctx, script)
	cancel()
	if err = cmp.Or(err, <-acted); err == nil {
		s.pointToGlossary(told)
	}
	return err
}

func (s *Show) act(ctx context.Context, e Example, script *script, opts []brokersim.Option) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	recorder := page.New(e.Shows)
	if s.page != "" {
		opts = append(opts, recorder.Option())
	}
	outcome, err := e.Run(ctx, script, opts...)
	if err == nil && outcome.String() != "" {
		script.Ask("what is the verdict?")
		fmt.Fprintln(script, outcome)
	}
	if err == nil && !outcome.OK() {
		err = ErrBroken
	}
	if s.page != "" {
		err = errors.Join(err, recorder.Save(s.page)) // of a story that broke off, too
	}
	return err
}

// tell writes the script out, and returns what it has written.
func (s *Show) tell(ctx context.Context, script *script) (string, error) {
	var told strings.Builder
	var question string
	var read time.Time // when a room has read the last line
	keys, step := bufio.NewReader(s.In), s.step
	for c, ok := script.next(); ok; c, ok = script.next() {
		switch {
		case c.question:
			question = c.text
			continue
		case step && question != "" && c.text != "": // an empty line begins the next part, and answers nothing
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
		fmt.Fprintln(&told, c.text)
		question, read = "", time.Now().Add(timeToRead(c.text))
	}
	return told.String(), nil
}

func timeToRead(line string) time.Duration {
	return 400*time.Millisecond + time.Duration(len(strings.Fields(line)))*80*time.Millisecond
}

// awaitEnter reports whether a line came before the end of the input and of ctx. Nothing but input
// ends a Read of a terminal, so after ctx its goroutine lasts as long as the process.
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

func (s *Show) pointToGlossary(told string) {
	var words []string
	for _, entry := range docs.Glossary() {
		if word, ok := entry.In(told); ok {
			words = append(words, word)
		}
	}
	if len(words) > 0 {
		fmt.Fprintf(s.Aside, "\n%s\n", fold.Text("words:  "+strings.Join(words, ", "), fold.Columns))
		fmt.Fprintln(s.Aside, `        "brokersim glossary WORD" explains each, as does docs/glossary.md`)
	}
}
