package main

import (
	"strings"
	"time"

	"github.com/spf13/cobra"
)

func (d *desk) commands() []*cobra.Command    { return nil }
func (d *desk) command(string) *cobra.Command { return nil }
func (d *desk) turnOf(string) time.Duration   { return turn }
func (d *desk) replicas(string) string        { var b strings.Builder; d.c.Dump(&b); return b.String() }
func (d *desk) carryOut(line string) error {
	return (&phrase{c: d.c, out: d.out, desk: d, words: strings.Fields(line)}).carryOut()
}
