package lessons

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

const (
	// Index is the name of the course's page in its folder.
	Index = "index.html"

	signature  = `<meta name="generator" content="brokersim lessons">` // in assets/course.html
	tempPrefix = ".brokersim-lessons-"
)

// PrepareFolder creates dir if it is missing, and checks that it is writable and holds nothing but an earlier course.
func PrepareFolder(dir string) error {
	return prepare(dir, func(name string) bool {
		return name == Index && isCourse(filepath.Join(dir, name)) || strings.HasPrefix(name, tempPrefix) || name == ".DS_Store"
	})
}

// PrepareSharedFolder is PrepareFolder for a folder that may hold other files too. An index that is not a course may
// be replaced only if the file named companion shows that the caller wrote it.
func PrepareSharedFolder(dir, companion string) error {
	_, missing := os.Stat(filepath.Join(dir, companion))
	return prepare(dir, func(name string) bool { return name != Index || missing == nil || isCourse(filepath.Join(dir, name)) })
}

func prepare(dir string, allowed func(name string) bool) error {
	if dir == "" {
		return errors.New("the folder's name is empty; name a new or empty folder")
	}
	if info, err := os.Stat(dir); err == nil && !info.IsDir() {
		return fmt.Errorf("%s is a file; name a new or empty folder", dir)
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return unwritable(dir, err)
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return unwritable(dir, err)
	}
	for _, e := range entries {
		if !allowed(e.Name()) {
			return fmt.Errorf("%s contains %q, which this command did not write; name a new or empty folder", dir, e.Name())
		}
	}
	probe, err := os.CreateTemp(dir, tempPrefix)
	if err != nil {
		return unwritable(dir, err)
	}
	return errors.Join(probe.Close(), os.Remove(probe.Name()))
}

func isCourse(name string) bool {
	if info, err := os.Lstat(name); err != nil || !info.Mode().IsRegular() {
		return false
	}
	page, err := os.ReadFile(name)
	return err == nil && bytes.Contains(page, []byte(signature))
}

// WriteFile replaces a file in dir in one step, so that a failure leaves the earlier file as it was.
func WriteFile(dir, name string, content []byte) error {
	temp, err := os.CreateTemp(dir, tempPrefix)
	if err != nil {
		return unwritable(dir, err)
	}
	_, err = temp.Write(content)
	if err = errors.Join(err, temp.Close(), os.Chmod(temp.Name(), 0o644)); err == nil {
		err = os.Rename(temp.Name(), filepath.Join(dir, name))
	}
	if err != nil {
		return unwritable(dir, errors.Join(err, os.Remove(temp.Name())))
	}
	return nil
}

func unwritable(dir string, err error) error {
	if path, ok := errors.AsType[*fs.PathError](err); ok {
		err = path.Err
	}
	return fmt.Errorf("cannot write to %s: %w; name a folder that you can write to", dir, err)
}
