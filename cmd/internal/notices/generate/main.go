// Generate writes the licenses of everything that is linked into brokersim's binaries to a file. With -check, it fails
// if the file is out of date instead.
package main

import (
	"bytes"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

const ownModule = "github.com/brokersim/brokersim"

// A target is a command of this module, built for one system.
type target struct{ command, goos, goarch string }

var targets = []target{
	{"brokersim", "linux", "amd64"}, {"brokersim", "linux", "arm64"},
	{"brokersim", "darwin", "amd64"}, {"brokersim", "darwin", "arm64"},
	{"brokersim", "windows", "amd64"}, {"brokersim", "windows", "arm64"},
	{"playground", "js", "wasm"},
}

const preface = `brokersim is licensed under the Apache License 2.0. Its binaries contain Go's runtime and standard library, and the
libraries below; some of them only on some systems. Each of these has its own license, which follows its name.

The libraries are unmodified. Their source code, including that under the Mozilla Public License 2.0, is available at
the addresses below, and through the command "go mod download NAME@VERSION".
`

func main() {
	check := flag.Bool("check", false, "fail if the file is out of date, and do not write it")
	flag.Parse()
	if flag.NArg() != 1 {
		fmt.Fprintln(os.Stderr, "usage: generate [-check] FILE")
		os.Exit(2)
	}
	if err := run(flag.Arg(0), *check); err != nil {
		fmt.Fprintln(os.Stderr, "notices:", err)
		os.Exit(1)
	}
}

func run(file string, check bool) error {
	text, err := notices()
	if err != nil {
		return err
	}
	if !check {
		return os.WriteFile(file, []byte(text), 0o644)
	}
	old, err := os.ReadFile(file)
	if err == nil && string(old) != text {
		err = fmt.Errorf(`%s is out of date; run "go generate ./cmd/internal/notices"`, file)
	}
	return err
}

// notices returns the text of the file: brokersim's license, Go's, and those of the libraries by name.
func notices() (string, error) {
	modules, err := linkedModules(targets)
	if err != nil {
		return "", err
	}
	goroot, err := goCommand(nil, "env", "GOROOT")
	if err != nil {
		return "", err
	}
	goroot = strings.TrimSpace(goroot)
	all := []*module{modules[ownModule], {title: "Go", source: "go.dev", root: goroot, dirs: map[string]bool{goroot: true}}}
	delete(modules, ownModule)
	for _, name := range slices.Sorted(maps.Keys(modules)) {
		all = append(all, modules[name])
	}
	text := preface
	for _, m := range all {
		section, err := m.section()
		if err != nil {
			return "", err
		}
		text += section
	}
	return text, nil
}

// A module is a part of a binary that has a license of its own.
type module struct {
	title, source string
	root          string
	dirs          map[string]bool // the directories of its linked packages, and their parents up to root
}

// linkedModules returns the modules that are linked into any of the targets, by path.
func linkedModules(targets []target) (map[string]*module, error) {
	const format = "{{with .Module}}{{.Path}}\t{{.Version}}\t{{.Dir}}\t{{$.Dir}}{{end}}"
	modules := map[string]*module{}
	for _, t := range targets {
		out, err := goCommand([]string{"CGO_ENABLED=0", "GOOS=" + t.goos, "GOARCH=" + t.goarch}, "list", "-deps", "-f", format, ownModule+"/cmd/"+t.command)
		if err != nil {
			return nil, err
		}
		for line := range strings.Lines(out) {
			fields := strings.Split(strings.TrimRight(line, "\r\n"), "\t")
			if len(fields) != 4 {
				continue // a package of the standard library
			}
			path, version, root, dir := fields[0], fields[1], fields[2], fields[3]
			if modules[path] == nil {
				modules[path] = &module{title: strings.TrimSpace(path + " " + version), source: repositoryOf(path), root: root, dirs: map[string]bool{}}
			}
			for ; len(dir) >= len(root); dir = filepath.Dir(dir) {
				modules[path].dirs[dir] = true
			}
		}
	}
	return modules, nil
}

// repositoryOf returns the part of a module's path that is the address of its repository.
func repositoryOf(path string) string {
	parts := strings.Split(path, "/")
	return strings.Join(parts[:min(len(parts), 3)], "/")
}

var legalFile = regexp.MustCompile(`(?i)^(licen[cs]e|copying|notice|patents)([-_][\w-]+)?(\.(txt|md))?$`)

// section returns the module's name and its license files. A module without any is an error.
func (m *module) section() (string, error) {
	var files strings.Builder
	for _, dir := range slices.Sorted(maps.Keys(m.dirs)) {
		entries, err := os.ReadDir(dir)
		if err != nil {
			return "", err
		}
		for _, e := range entries {
			if e.IsDir() || !legalFile.MatchString(e.Name()) {
				continue
			}
			name := filepath.Join(dir, e.Name())
			text, err := os.ReadFile(name)
			if err != nil {
				return "", err
			}
			text = bytes.Trim(bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n")), "\n")
			fmt.Fprintf(&files, "\n--- %s\n\n%s\n", filepath.ToSlash(name[len(m.root)+1:]), text)
		}
	}
	if files.Len() == 0 {
		return "", fmt.Errorf("%s has no license file in %s, so a binary must not contain it", m.title, m.root)
	}
	rule := strings.Repeat("=", 80)
	return fmt.Sprintf("\n%s\n%s\nhttps://%s\n%[1]s\n%[4]s", rule, m.title, m.source, &files), nil
}

func goCommand(env []string, args ...string) (string, error) {
	cmd := exec.Command("go", args...)
	cmd.Env, cmd.Stderr = append(os.Environ(), env...), os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("go %s: %w", args[0], err)
	}
	return string(out), nil
}
