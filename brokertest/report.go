package brokertest

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/page"
)

// A report is what a failed test leaves behind.
type report struct {
	tb       TB
	virtual  bool
	journal  *journal
	text     string         // what capture has noted
	trace    *os.File       // nil unless artifacts are kept
	recorder *page.Recorder // likewise
	page     string         // the file that it is saved to; "" unless the test has failed
}

func newReport(tb TB, virtual bool) *report {
	r := &report{tb: tb, virtual: virtual, journal: newJournal()}
	if _, benchmark := tb.(interface{ Loop() bool }); !benchmark && keepsArtifacts() {
		f, err := os.Create(filepath.Join(tb.ArtifactDir(), "trace.jsonl"))
		if err != nil {
			tb.Logf("no trace: %v", err)
		} else {
			r.trace, r.recorder = f, page.New(tb.Name())
		}
	}
	return r
}

// keepsArtifacts reports whether go test was told to keep the artifacts of tests.
func keepsArtifacts() bool {
	f := flag.Lookup("test.artifacts")
	return f != nil && f.Value.String() == "true"
}

func (r *report) options() []brokersim.Option {
	if r.trace == nil {
		return nil
	}
	return []brokersim.Option{brokersim.TraceTo(r.trace), r.recorder.Option()}
}

// capture notes the unhealthy parts of the cluster and its newest events, for print.
func (r *report) capture(c *brokersim.Cluster) {
	var b strings.Builder
	c.DumpBrief(&b)
	b.WriteString(r.journal.story())
	if r.virtual && r.journal.undialled() {
		fmt.Fprintln(&b, nobodyDialled)
	}
	if r.trace == nil {
		r.text = b.String() + "for the whole state and trace, and a page to step through it, add -artifacts to go test"
		return
	}
	var whole bytes.Buffer
	c.Dump(&whole)
	if err := os.WriteFile(filepath.Join(r.tb.ArtifactDir(), "dump.txt"), whole.Bytes(), 0o644); err != nil {
		r.tb.Logf("the dump is not kept: %v", err)
	}
	r.page = filepath.Join(r.tb.ArtifactDir(), "page.html")
	r.text = fmt.Sprintf("%sto step through it, open %s in a browser", &b, r.page)
}

// print prints what capture has noted, if anything. Callers defer it, so that the reason for the failure
// stands above it.
func (r *report) print() {
	if r.text != "" {
		r.tb.Logf("%s", r.text)
		r.text = ""
	}
}

// close ends the report once the cluster is closed. If the test has failed, its page opens at what was
// wrong, or else at the event numbered at.
func (r *report) close(at uint64, wrong ...error) {
	if r.trace == nil {
		return
	}
	r.trace.Close()
	if r.page == "" {
		return
	}
	r.recorder.Fail(at, wrong...)
	if err := r.recorder.Save(r.page); err != nil {
		r.tb.Logf("%v", err)
	}
}

func lines(head string, errs []error) string {
	var b strings.Builder
	b.WriteString(head)
	for _, err := range errs {
		fmt.Fprintf(&b, "\n\t%v", err)
	}
	return b.String()
}
