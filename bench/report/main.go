// Command report compares brokersim with the machine's limits and with other systems. It stores the measurements in
// bench/figures.txt, and from that file generates bench/RESULTS.md, the plots, and every figure that README.md and
// docs quote.
//
//	go run ./bench/report                    # five runs of everything
//	go run ./bench/report -only edit,groups  # these sections; the others keep their figures
//	go run ./bench/report -runs 0            # measures nothing, and only writes
//
// Each ratio is between two figures of one run, which were measured one after the other. The
// table shows the median of the runs' ratios, with the smallest and the largest. The command writes nothing
// if a plot, or the absolute figures of the README, would come from more than one measurement.
package main

import (
	"bytes"
	"cmp"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"time"
)

// lastOutputFile keeps the output of a measurement, so that it is not lost if the report rejects it.
const lastOutputFile = "bench/measured.txt"

func main() {
	runs := flag.Int("runs", 5, "how often everything is measured; 0 only writes the documents")
	only := flag.String("only", "", "measure only these `sections`: "+strings.Join(sectionsOf(steps), ","))
	from := flag.String("from", "", "read what go test printed from this `file` instead of measuring")
	raw := flag.String("raw", "", "keep what go test prints in this `file` instead of "+lastOutputFile)
	flag.Parse()
	if flag.NArg() > 0 || *runs < 0 {
		flag.Usage()
		os.Exit(2)
	}
	if err := report(*runs, *only, *from, *raw); err != nil {
		fmt.Fprintln(os.Stderr, "report:", err)
		os.Exit(1)
	}
}

func report(runs int, only, from, raw string) error {
	project := os.DirFS(".")
	r, err := readResults(project)
	if err != nil {
		return err
	}
	if _, err := r.files(project); err != nil { // fail early, before minutes of measuring
		return err
	}
	chosen, err := stepsOfSections(only)
	if err != nil {
		return err
	}
	sets, err := r.figureSets(project)
	if err != nil {
		return err
	}
	var text []byte
	var failed error // the results of successful steps are saved even if another step fails
	if from != "" {
		if text, err = os.ReadFile(from); err != nil {
			return err
		}
	} else if runs > 0 {
		if err := checkChoice(chosen, sets); err != nil {
			return err
		}
		text, failed = measure(runs, chosen)
		raw = cmp.Or(raw, lastOutputFile)
	}
	if raw != "" && len(text) > 0 {
		failed = errors.Join(failed, os.WriteFile(raw, text, 0o644))
	}
	measured, err := parse(bytes.NewReader(text))
	if err != nil {
		return err
	}
	if from != "" && len(measured.figures) == 0 {
		return fmt.Errorf("%s has no figure; -from reads the output of go test -bench", from)
	}
	r.merge(measured, time.Now())
	if err := r.checkSessions(sets); err != nil {
		if raw != "" {
			err = fmt.Errorf("%w; -from %s reads this measurement again", err, raw)
		}
		return errors.Join(failed, err)
	}
	files, err := r.files(project)
	for name, content := range files {
		err = errors.Join(err, os.WriteFile(name, content, 0o644))
	}
	return errors.Join(failed, err)
}

// files returns the content of every generated file and of every document that quotes figures, by path.
func (r *results) files(project fs.FS) (map[string][]byte, error) {
	var page bytes.Buffer
	r.writeMarkdown(&page)
	files := map[string][]byte{figuresFile: r.text(), "bench/RESULTS.md": page.Bytes()}
	for name, plot := range plots(r) {
		files["bench/plots/"+name+".svg"] = plot.svg()
	}
	documents, err := fs.Glob(project, "docs/*.md")
	if err != nil {
		return nil, err
	}
	for _, name := range append(documents, "README.md") {
		text, err := fs.ReadFile(project, name)
		if err != nil {
			return nil, err
		}
		if !bytes.Contains(text, []byte(quoteBegins)) {
			continue
		}
		filled, err := r.fill(string(text))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		files[name] = []byte(filled)
	}
	return files, nil
}
