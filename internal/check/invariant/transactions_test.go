package invariant

import (
	"errors"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/metadata"
)

var orders, bills = metadata.TopicPartition{Topic: "orders"}, metadata.TopicPartition{Topic: "bills"}

func TestHangingTransactions(t *testing.T) {
	p := metadata.Producer{ID: 7}
	check := func(all bool, ids ...Transaction) error {
		return errors.Join(CheckOpen([]OpenTransaction{{orders, p, 3}}, ids, all)...)
	}
	require.NoError(t, check(true, Transaction{"till", "PrepareAbort", metadata.Producer{ID: 7, Epoch: 1}, []metadata.TopicPartition{bills, orders}}))
	require.NoError(t, check(false), "its broker may be the one that is down")
	require.ErrorContains(t, check(true), "hangs from offset 3 on: no transactional id")
	require.ErrorContains(t, check(false, Transaction{"till", "Ongoing", p, []metadata.TopicPartition{bills}}), `"till" is Ongoing without`)
}

// Each word is a letter and an epoch. States: Empty, Ongoing in orders or only in Bills, prepared as a
// Commit or an Abort. Batches of orders: Records, and the markers Commit and Abort.
func TestOutcomes(t *testing.T) {
	for _, x := range []struct {
		name, states, batches string
		broken                bool
	}{
		{"TV2", "E0 O0 C1 O1 A2", "R0 C1 R1 A2", false},
		{"TV2, the last marker again within the next transaction", "E0 O0 C1 O1 A2", "R0 C1 R1 C1 A2", true},
		{"TV2, aborted by hand and then committed", "E0 O0 C1", "R0 A0 C1", true},
		{"TV1, markers twice", "E0 O0 C0 O0 O0 A0 O0 C0", "R0 C0 C0 R0 R0 A0 A0 R0 C0", false},
		{"TV1, added and not written to", "E0 O0 C0 O0 A0 O0 C0", "R0 C0 A0 R0 C0", false},
		{"TV1, the beginning deleted", "E0 O0 C0 O0 A0 O0 C0", "A0 R0 C0", false},
		{"TV1, fenced", "E0 O0 C0 O0 A1", "R0 C0 R0 A1", false},
		{"TV1, aborted by hand and not decided", "E0 O0 C0 O0", "R0 C0 R0 A0", false},
		{"TV1, the first decisions compacted", "C0 O0 A0", "R0 C0 R0 A0", false},
		{"TV1, wrong marker in the epoch after compacted decisions", "C0 E1 O1 A1", "R0 C0 R1 C1", true},
		{"TV1, a late marker", "E0 O0 C0 O0 A0 O0 C0", "R0 C0 R0 C0 A0 R0 C0", true},
		{"TV1, commit and abort swapped", "E0 O0 C0 O0 A0", "R0 A0 R0 C0", true},
		{"TV1, the outcome of a transaction in another partition", "E0 B0 C0 O0 A0", "R0 C0", true},
	} {
		producer := func(word string) metadata.Producer { return metadata.Producer{ID: 7, Epoch: int16(word[1] - '0')} }
		names := map[byte]string{'E': "Empty", 'O': "Ongoing", 'B': "Ongoing", 'C': "PrepareCommit", 'A': "PrepareAbort"}
		in := map[byte][]metadata.TopicPartition{'O': {bills, orders}, 'B': {bills}}
		var states []Transaction
		for _, w := range strings.Fields(x.states) {
			states = append(states, Transaction{"till", names[w[0]], producer(w), in[w[0]]})
		}
		var batches []Batch
		for _, w := range strings.Fields(x.batches) {
			batches = append(batches, Batch{Producer: producer(w), Transactional: true, Marker: w[0] != 'R', Commit: w[0] == 'C'})
		}
		d := Decisions{}
		d.Add(states)
		err := d.Check(orders, batches)
		require.Equal(t, x.broken, err != nil, "%s: %v", x.name, err)
	}
}
