package main

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// A jvm runs Kafka's tests through the compiled adapter.
type jvm struct {
	options []string
}

// newJVM fetches Kafka's jars and compiles the adapter into dir, which also receives the logs and the temporary files.
func newJVM(ctx context.Context, dir, binary string, onKafka bool) (jvm, error) {
	sources, err := filepath.Glob("adapter/*.java")
	if err != nil {
		return jvm{}, err
	}
	if !onKafka {
		if binary, err = exec.LookPath(binary); err != nil {
			return jvm{}, fmt.Errorf("%w; build ./cmd/brokersim and name the binary with -brokersim", err)
		}
	}
	var jars bytes.Buffer
	if err := execute(ctx, &jars, "../kafka/classpath.sh", "pom.xml"); err != nil {
		return jvm{}, err
	}
	classes := filepath.Join(dir, "classes")
	classPath := strings.Join([]string{classes, "adapter", strings.TrimSpace(jars.String())}, string(filepath.ListSeparator))
	if err := execute(ctx, os.Stderr, "javac", append([]string{"-proc:none", "-cp", classPath, "-d", classes}, sources...)...); err != nil {
		return jvm{}, err
	}
	if onKafka {
		// Without the class that hides Kafka's own, the tests start Kafka's brokers.
		if err := os.RemoveAll(filepath.Join(classes, "org")); err != nil {
			return jvm{}, err
		}
	}
	return jvm{options: []string{"-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", classPath,
		"-Djava.io.tmpdir=" + dir, "-Dlogs=" + dir, "-Dbrokersim=" + binary}}, nil
}

// run runs the named classes or tests, and copies each line of its results to progress.
func (j jvm) run(ctx context.Context, names []string, threads int, progress io.Writer) (results, error) {
	var output bytes.Buffer
	args := slices.Concat(j.options, []string{fmt.Sprint("-Dthreads=", threads), "brokersim.Run"}, names)
	if err := execute(ctx, io.MultiWriter(&output, progress), "java", args...); err != nil {
		return nil, err
	}
	return parseResults(output.String())
}

func execute(ctx context.Context, stdout io.Writer, program string, args ...string) error {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Stdout, cmd.Stderr = stdout, os.Stderr
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%s: %w", program, cmp.Or(context.Cause(ctx), err))
	}
	return nil
}
