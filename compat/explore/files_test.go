//go:build unix

package explore

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// newProject returns a directory with the subdirectory billing, in which it has run a script.
func newProject(t *testing.T, script string) string {
	top := filepath.Join(must(filepath.EvalSymlinks(t.TempDir())), "my shop")
	cmd := exec.Command("sh", "-ec", script)
	cmd.Dir = filepath.Join(top, "billing")
	check(os.MkdirAll(cmd.Dir, 0o777))
	output, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", output)
	return top
}

// requireUnchanged requires that everything in a directory has the same mode, time and content at the end of the test.
func requireUnchanged(t *testing.T, top string) {
	describe := func() (all []string) {
		check(filepath.Walk(top, func(path string, info fs.FileInfo, err error) error {
			check(err)
			target, _ := os.Readlink(path)
			content, _ := os.ReadFile(path)
			all = append(all, fmt.Sprintf("%s %v %v %s %q", path, info.Mode(), info.ModTime(), target, content))
			return nil
		}))
		return all
	}
	before := describe()
	t.Cleanup(func() { require.Equal(t, before, describe()) })
}

// Each command first requires the original state, so a change by an earlier run or by one beside it fails the search.
func TestASearch_LeavesTheUsersFilesAsTheyWere(t *testing.T) {
	t.Parallel()
	top := newProject(t, `
		mkdir node_modules ../volume
		(cd node_modules; seq 1100 | xargs touch)
		echo original | tee notes old absolute variable ../shop.db ../flag.db ../setup.db ../check.db ../volume/state ../volume/lock ../out.log
		ln -s ../volume data
		ln -s "$PWD/notes" link`)
	requireUnchanged(t, top)
	const overwrite = `set -e; overwrite() { for f; do grep -q original "$f"; echo changed >"$f"; done; }; `
	const setup = overwrite + `overwrite ../setup.db link; mv node_modules/7 seven; rm -r node_modules/*; mv old new`
	const program = overwrite + `overwrite "$1" "${2#--db=}" "$3" "$STATE" data/state; rm "$PWD/notes" data/lock; mv "$1" moved.db
		exec "$0" program -file ../out.log`
	s := newSearch(t, "--runs", "3", "--parallel", "2", "--replay", "when app gets Fetch #2: pause app for 100ms",
		"--setup", setup, "--out", "file:{dir}/../out.log", "--check", "test -s ../check.db && echo changed >../check.db",
		"--", "sh", "-c", program, self, "../shop.db", "--db=../flag.db", top+"/billing/absolute")
	s.Dir, s.Env = top+"/billing", append(s.Env, "STATE="+top+"/billing/variable")
	warnings := s.report(t, "passed").Warnings
	require.Len(t, warnings, 1)
	require.Contains(t, warnings[0], "no run had a result in the output of --check") // it prints no token
}

func TestASearch_LeavesTheRepositoryOfAWorktreeAsItWas(t *testing.T) {
	t.Parallel()
	top := newProject(t, `
		git init ../main
		git -C ../main -c user.name=a -c user.email=a@example.com -c commit.gpgsign=false -c maintenance.auto=false commit --allow-empty -m first
		git -C ../main worktree add ../billing
		touch staged
		git add staged`)
	requireUnchanged(t, top)
	s := newSearch(t, "--", "sh", "-ec", "git ls-files; git reset -q --hard; git branch new; git worktree repair; git gc -q; exit 3")
	s.Dir = top + "/billing"
	r := s.report(t, "error")
	require.Contains(t, r.Summary, "exit status 3")
	require.Equal(t, []string{"staged"}, r.Output)
}

func TestAProgramInThePath_RunsFromItsCopy(t *testing.T) {
	t.Parallel()
	top := newProject(t, `mkdir bin; printf '#!/bin/sh\nrm "$0" && exit 3' >bin/billing; chmod +x bin/billing`)
	requireUnchanged(t, top)
	s := newSearch(t, "--", "billing")
	s.Dir, s.Env = top+"/billing", append(s.Env, "PATH="+top+"/billing/bin:"+os.Getenv("PATH"))
	require.Contains(t, s.report(t, "error").Summary, "exit status 3")
}

func TestATemplate_ReplacesTheFileBesideIt(t *testing.T) {
	t.Parallel()
	top := newProject(t, `mkdir config; echo usual >config/app; echo '{instance} %{instance} {{instance}}' >config/app.tmpl`)
	requireUnchanged(t, top)
	s := newSearch(t, "--template", "config/app.tmpl", "--", "cat", "config/app", "app")
	s.Dir = top + "/billing"
	const filled = "1 %{instance} {{instance}}"
	require.Equal(t, []string{filled, filled}, s.report(t, "error").Output)
}

func TestAFileAboveTheRoot_GetsAHintThatWorks(t *testing.T) {
	t.Parallel()
	top := newProject(t, `echo found >../settings; echo 'cat ../settings' >start`)
	s := newSearch(t, "--", "sh", "start")
	s.Dir = top + "/billing"
	require.Regexp(t, "a mirror of .*/billing; .* --root", s.report(t, "error").Summary)
	s = newSearch(t, "--root", "..", "--", "sh", "start")
	s.Dir = top + "/billing"
	require.Equal(t, []string{"found"}, s.report(t, "error").Output)
}
