package page

// These constants estimate the bytes of a line's patch and texts.
const (
	bytesPerEntry = 48 // of a tree, without its key
	bytesPerItem  = 16 // of a list, without its text

	plainBytes   = 2048 // a plain line has at most this many
	bytesPerLine = 64   // each further such number counts as a line, so that the large lines of a run take a few MB

	treesPerLine = 3 // so many trees count as a line, because even a map with one entry takes over 300 bytes
)

// weigh estimates how much memory a line takes, in units of a plain line.
func (l *line) weigh() int {
	bytes := len(l.Say) + len(l.Step)
	for key, change := range l.Set {
		if key != "parts" {
			bytes += sizeOf(change)
		}
	}
	return 1 + len(l.Batches) + countTrees(l.Set)/treesPerLine + max(0, bytes-plainBytes)/bytesPerLine
}

// countTrees returns the number of trees inside a patch.
func countTrees(patch tree) (count int) {
	for _, v := range patch {
		if below, ok := v.(tree); ok {
			count += 1 + countTrees(below)
		}
	}
	return count
}

// sizeOf estimates the bytes of a part of a patch.
func sizeOf(v any) (bytes int) {
	switch v := v.(type) {
	case tree:
		for key, below := range v {
			bytes += bytesPerEntry + len(key) + sizeOf(below)
		}
	case []any:
		for _, item := range v {
			bytes += bytesPerItem + sizeOf(item)
		}
	case nameList: // Lines share most of it, but the JSON of each has all names.
		for _, chunk := range v {
			for _, name := range chunk {
				bytes += bytesPerItem + len(name)
			}
		}
	case string:
		bytes = len(v)
	}
	return bytes
}
