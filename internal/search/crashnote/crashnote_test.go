package crashnote

import (
	"os"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestMonitor_PrintsTheNewestNoteOnlyIfTheProcessDies(t *testing.T) {
	const variable = "CRASHNOTE_TEST_END"
	ends := map[string]func(*Monitor){
		"close": (*Monitor).Close,
		"exit":  func(*Monitor) { os.Exit(3) },
		"panic": func(*Monitor) { go panic("elsewhere"); select {} },
	}
	if end := ends[os.Getenv(variable)]; end != nil {
		m := Start()
		m.Set("the first note, which is longer\n")
		m.Set("the second note\n")
		end(m)
		return
	}
	for name := range ends {
		child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
		child.Env = append(os.Environ(), variable+"="+name)
		output, err := child.CombinedOutput()
		require.NotContains(t, string(output), "first", name)
		if name == "close" {
			require.NoError(t, err, "%s", output)
			require.NotContains(t, string(output), "note")
		} else {
			require.Error(t, err, name)
			require.Regexp(t, "the second note\n$", string(output), name)
		}
	}
}
