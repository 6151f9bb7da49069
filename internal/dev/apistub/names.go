package main

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/brokersim/brokersim/internal/base/textlines"
)

// The files in the directory of the releases.
const (
	usersFile   = "users.txt"     // the packages that are meant for users
	reasonsFile = "new-names.txt" // the new names of other packages that are allowed
)

// A name is an exported name of a package, as in "broker Config.Rack".
type name struct{ pkg, id string }

func (n name) String() string { return n.pkg + " " + n.id }

// checkNewNames compares the stubs in now with those of the releases in promised. It returns an error for each new name
// of a package that is not for users, unless reasonsFile allows it, and for each line of that file which is not needed.
func checkNewNames(now, promised fs.FS) error {
	added, err := exportedNames(now, ".")
	if err != nil {
		return err
	}
	releases, err := fs.ReadDir(promised, ".")
	if err != nil {
		return err
	}
	for _, release := range slices.DeleteFunc(releases, func(e fs.DirEntry) bool { return !e.IsDir() }) {
		released, err := exportedNames(promised, release.Name())
		if err != nil {
			return err
		}
		maps.DeleteFunc(added, func(n name, _ bool) bool { return released[n] })
	}
	users, err := readList(promised, usersFile)
	if err != nil {
		return err
	}
	maps.DeleteFunc(added, func(n name, _ bool) bool { return slices.Contains(users, n.pkg) })

	allowed, err := readList(promised, reasonsFile)
	if err != nil {
		return err
	}
	var problems []error
	for _, line := range allowed {
		text, reason, _ := strings.Cut(line, ":")
		pkg, id, _ := strings.Cut(text, " ")
		if !added[name{pkg, id}] {
			problems = append(problems, fmt.Errorf("%s lists %q, which is not a new name: remove the line", reasonsFile, text))
		} else if strings.TrimSpace(reason) == "" {
			problems = append(problems, fmt.Errorf("%s gives no reason for %q: add one after a colon", reasonsFile, text))
		}
		delete(added, name{pkg, id})
	}
	for _, n := range slices.SortedFunc(maps.Keys(added), func(a, b name) int { return strings.Compare(a.String(), b.String()) }) {
		problems = append(problems, fmt.Errorf("%q is new, and its package is not for users: unexport it, move it below internal, or list it in %s", n, reasonsFile))
	}
	return errors.Join(problems...)
}

// readList returns the lines of a file, without comments and empty lines.
func readList(files fs.FS, file string) (lines []string, _ error) {
	text, err := fs.ReadFile(files, file)
	for _, line := range textlines.Split(string(text)) {
		if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			lines = append(lines, line)
		}
	}
	return lines, err
}

// exportedNames returns the names in the stubs below root, except those of internal packages.
func exportedNames(files fs.FS, root string) (map[name]bool, error) {
	stubs, err := fs.Sub(files, root)
	if err != nil {
		return nil, err
	}
	names := map[name]bool{}
	return names, fs.WalkDir(stubs, ".", func(file string, e fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case e.Name() == "internal":
			return fs.SkipDir
		case path.Ext(file) != ".go":
			return nil
		}
		source, err := fs.ReadFile(stubs, file)
		if err != nil {
			return err
		}
		parsed, err := parser.ParseFile(token.NewFileSet(), file, source, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		visitNames(parsed, func(owner string, id *ast.Ident) {
			if id.IsExported() {
				names[name{path.Dir(file), owner + id.Name}] = true
			}
		})
		return nil
	})
}

// visitNames visits the declarations of a file, and the fields and methods of its types. For the latter, owner is the
// name of the type and a dot.
func visitNames(file *ast.File, visit func(owner string, id *ast.Ident)) {
	owner := ""
	ast.Inspect(file, func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.FuncDecl:
			if node.Recv == nil {
				visit("", node.Name)
			} else {
				visit(typeName(node.Recv.List[0].Type).Name+".", node.Name)
			}
			return false
		case *ast.ValueSpec:
			for _, id := range node.Names {
				visit("", id)
			}
			return false
		case *ast.TypeSpec:
			visit("", node.Name)
			owner, node.TypeParams = node.Name.Name+".", nil
		case *ast.FuncType: // its parameters are fields too
			return false
		case *ast.Field:
			for _, id := range node.Names {
				visit(owner, id)
			}
			if len(node.Names) == 0 {
				visit(owner, typeName(node.Type))
			}
		}
		return true
	})
}

// typeName returns T for a receiver or an embedded field such as *pkg.T[K].
func typeName(t ast.Expr) *ast.Ident {
	switch t := t.(type) {
	case *ast.Ident:
		return t
	case *ast.SelectorExpr:
		return t.Sel
	case *ast.StarExpr:
		return typeName(t.X)
	case *ast.IndexExpr:
		return typeName(t.X)
	case *ast.IndexListExpr:
		return typeName(t.X)
	}
	return ast.NewIdent("_") // a union in a constraint
}
