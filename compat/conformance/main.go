// Command conformance runs the tests that Apache Kafka publishes as jars against brokersim, and compares the outcomes with
// classes.txt and differences.txt. It needs Java and Maven, and runs in its own directory. See docs/conformance.md.
//
//	go run . -brokersim BINARY                   # every class
//	go run . -brokersim BINARY -classes Offset   # the classes that match
//	go run . -brokersim BINARY CLASS#METHOD      # these tests, without a comparison
//	go run . -kafka CLASS#METHOD                 # the same on Kafka
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"syscall"
	"time"
)

// timeLimit bounds the tests and their repetitions together.
const timeLimit = 30 * time.Minute

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "conformance:", err)
		os.Exit(1)
	}
}

func run() error {
	binary := flag.String("brokersim", "brokersim", "the binary to test")
	onKafka := flag.Bool("kafka", false, "run the named tests on Kafka instead")
	pattern := flag.String("classes", "", "run only the classes that match this regular expression")
	threads := flag.Int("threads", 8, "the number of tests that run at once")
	flag.Parse()
	if *onKafka && flag.NArg() == 0 {
		return errors.New("-kafka needs the names of tests, as CLASS or CLASS#METHOD")
	}
	only, err := regexp.Compile(*pattern)
	if err != nil {
		return fmt.Errorf("-classes needs a regular expression: %w", err)
	}
	want, err := readExpectations(os.DirFS("."), only)
	if err != nil {
		return err
	}

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	ctx, cancel := context.WithTimeoutCause(ctx, timeLimit, fmt.Errorf("the tests took more than %v", timeLimit))
	defer cancel()
	dir, err := os.MkdirTemp("", "brokersim-conformance-")
	if err != nil {
		return err
	}
	fmt.Println("Until the check has passed, the results and the clusters' events are in", dir)
	java, err := newJVM(ctx, dir, *binary, *onKafka)
	if err != nil {
		return err
	}
	if flag.NArg() > 0 {
		_, err := java.run(ctx, flag.Args(), 1, os.Stdout)
		return err
	}
	transcript, err := os.Create(filepath.Join(dir, "results.txt"))
	if err != nil {
		return err
	}
	defer transcript.Close()
	err = check(want, os.Stdout, func(names []string, alone bool) (results, error) {
		if alone {
			return java.run(ctx, names, 1, os.Stdout)
		}
		return java.run(ctx, names, *threads, transcript)
	})
	if err != nil {
		return err
	}
	return os.RemoveAll(dir)
}
