package external

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
)

// The limits of an instance's directory.
const (
	maxEntries       = 10_000    // in the current directory
	maxCopiedEntries = 1000      // a subdirectory that would exceed this is linked
	maxSmallFile     = 1 << 20   // such a file is read once, and kept in memory
	maxSmallBytes    = 16 << 20  // of those files; a subdirectory that would exceed this is linked
	maxCopiedFile    = 64 << 20  // a larger file is linked, unless it is a database
	maxCopiedBytes   = 256 << 20 // of the files that are not kept in memory; further ones are linked, except for databases
	maxTemplateBytes = 1 << 20
)

// A layout says what each instance finds in its directory, and how the program is started there.
//
// The directory mirrors the current one, so that relative paths in the command line work. Files that the program creates
// stay in the mirror. Files and small subdirectories are copies, so that a run changes neither the user's database nor another run's.
type layout struct {
	args      []string
	dirs      []string          // parents first
	links     map[string]string // the target of each name
	files     map[string]file
	templates map[string]file

	linkedDirs, linkedFiles []string
	smallBytes, copiedBytes int64
}

type file struct {
	content []byte
	mode    fs.FileMode
	source  string // the path of the original, if the content is not kept in memory
}

// newLayout reads the current directory and the templates. The files of the results are left out.
func newLayout(o *Options, results []string) (*layout, error) {
	l := &layout{args: slices.Clone(o.Command), links: map[string]string{}, files: map[string]file{}, templates: map[string]file{}}
	here, err := os.Getwd()
	if err != nil {
		return nil, fmt.Errorf("cannot find the current directory: %w", err)
	}
	for _, path := range o.Templates {
		if err := l.addTemplate(path); err != nil {
			return nil, fmt.Errorf("--template: %w", err)
		}
	}
	if err := l.mirror(here, ".", results); err != nil {
		return nil, err
	}
	for i, arg := range l.args {
		if _, err := os.Stat(arg); err == nil && strings.HasPrefix(arg, "../") { // the mirror has no parent
			l.args[i] = filepath.Join(here, arg)
		}
	}
	_, isTemplate := l.templates[filepath.Base(l.args[0])]
	if _, err := exec.LookPath(l.args[0]); err != nil && !isTemplate && o.Setup == "" && !strings.Contains(l.args[0], "{") {
		remedy := "check its name, and that it is executable"
		if strings.Contains(l.args[0], " ") {
			remedy = `give each argument by itself after "--", without quotes around the whole command line`
		}
		if strings.Contains(l.args[0], "=") {
			remedy = `to set a variable, begin with "env", as in: -- env DEBUG=1 python billing.py`
		}
		return nil, fmt.Errorf("cannot start %.200q: %w; %s", l.args[0], errors.Unwrap(err), remedy)
	}
	return l, nil
}

// addTemplate reads a template. Its copy has the same name, without a suffix that marks it as a template.
func (l *layout) addTemplate(path string) error {
	f, err := readFile(path, maxTemplateBytes)
	if err != nil {
		return err
	}
	name := strings.TrimSuffix(strings.TrimSuffix(filepath.Base(path), ".tmpl"), ".template")
	if _, taken := l.templates[name]; taken {
		return fmt.Errorf("two templates would be copied to %s; rename one", name)
	}
	l.templates[name] = f
	for i, arg := range l.args {
		if filepath.Clean(arg) == filepath.Clean(path) {
			l.args[i] = "./" + name
		}
	}
	return nil
}

func readFile(path string, limit int64) (file, error) {
	info, err := os.Stat(path)
	if err != nil {
		return file{}, err
	}
	if !info.Mode().IsRegular() || info.Size() > limit {
		return file{}, fmt.Errorf("%s is not a regular file of at most %d bytes", path, limit)
	}
	f, err := os.Open(path)
	if err != nil {
		return file{}, err
	}
	defer f.Close()
	content, err := io.ReadAll(io.LimitReader(f, limit))
	return file{content: content, mode: info.Mode().Perm()}, err
}

// mirror adds the entries of a directory, whose path is relative to the current one.
func (l *layout) mirror(here, dir string, results []string) error {
	entries, err := os.ReadDir(filepath.Join(here, dir))
	if err != nil {
		return fmt.Errorf("cannot read the current directory, whose files the program gets: %w", err)
	}
	if len(entries) > maxEntries {
		return fmt.Errorf("%s has more than %d entries, and each run mirrors them; start the search in the program's own directory", filepath.Join(here, dir), maxEntries)
	}
	for _, entry := range entries {
		name := filepath.Join(dir, entry.Name())
		path := filepath.Join(here, name)
		holdsResult := slices.ContainsFunc(results, func(result string) bool { return strings.HasPrefix(result, name+string(filepath.Separator)) })
		if _, isTemplate := l.templates[name]; isTemplate || slices.Contains(results, name) {
			continue
		}
		if entry.IsDir() && (holdsResult || l.fits(path) || holdsDatabase(path)) {
			l.dirs = append(l.dirs, name)
			if err := l.mirror(here, name, results); err != nil {
				return err
			}
			continue
		}
		if f, ok := l.copyOf(path, entry); ok {
			l.files[name] = f
			continue
		}
		l.links[name] = path
		if info, err := os.Stat(path); err == nil && info.IsDir() {
			l.linkedDirs = append(l.linkedDirs, name)
		} else {
			l.linkedFiles = append(l.linkedFiles, name)
		}
	}
	return nil
}

// copyOf returns the copy of a file, or false if it must be linked. A symbolic link is followed only to a database,
// because an interpreter or a script may find its libraries by its real path.
func (l *layout) copyOf(path string, entry fs.DirEntry) (file, bool) {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() {
		return file{}, false
	}
	start, err := readStart(path, len(sqliteHeader))
	database := databaseName.MatchString(path) || start == sqliteHeader
	switch size := info.Size(); {
	case err != nil || !database && !entry.Type().IsRegular():
		return file{}, false
	case database: // A database and its journal must be read at the same time, whatever their sizes.
	case size <= maxSmallFile && l.smallBytes+size <= maxSmallBytes:
		f, err := readFile(path, maxSmallFile)
		l.smallBytes += size
		return f, err == nil
	case size > maxCopiedFile || l.copiedBytes+size > maxCopiedBytes:
		return file{}, false
	default:
		l.copiedBytes += size
	}
	return file{source: path, mode: info.Mode().Perm()}, true
}

// databaseName matches the usual names of embedded databases and of their journals.
var databaseName = regexp.MustCompile(`(?i)\.(db3?|sqlite3?|duckdb|mdb|bolt)(\.wal)?$|-(wal|shm|journal)$`)

const sqliteHeader = "SQLite format 3\x00"

// readStart returns up to n bytes from the beginning of a file.
func readStart(path string, n int) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	start, err := io.ReadAll(io.LimitReader(f, int64(n)))
	return string(start), err
}

// holdsDatabase reports whether a directory can be mirrored, and one of its own files has the name of a database.
func holdsDatabase(dir string) bool {
	entries, err := os.ReadDir(dir)
	return err == nil && len(entries) <= maxEntries && filepath.Base(dir) != ".git" &&
		slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return !e.IsDir() && databaseName.MatchString(e.Name()) })
}

// fits reports whether a directory can be read, and is small enough to be copied with everything in it.
func (l *layout) fits(dir string) bool {
	entries, size := len(l.dirs)+len(l.files)+len(l.links), l.smallBytes
	return filepath.Base(dir) != ".git" && filepath.WalkDir(dir, func(_ string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if info, err := entry.Info(); err == nil && info.Size() <= maxSmallFile {
			size += info.Size()
		}
		if entries++; entries > maxCopiedEntries || size > maxSmallBytes {
			return errors.New("the directory is too large")
		}
		return nil
	}) == nil
}

// create makes the directory of an instance. fill replaces the placeholders in the templates.
func (l *layout) create(dir string, fill *strings.Replacer) error {
	errs := []error{os.Mkdir(dir, 0o700)}
	for _, name := range l.dirs {
		errs = append(errs, os.Mkdir(filepath.Join(dir, name), 0o700))
	}
	for name, target := range l.links {
		errs = append(errs, os.Symlink(target, filepath.Join(dir, name)))
	}
	for name, f := range l.files {
		errs = append(errs, f.write(filepath.Join(dir, name)))
	}
	for name, f := range l.templates {
		errs = append(errs, file{content: []byte(fill.Replace(string(f.content))), mode: f.mode}.write(filepath.Join(dir, name)))
	}
	if err := cmp.Or(errs...); err != nil {
		return fmt.Errorf("cannot make the program's directory: %w", err)
	}
	return nil
}

func (f file) write(path string) error {
	if f.mode&0o111 != 0 {
		// A child that is being started would hold the open file for a moment, during which nothing can execute it.
		syscall.ForkLock.RLock()
		defer syscall.ForkLock.RUnlock()
	}
	if f.source == "" {
		return os.WriteFile(path, f.content, f.mode)
	}
	from, err := os.Open(f.source)
	if errors.Is(err, fs.ErrNotExist) { // a journal exists only while its database is in use
		return nil
	}
	if err != nil {
		return err
	}
	defer from.Close()
	to, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, f.mode)
	if err != nil {
		return err
	}
	_, err = io.Copy(to, from)
	return cmp.Or(err, to.Close())
}
