package external

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
)

// The limits of the results.
const (
	maxResultFileBytes = 256 << 20
	maxProducedBytes   = 256 << 20 // by the program in one run; the cluster keeps them in memory
	maxCheckTime       = time.Minute
)

// streamResults collects the results that arrive as streams: in the program's output and in topics.
type streamResults struct {
	outputs outputs
	prefix  string

	mu        sync.Mutex
	tally     tally
	positions map[brokersim.TopicPartition]int64 // the next offset to read
	ignored   map[string]bool                    // "stdout" or "stderr", if it had a token and is no output
}

// scanners returns the writers for the output of a process.
func (s *streamResults) scanners() (stdout, stderr io.Writer) {
	scanner := func(name string, isOutput bool) io.Writer {
		return newTokenScanner(s.prefix, func(number int) {
			s.mu.Lock()
			defer s.mu.Unlock()
			if isOutput {
				s.tally.add(name, number)
			} else {
				s.ignored[name] = true
			}
		})
	}
	return scanner("stdout", s.outputs.stdout), scanner("stderr", s.outputs.stderr)
}

// readTopics reads the committed records of the output topics until ctx ends.
func (s *streamResults) readTopics(ctx context.Context, client *kgo.Client) {
	for ctx.Err() == nil {
		client.PollFetches(ctx).EachRecord(func(r *kgo.Record) {
			s.mu.Lock()
			defer s.mu.Unlock()
			tp := brokersim.TopicPartition{Topic: r.Topic, Partition: r.Partition}
			s.positions[tp] = r.Offset + 1
			parts := [][]byte{r.Key, r.Value}
			for _, h := range r.Headers {
				parts = append(parts, h.Value)
			}
			tokensIn(s.prefix, func(number int) { s.tally.add(tp.String(), number) }, parts...)
		})
	}
}

// hasRead reports whether every output topic has been read up to the offset that end returns.
func (s *streamResults) hasRead(snapshot brokersim.Snapshot, end func(brokersim.PartitionState) int64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, topic := range s.outputs.topics {
		for _, p := range snapshot.Partitions {
			if p.Topic == topic && (end(p) < 0 || s.positions[brokersim.TopicPartition{Topic: topic, Partition: p.Partition}] < end(p)) {
				return false
			}
		}
	}
	return true
}

func (s *streamResults) count() tally {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.tally.clone()
}

// countResults counts the results in all outputs. An error may be temporary, as for a database that is locked.
func (r *run) countResults(ctx context.Context) (tally, error) {
	t := r.results.count()
	for _, path := range r.resultFiles() {
		f, err := os.Open(path)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err == nil {
			_, err = io.Copy(newTokenScanner(r.prefix, func(number int) { t.add(path, number) }), io.LimitReader(f, maxResultFileBytes))
			f.Close()
		}
		if err != nil {
			return t, fmt.Errorf("cannot read the file of --out: %w", err)
		}
	}
	if r.search.Check == "" {
		return t, nil
	}
	fatal, err := r.runCheck(ctx, 1, &t)
	if fatal {
		r.abort(err)
	}
	return t, err
}

// checkOtherInstances returns an error if --check finds one of the missing results in the directory of another instance
// than the first. Such a result is not lost: the instances do not share their database.
func (r *run) checkOtherInstances(ctx context.Context, missing []Record) error {
	if r.search.Check == "" || len(missing) == 0 {
		return nil
	}
	for number := 2; number <= len(r.instances); number++ {
		var there tally
		_, _ = r.runCheck(ctx, number, &there) // an instance without work may have no database
		if len(there.missing(missing)) == len(missing) {
			continue
		}
		// A program that still runs may have written the result to a shared database in the meantime.
		first, _ := r.countResults(ctx)
		if still := first.missing(missing); len(there.missing(still)) < len(still) {
			return fmt.Errorf("--check reads only the directory of %s, but %s has results in its own directory. Let the instances share their "+
				"database: put it in {shared}, as in {shared}/shop.db, both for the program and in --check", r.instances[0].name, r.instances[number-1].name)
		}
	}
	return nil
}

// resultFiles returns the files of --out that exist, each once, even if several instances share it. It ends the run if one
// is too large, or would block its reader.
func (r *run) resultFiles() (paths []string) {
	seen := map[string]bool{}
	for _, in := range r.instances {
		for _, name := range in.resultPaths() {
			path, _ := filepath.EvalSymlinks(name)
			switch info, err := os.Stat(path); {
			case err != nil || seen[path]:
			case !info.Mode().IsRegular():
				r.abort(fmt.Errorf("--out names %s, which is not a regular file; to read a directory, use --check 'cat DIRECTORY/*'", filepath.Base(name)))
			case info.Size() > maxResultFileBytes:
				r.abort(fmt.Errorf("the program has written more than %d MiB to %s in one run; let it write less", maxResultFileBytes>>20, filepath.Base(name)))
			default:
				seen[path], paths = true, append(paths, path)
			}
		}
	}
	return paths
}

// runCheck runs the command of --check in the directory of the instance with that number, and adds the results to t.
// fatal is true for an error that a further try would repeat.
func (r *run) runCheck(ctx context.Context, instance int, t *tally) (fatal bool, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, maxCheckTime, fmt.Errorf("it has not ended after %v", maxCheckTime))
	defer cancel()
	in := r.instances[instance-1]
	env, fill := in.variables(r.checkRelay, instance)
	stdout := newTokenScanner(r.prefix, func(number int) { t.add("check", number) })
	var stderr tail
	err = r.search.cleanup.run(ctx, command{[]string{shell, "-c", fill.Replace(r.search.Check)}, env, in.dir, stdout, &stderr})
	status := -1
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		status = exit.ExitCode()
	}
	complaint := strings.Join(lastLines(stderr.String(), 1), "")
	if err == nil || status == 1 && complaint == "" { // grep has found nothing
		return false, nil
	}
	err = fmt.Errorf("the command of --check has failed: %w", err)
	if complaint != "" {
		err = fmt.Errorf("%w: %s", err, complaint)
	}
	const notExecutable, notFound = 126, 127
	return status == notExecutable || status == notFound || ctx.Err() != nil, err
}

// lastLines returns up to n lines from the end of a text, without empty ones, and shortens long ones.
func lastLines(text string, n int) (lines []string) {
	const maxLength = 300
	for len(lines) < n {
		if text = strings.TrimRight(text, " \t\r\n"); text == "" {
			break
		}
		start := strings.LastIndexByte(text, '\n') + 1
		lines, text = append([]string{fmt.Sprintf("%.*s", maxLength, text[start:])}, lines...), text[:start]
	}
	return lines
}
