package main

import (
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
)

func TestCheckNewNames(t *testing.T) {
	const released = "type Log[T any] struct{ Dir string }\nfunc (*Log[T]) Append() {}\ntype Sink interface{ Emit() }\n"
	stub := func(declarations string) *fstest.MapFile {
		return &fstest.MapFile{Data: []byte("package p\n" + declarations)}
	}
	for _, c := range []struct{ name, pkg, now, allowed, want string }{
		{"nothing new", "broker", released, "", ""},
		{"a name of an earlier release", "broker", released + "const Old = 1", "", ""},
		{"unexported names and parameters", "broker", released + "type hook[T any] func(Name T)", "", ""},
		{"a function", "broker", released + "func Open() {}", "", `"broker Open" is new`},
		{"a variable", "broker", released + "var ErrFull error", "", `"broker ErrFull" is new`},
		{"a method", "broker", released + "func (*Log[T]) Sync() {}", "", `"broker Log.Sync" is new`},
		{"a field", "broker", strings.Replace(released, "Dir", "Dir, Rack", 1), "", `"broker Log.Rack" is new`},
		{"an embedded type", "broker", strings.Replace(released, "Dir", "*sync.Mutex; Dir", 1), "", `"broker Log.Mutex" is new`},
		{"a method of an interface", "broker", strings.Replace(released, "Emit()", "Emit(); Flush()", 1), "", `"broker Sink.Flush" is new`},
		{"a new package", "broker/tiered", "func Open() {}", "", `"broker/tiered Open" is new`},
		{"a new package below one for users", "event/more", "func Open() {}", "", `"event/more Open" is new`},
		{"an internal package", "broker/internal/tiered", "func Open() {}", "", ""},
		{"a package for users", "event", "func Open() {}", "", ""},
		{"the root", ".", "func Open() {}", "", ""},
		{"allowed", "broker", released + "func Open() {}", "# A comment.\r\nbroker Open: The root calls it.\r\n", ""},
		{"no reason", "broker", released + "func Open() {}", "broker Open:", `no reason for "broker Open"`},
		{"a line that is not needed", "broker", released, "broker Log.Dir: It is old.", `"broker Log.Dir", which is not a new name`},
	} {
		t.Run(c.name, func(t *testing.T) {
			err := checkNewNames(fstest.MapFS{strings.TrimPrefix(c.pkg+"/api.go", "./"): stub(c.now)}, fstest.MapFS{
				"first/broker/api.go": stub("const Old = 1"), "second/broker/api.go": stub(released),
				usersFile: {Data: []byte(".\nevent\n")}, reasonsFile: {Data: []byte(c.allowed)},
			})
			if c.want == "" {
				require.NoError(t, err)
			} else {
				require.ErrorContains(t, err, c.want)
				require.NotContains(t, err.Error(), "\n", "one problem")
			}
		})
	}
}
