// Apistub writes the API of the module in the working directory as Go source without function bodies, one
// file for each package. `.ci/api record` uses it to keep the API of a release:
//
//	apistub OUTPUT-DIRECTORY
//
// The output has every exported name of the packages that can be imported, and the types that these refer to.
// `.ci/api` uses its second form, which fails if a package that is not meant for users exports a new name:
//
//	apistub -check PROMISED-DIRECTORY
package main

import (
	"errors"
	"fmt"
	"go/importer"
	"go/token"
	"io"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

const module = "github.com/brokersim/brokersim"

func main() {
	log.SetFlags(0)
	var err error
	switch {
	case len(os.Args) == 2:
		err = writeStubs(os.Args[1])
	case len(os.Args) == 3 && os.Args[1] == "-check":
		err = checkModule(os.Args[2])
	default:
		err = errors.New("usage: apistub OUTPUT-DIRECTORY, or apistub -check PROMISED-DIRECTORY")
	}
	if err != nil {
		log.Fatal(err)
	}
}

func checkModule(promised string) error {
	now, err := os.MkdirTemp("", "apistub")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(now) }()
	if err := writeStubs(now); err != nil {
		return err
	}
	return checkNewNames(os.DirFS(now), os.DirFS(promised))
}

func writeStubs(out string) error {
	list := exec.Command("go", "list", "-export", "-deps", "-f", `{{if ne .Name "main"}}{{.ImportPath}}={{.Export}}{{end}}`, "./...")
	list.Stderr = os.Stderr
	listed, err := list.Output()
	if err != nil {
		return fmt.Errorf("go list: %w", err)
	}
	exportData := map[string]string{}
	for line := range strings.Lines(string(listed)) {
		path, file, _ := strings.Cut(strings.TrimSpace(line), "=")
		exportData[path] = file
	}
	compiled := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) { return os.Open(exportData[path]) })

	all := stubs{}
	for path, file := range exportData {
		if file == "" || !inModule(path) || strings.Contains(path+"/", "/internal/") {
			continue
		}
		pkg, err := compiled.Import(path)
		if err != nil {
			return err
		}
		for _, name := range pkg.Scope().Names() {
			if token.IsExported(name) {
				all.declare(pkg.Scope().Lookup(name))
			}
		}
	}
	for pkg, s := range all {
		dir := filepath.Join(out, strings.TrimPrefix(pkg.Path(), module))
		source, err := s.source()
		if err != nil {
			return fmt.Errorf("%s: %w", pkg.Path(), err)
		}
		if err := os.MkdirAll(dir, 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(dir, "api.go"), source, 0o644); err != nil {
			return err
		}
	}
	return nil
}

func inModule(path string) bool { return strings.HasPrefix(path+"/", module+"/") }
