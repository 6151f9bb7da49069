// Command report compares brokersim with the machine's limits and with other systems. It stores the measurements in
// bench/figures.txt, and from that file generates bench/RESULTS.md, the plots, and every figure that README.md and
// docs quote.
//
//	go run ./bench/report                    # five runs of everything
//	go run ./bench/report -only start,ack    # these sections; the others keep their figures
//	go run ./bench/report -runs 0            # measures nothing, and only writes
//
// Each ratio is between two figures of one run, which were measured one after the other. The
// table shows the median of the runs' ratios, with the smallest and the largest.
package main

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"time"
)

func main() {
	runs := flag.Int("runs", 5, "how often everything is measured; 0 only writes the documents")
	only := flag.String("only", "", "measure only these `sections`: "+strings.Join(sections(), ","))
	from := flag.String("from", "", "read what go test printed from this `file` instead of measuring")
	raw := flag.String("raw", "", "keep what go test prints in this `file`")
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
	var text []byte
	var failed error // the results of successful steps are saved even if another step fails
	if from != "" {
		if text, err = os.ReadFile(from); err != nil {
			return err
		}
	} else if runs > 0 {
		text, failed = measure(runs, chosen)
	}
	if raw != "" {
		failed = errors.Join(failed, os.WriteFile(raw, text, 0o644))
	}
	measured, err := parse(bytes.NewReader(text))
	if err != nil {
		return err
	}
	r.merge(measured, time.Now())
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
