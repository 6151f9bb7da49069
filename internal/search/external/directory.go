package external

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// The limits of an instance's directory.
const (
	maxEntries       = 10_000   // in the current directory
	maxCopiedFile    = 1 << 20  // a larger file is linked
	maxCopiedBytes   = 16 << 20 // further files are linked
	maxTemplateBytes = 1 << 20
)

// A layout says what each instance finds in its directory, and how the program is started there.
//
// The directory mirrors the current one, so that relative paths in the command line work. Files that the program creates
// stay in the mirror. Small files are copies, so that a run changes neither the user's database nor another run's.
type layout struct {
	args      []string
	links     map[string]string // the target of each name
	files     map[string]file
	templates map[string]file
}

type file struct {
	content []byte
	mode    fs.FileMode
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
	if err := l.mirror(here, results); err != nil {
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
	return file{content, info.Mode().Perm()}, err
}

func (l *layout) mirror(here string, results []string) error {
	entries, err := os.ReadDir(here)
	if err != nil {
		return fmt.Errorf("cannot read the current directory, whose files the program gets: %w", err)
	}
	if len(entries) > maxEntries {
		return fmt.Errorf("the current directory has more than %d entries, and each run mirrors them; start the search in the program's own directory", maxEntries)
	}
	copied := 0
	for _, entry := range entries {
		name, path := entry.Name(), filepath.Join(here, entry.Name())
		if _, isTemplate := l.templates[name]; isTemplate || slices.Contains(results, name) {
			continue
		}
		l.links[name] = path
		// An executable is linked, because a file that this process has just written may be busy when a child starts it.
		if entry.Type().IsRegular() && copied < maxCopiedBytes {
			if f, err := readFile(path, maxCopiedFile); err == nil && f.mode&0o111 == 0 {
				delete(l.links, name)
				l.files[name], copied = f, copied+len(f.content)
			}
		}
	}
	return nil
}

// create makes the directory of an instance. fill replaces the placeholders in the templates.
func (l *layout) create(dir string, fill *strings.Replacer) error {
	errs := []error{os.Mkdir(dir, 0o700)}
	for name, target := range l.links {
		errs = append(errs, os.Symlink(target, filepath.Join(dir, name)))
	}
	for name, f := range l.files {
		errs = append(errs, os.WriteFile(filepath.Join(dir, name), f.content, f.mode))
	}
	for name, f := range l.templates {
		errs = append(errs, os.WriteFile(filepath.Join(dir, name), []byte(fill.Replace(string(f.content))), f.mode))
	}
	if i := slices.IndexFunc(errs, func(err error) bool { return err != nil }); i >= 0 {
		return fmt.Errorf("cannot make the program's directory: %w", errs[i])
	}
	return nil
}
