package main

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"
)

// measure runs the steps in rounds, so that noise on the machine affects them all alike. It first runs the steps that
// measure only brokersim, then those that compare it with other systems. It returns the output of go test, even if
// some steps failed.
func measure(runs int, chosen []step) ([]byte, error) {
	tmp, err := os.MkdirTemp("", "brokersim-bench")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(tmp) }()
	binaries := map[string]string{}
	for _, s := range chosen {
		module := s.module
		if binaries[module] != "" {
			continue
		}
		folder, tags := s.folderAndTags()
		binary := filepath.Join(tmp, filepath.Base(folder)+tags+".test")
		build := exec.Command("go", "test", "-c", "-tags", tags, "-o", binary, ".")
		if module == overlayModule {
			build = exec.Command("go", "run", "../cmd/brokersim", "test", "-c", "-o", binary, ".")
		}
		build.Dir, build.Stderr = folder, os.Stderr
		if err := build.Run(); err != nil {
			return nil, fmt.Errorf("building %s: %w", module, err)
		}
		binaries[module] = binary
	}
	var out bytes.Buffer
	failed := 0
	began := time.Now()
	fmt.Fprintf(&out, "began: %s\n", began.Format(time.DateTime))
	do := func(s step, what string, args ...string) {
		fmt.Fprintf(os.Stderr, "%8v  %s: %s\n", time.Since(began).Round(time.Second), what, s.section)
		from := out.Len()
		if err := s.run(binaries[s.module], &out, args...); err != nil { // keep the partial output and continue
			fmt.Fprintf(os.Stderr, "failed: %s in %s: %v\n%s", s.bench, s.module, err, failureLines(out.Bytes()[from:]))
			failed++
		}
	}
	own, peers := splitPeerSteps(chosen)
	for run := 0; run < runs && len(own) > 0; run++ {
		fmt.Fprintf(&out, "run: %d\n", run+1)
		if load, err := os.ReadFile("/proc/loadavg"); err == nil {
			fmt.Fprintf(&out, "load: %s\n", strings.Fields(string(load))[0])
		}
		for _, s := range own {
			do(s, fmt.Sprintf("run %d of %d", run+1, runs))
		}
	}
	if peers.bench != "" {
		do(peers, fmt.Sprintf("%d runs", runs), "-rounds", fmt.Sprint(runs))
	}
	if info, err := os.ReadFile("/proc/cpuinfo"); err == nil {
		out.WriteString(familyLine(info))
	}
	fmt.Fprintf(&out, "ended: %s\n", time.Now().Format(time.DateTime))
	if failed > 0 {
		return out.Bytes(), fmt.Errorf("%d steps failed: what was not measured keeps its earlier figure", failed)
	}
	return out.Bytes(), nil
}

var cpuFamily = regexp.MustCompile(`(?m)^cpu family\s*: (\d+)$`)

// familyLine returns a "cpu:" line in go test's format with the CPU family, or "" if cpuinfo has none. Virtual machines
// report the same model name for CPUs of very different speed.
func familyLine(cpuinfo []byte) string {
	m := cpuFamily.FindSubmatch(cpuinfo)
	if m == nil {
		return ""
	}
	return fmt.Sprintf("cpu: family %s\n", m[1])
}

func (s step) run(binary string, out io.Writer, args ...string) error {
	test := exec.Command(binary, append(args, "-test.timeout", "3h")...)
	if s.benchtime == asTest {
		test.Args = append(test.Args, "-test.run", "^Test"+s.bench)
		test.Env = append(os.Environ(), "BROKERSIM_WHOLE=1", "GOMAXPROCS=1")
	} else {
		test.Args = append(test.Args, "-test.run", "^$", "-test.bench", "^Benchmark"+s.bench, "-test.benchtime", s.benchtime)
	}
	test.Dir, _ = s.folderAndTags()
	test.Stdout, test.Stderr = out, os.Stderr
	return test.Run()
}

// failureLines returns the lines that name what failed, and the two lines after each.
func failureLines(text []byte) string {
	var lines []string
	all := strings.SplitAfter(string(text), "\n")
	for i, line := range all {
		if strings.HasPrefix(line, "--- FAIL") || strings.HasPrefix(line, "panic") {
			lines = append(lines, all[i:min(i+3, len(all))]...)
		}
	}
	return strings.Join(lines, "")
}
