package page

import (
	"encoding/json"
	"slices"
)

// A nameList holds the names of a group's members. A line replaces the whole list when one member joins or leaves, so
// the list consists of immutable chunks, which its versions share.
type nameList [][]string

// chunkSize is the length of a full chunk. One with less than half of it is not reused, so that chunks stay long.
const chunkSize = 16

// MarshalJSON returns one array of all names.
func (l nameList) MarshalJSON() ([]byte, error) {
	return json.Marshal(append([]string{}, slices.Concat(l...)...))
}

// replacedBy returns a list of names that reuses the chunks of l.
func (l nameList) replacedBy(names []string) (next nameList) {
	if slices.Equal(slices.Concat(l...), names) {
		return l
	}
	byFirst := map[string][]string{}
	for _, chunk := range l {
		if len(chunk) >= chunkSize/2 {
			byFirst[chunk[0]] = chunk
		}
	}
	reusable := func(names []string) []string {
		if chunk := byFirst[names[0]]; len(chunk) <= len(names) && slices.Equal(chunk, names[:len(chunk)]) {
			return chunk
		}
		return nil
	}
	for len(names) > 0 {
		chunk := reusable(names)
		if chunk == nil {
			n := 1
			for n < min(chunkSize, len(names)) && reusable(names[n:]) == nil {
				n++
			}
			chunk = slices.Clone(names[:n])
		}
		next, names = append(next, chunk), names[len(chunk):]
	}
	return next
}
