package mirror

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
)

// The limits of one copy. Further files are linked, except for databases.
const (
	maxCopiedFiles = 100_000
	maxCopiedBytes = 1 << 30
)

type limits struct {
	entries, files int
	bytes          int64
}

// linkBeyond decides which files are not copied, and returns those that exceed the limits: the deepest, and the largest.
func (t *tree) linkBeyond(l limits) (linked []*node) {
	var files []*node
	for _, n := range t.nodes {
		if isInstalled(n) {
			n.kind = reference
		}
		if n.kind == copiedFile {
			files = append(files, n)
		}
	}
	slices.SortStableFunc(files, func(a, b *node) int { return strings.Count(a.path, "/") - strings.Count(b.path, "/") })
	slices.SortStableFunc(files[:min(len(files), l.files)], func(a, b *node) int { return cmp.Compare(a.size, b.size) })
	var bytes int64
	for i, n := range files {
		bytes += n.size
		if (i >= l.files || bytes > l.bytes) && !holdsPaths(n) && !isDatabase(n) {
			n.kind = hardLink
			linked = append(linked, n)
		}
	}
	return linked
}

// databaseName matches the usual names of embedded databases and of their journals.
var databaseName = regexp.MustCompile(`(?i)\.(db3?|sqlite3?|duckdb|mdb|bolt)(\.wal)?$|-(wal|shm|journal)$`)

const sqliteHeader = "SQLite format 3\x00"

func isDatabase(n *node) bool {
	return n.kind == copiedFile && (databaseName.MatchString(n.name()) || readStart(n.path, len(sqliteHeader)) == sqliteHeader)
}

// readStart returns up to n bytes from the beginning of a file, or "" if it cannot be read.
func readStart(path string, n int) string {
	f, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer f.Close()
	start, _ := io.ReadAll(io.LimitReader(f, int64(n)))
	return string(start)
}

// saveContents appends all copied files to one file, and returns its size. It omits those that the user cannot read.
func (t *tree) saveContents(ctx context.Context, contents *os.File) (size int64, err error) {
	buffered := bufio.NewWriterSize(struct{ io.Writer }{contents}, 1<<20) // the file's ReadFrom would bypass the buffer
	for _, n := range t.nodes {
		if n.kind != copiedFile {
			continue
		}
		original, err := os.Open(n.path)
		if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
			n.kind = omitted
			continue
		}
		if err != nil {
			return 0, err
		}
		n.offset = size
		n.size, err = buffered.ReadFrom(original)
		original.Close()
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return 0, err
		}
		size += n.size
	}
	return size, buffered.Flush()
}
