package peers

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// editedText is the text that each edit changes. Both tests have it.
const editedText = "one pizza"

const readmeImports = `package user

import (
	"testing"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/franz"
	"github.com/twmb/franz-go/pkg/kgo"
)
`

// kfakeTest is the README's test for kfake, which cannot kill a broker, and moves the partition instead.
const kfakeTest = `package user

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestOrdersOutliveTheirLeader(t *testing.T) {
	c := kfake.MustCluster(kfake.NumBrokers(3), kfake.SeedTopics(1, "orders"))
	defer c.Close()
	shop, err := kgo.NewClient(kgo.SeedBrokers(c.ListenAddrs()...), kgo.DefaultProduceTopic("orders"))
	if err != nil {
		t.Fatal(err)
	}
	defer shop.Close()

	if err := c.MoveTopicPartition("orders", 0, (c.LeaderFor("orders", 0)+1)%3); err != nil {
		t.Fatal(err)
	}
	if err := shop.ProduceSync(t.Context(), kgo.StringRecord("one pizza")).FirstErr(); err != nil {
		t.Fatal(err)
	}
}
`

var readmeTest = regexp.MustCompile(`(?ms)^func TestOrdersOutliveTheirLeader\(.*?^}`)

// BenchmarkEdit measures what a user waits for after changing one line of a test: the CPU time of `go test -vet=off`,
// with the compiler, the linker and the test. The test is the README's, in a module outside the checkout. Everything
// that it imports is already in the build cache.
func BenchmarkEdit(b *testing.B) {
	readme, err := os.ReadFile("../../README.md")
	require.NoError(b, err)
	for _, c := range []struct{ system, test string }{
		{"brokersim", readmeImports + string(readmeTest.Find(readme))}, {"kfake", kfakeTest},
	} {
		b.Run("system="+c.system, func(b *testing.B) {
			require.Contains(b, c.test, editedText)
			dir := usersModule(b)
			editAndTest(b, dir, c.test) // fills the build cache
			const edits = 3
			var cpu time.Duration
			for b.Loop() {
				for range edits {
					cpu += editAndTest(b, dir, c.test)
				}
			}
			b.ReportMetric(cpu.Seconds()*1000/float64(edits*b.N), "cpu-ms/edit")
		})
	}
}

// usersModule returns the directory of a new module that requires what this module requires.
func usersModule(b *testing.B) (dir string) {
	dir = b.TempDir()
	for _, name := range []string{"go.mod", "go.sum"} {
		text, err := os.ReadFile(name)
		require.NoError(b, err)
		require.NoError(b, os.WriteFile(filepath.Join(dir, name), text, 0o644))
	}
	checkout, err := filepath.Abs("../..")
	require.NoError(b, err)
	goIn(b, dir, "mod", "edit", "-module", "example.com/user", "-replace", "github.com/brokersim/brokersim="+checkout)
	return dir
}

// editAndTest writes a version of the test that the build cache has never seen, and runs it.
func editAndTest(b *testing.B, dir, test string) (cpu time.Duration) {
	edited := strings.Replace(test, editedText, fmt.Sprint(editedText, time.Now().UnixNano()), 1)
	require.NoError(b, os.WriteFile(filepath.Join(dir, "orders_test.go"), []byte(edited), 0o644))
	output, cpu := goIn(b, dir, "test", "-vet=off", ".")
	require.Regexp(b, `^ok\s+example.com/user\s+[0-9.]+s\n$`, output, "the test must have run")
	return cpu
}

// goIn runs the go command, and returns the CPU time of it and its children.
func goIn(b *testing.B, dir string, arguments ...string) (output string, cpu time.Duration) {
	var stdout, stderr strings.Builder
	command := exec.Command("go", arguments...)
	command.Dir, command.Stdout, command.Stderr = dir, &stdout, &stderr
	require.NoError(b, command.Run(), "%s%s", &stdout, &stderr)
	return stdout.String(), command.ProcessState.UserTime() + command.ProcessState.SystemTime()
}
