package page

// These constants estimate the bytes of a line's patch and texts.
const (
	bytesPerEntry = 48 // of a tree, without its key
	bytesPerItem  = 16 // of a list, without its text

	plainBytes   = 2048 // a plain line has at most this many
	bytesPerLine = 64   // each further such number counts as a line, so that the large lines of a run take a few MB
)

// weigh estimates how much memory a line takes, in units of a plain line.
func (l *line) weigh() int {
	bytes := len(l.Say) + len(l.Step)
	for key, change := range l.Set {
		if key != "parts" {
			bytes += sizeOf(change)
		}
	}
	return 1 + len(l.Batches) + len(child(l.Set, "parts"))/2 + max(0, bytes-plainBytes)/bytesPerLine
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
