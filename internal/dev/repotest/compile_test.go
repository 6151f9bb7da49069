package repotest

import (
	"encoding/json"
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// maxInstantiated bounds the generic functions that are compiled for a package which uses the whole API. Those that
// remain belong to the standard library and to franz-go.
const maxInstantiated = 400

// Go compiles the methods of a generic type in each package that can reach the type, so users would wait for the
// engine's generic types after each edit. CONTRIBUTING.md says how to keep them out of reach.
func TestUsersPackage_CompilesNoGenericTypeOfTheEngine(t *testing.T) {
	byType, total := instantiated(t, callEverything(t, usersPackages(t)))
	t.Logf("%d functions: %v", total, byType)
	require.Empty(t, engineTypes(byType), "the API leads to these generic types; see \"Keep users' builds quick\" in CONTRIBUTING.md")
	require.LessOrEqual(t, total, maxInstantiated, "too many generic functions are compiled for a user's package: %v", byType)
}

func TestUsersPackage_ReachableEngineIsNoticed(t *testing.T) {
	byType, _ := instantiated(t, "package user\nimport \""+module+"/broker\"\ntype Cluster struct{ hidden *broker.Broker }")
	require.Contains(t, engineTypes(byType), module+"/broker/shards.Shard")
}

// usersPackages returns the import paths of the packages that are meant for users.
func usersPackages(t *testing.T) (users []string) {
	for line := range strings.Lines(document(t, ".ci/promised/users.txt")) {
		if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			users = append(users, path.Join(module, line))
		}
	}
	return users
}

// engineTypes returns the generic types of this module and of the B-tree library.
func engineTypes(byType map[string]int) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(byType)), func(name string) bool {
		return !strings.HasPrefix(name, module) && !strings.Contains(name, "/btree.")
	})
}

// callEverything returns a package that uses each exported name of the packages, and calls each function and method.
// The calls matter because the body of an inlined function can lead to more types than its signature.
func callEverything(t *testing.T, paths []string) string {
	exportData := exportFiles(t, append([]string{"-deps"}, paths...)...)
	compiled := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) { return os.Open(exportData[path]) })
	var imports, body strings.Builder
	aliases := map[*types.Package]string{}
	alias := func(p *types.Package) string {
		if aliases[p] == "" {
			aliases[p] = fmt.Sprint("p", len(aliases))
			fmt.Fprintf(&imports, "import %s %q\n", aliases[p], p.Path())
		}
		return aliases[p]
	}
	calls := 0
	call := func(callee string, f *types.Signature) {
		var arguments []string
		for p := range f.Params().Variables() {
			arguments = append(arguments, "value.("+types.TypeString(p.Type(), alias)+")")
		}
		if f.Variadic() {
			arguments[len(arguments)-1] += "..."
		}
		calls++
		fmt.Fprintf(&body, "func Call%d(value any) { %s(%s) }\n", calls, callee, strings.Join(arguments, ", "))
	}
	for _, path := range paths {
		pkg, err := compiled.Import(path)
		require.NoError(t, err)
		for _, name := range slices.DeleteFunc(pkg.Scope().Names(), func(name string) bool { return !token.IsExported(name) }) {
			qualified := alias(pkg) + "." + name
			switch obj := pkg.Scope().Lookup(name).(type) {
			case *types.Func:
				call(qualified, obj.Signature())
			case *types.TypeName:
				fmt.Fprintf(&body, "var _ %s\n", qualified)
				for m := range types.NewMethodSet(types.NewPointer(obj.Type())).Methods() {
					if m.Obj().Exported() {
						call("value.(*"+qualified+")."+m.Obj().Name(), m.Type().(*types.Signature))
					}
				}
			default:
				fmt.Fprintf(&body, "var _ = %s\n", qualified)
			}
		}
	}
	require.Greater(t, calls, 300, "the API has more functions than that")
	return "package user\n" + imports.String() + body.String()
}

// genericFunction matches a line of nm such as "5c1 T sync/atomic.(*Pointer[go.shape.int]).Load".
var genericFunction = regexp.MustCompile(` T ([\w./-]+)\.(?:\(\*)?(\w+)\[`)

// instantiated compiles a package, and counts its instances of generic functions. It counts the methods of a type
// under the name of that type, as in "sync/atomic.Pointer".
func instantiated(t *testing.T, source string) (byType map[string]int, total int) {
	const virtual = "internal/dev/repotest/user" // only the overlay has this directory
	file, overlay := filepath.Join(t.TempDir(), "user.go"), filepath.Join(t.TempDir(), "overlay.json")
	replacements, err := json.Marshal(map[string]any{"Replace": map[string]string{virtual + "/user.go": file}})
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(file, []byte(source), 0o644))
	require.NoError(t, os.WriteFile(overlay, replacements, 0o644))

	byType = map[string]int{}
	archive := exportFiles(t, "-overlay", overlay, "./"+virtual)[module+"/"+virtual]
	for line := range strings.Lines(goCommand(t, "tool", "nm", archive)) {
		if m := genericFunction.FindStringSubmatch(line); m != nil && m[1] != module+"/"+virtual {
			byType[m[1]+"."+m[2]]++
			total++
		}
	}
	return byType, total
}

// exportFiles compiles packages, and returns their files by import path. It uses the flags that this test was built
// with, so that it finds most of them in the build cache.
func exportFiles(t *testing.T, arguments ...string) map[string]string {
	list := []string{"list", "-export", "-f", "{{.ImportPath}}={{.Export}}"}
	info, _ := debug.ReadBuildInfo()
	for _, setting := range info.Settings {
		if setting.Key == "-race" || setting.Key == "-tags" {
			list = append(list, setting.Key+"="+setting.Value)
		}
	}
	files := map[string]string{}
	for line := range strings.Lines(goCommand(t, append(list, arguments...)...)) {
		path, file, _ := strings.Cut(strings.TrimSpace(line), "=")
		files[path] = file
	}
	return files
}

func goCommand(t *testing.T, arguments ...string) string {
	var stderr strings.Builder
	command := exec.Command("go", arguments...)
	command.Stderr = &stderr
	output, err := command.Output()
	require.NoError(t, err, "go %s:\n%s", strings.Join(arguments, " "), &stderr)
	return string(output)
}
