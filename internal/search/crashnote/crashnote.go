// Package crashnote prints a note if the process dies.
//
// Nothing inside a Go process can react to a panic in another goroutine, to a fatal error of the runtime or to os.Exit. So
// a [Monitor] starts the program's own executable once more, as a child process that holds the newest note. The child
// prints the note when its parent's end of their pipe closes.
//
// The child runs in this package's init function, and exits there. The package imports little more than os, so Go
// initializes it before the packages that could have side effects.
package crashnote

import (
	"io"
	"os"
)

// childVariable is set in the environment of the child.
const childVariable = "BROKERSIM_CRASH_NOTE_CHILD"

func init() {
	if os.Getenv(childVariable) != "" {
		_, _ = os.Stderr.Write(lastNote(os.Stdin))
		os.Exit(0)
	}
}

// lastNote reads notes that end with a zero byte, and returns the last whole one.
func lastNote(r io.Reader) (last []byte) {
	var next []byte
	for buffer := make([]byte, 4096); ; {
		n, err := r.Read(buffer)
		for _, b := range buffer[:n] {
			if b == 0 {
				last, next = next, last[:0]
			} else {
				next = append(next, b)
			}
		}
		if err != nil {
			return last
		}
	}
}

// A Monitor prints its note to the standard error of this process, if the process ends before Close. The methods of a
// nil Monitor do nothing.
type Monitor struct {
	child *os.Process
	notes *os.File
}

// Start returns a monitor without a note, or nil on a system that cannot start a process.
func Start() *Monitor {
	executable, err := os.Executable()
	if err != nil {
		return nil
	}
	read, write, err := os.Pipe()
	if err != nil {
		return nil
	}
	defer read.Close()
	child, err := os.StartProcess(executable, []string{executable}, &os.ProcAttr{
		Env: append([]string{childVariable + "=1"}, os.Environ()...), Files: []*os.File{read, os.Stderr, os.Stderr},
	})
	if err != nil {
		write.Close()
		return nil
	}
	return &Monitor{child, write}
}

// Set replaces the note, which must not contain a zero byte.
func (m *Monitor) Set(note string) {
	if m != nil {
		_, _ = m.notes.WriteString(note + "\x00") // if the child has died, there is just no note
	}
}

// Close ends the monitor without a note, and waits for its child.
func (m *Monitor) Close() {
	if m != nil {
		_ = m.child.Kill() // at once, because a child that is built with the race detector takes a second to exit
		_, _ = m.child.Wait()
		m.notes.Close()
	}
}
