//go:build unix

package mirror

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

var usualLimits = limits{maxEntries, maxCopiedFiles, maxCopiedBytes}

func write(t testing.TB, path, content string) {
	require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
	require.NoError(t, os.WriteFile(path, []byte(content), 0o644))
}

// project makes the directory TOP/shop/billing the current one, and returns TOP. An entry is "path", "path = content" or
// "path -> target".
func project(t *testing.T, entries ...string) (top string) {
	top, err := filepath.EvalSymlinks(t.TempDir())
	require.NoError(t, err)
	require.NoError(t, os.MkdirAll(top+"/shop/billing", 0o755))
	t.Chdir(top + "/shop/billing")
	for _, entry := range entries {
		entry = strings.ReplaceAll(entry, "TOP", top)
		if path, target, isLink := strings.Cut(entry, " -> "); isLink {
			require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
			require.NoError(t, os.Symlink(target, path))
		} else if path, content, found := strings.Cut(entry, " = "); found {
			write(t, path, content)
		} else {
			write(t, path, "original")
		}
	}
	require.NoError(t, filepath.WalkDir(top, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.Type() == fs.ModeSymlink {
			return err
		}
		return os.Chtimes(path, time.Time{}, time.Unix(1e9, 0))
	}))
	return top
}

func open(t *testing.T, cfg Config, l limits) *Mirror {
	cfg.Scratch = t.TempDir()
	m, err := newMirror(t.Context(), cfg, l)
	require.NoError(t, err)
	t.Cleanup(m.Close)
	return m
}

func acquire(t testing.TB, m *Mirror) *Copy {
	c, err := m.Acquire(t.Context())
	require.NoError(t, err)
	return c
}

// sh runs a script in a copy, and returns its output.
func sh(t *testing.T, c *Copy, script string) string {
	t.Helper()
	cmd := exec.Command("/bin/sh", "-ec", c.Relocate(script))
	cmd.Dir = c.Dir()
	output, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", output)
	return string(output)
}

// describe returns the mode, time and content of everything in a directory.
func describe(t *testing.T, dir string) map[string]string {
	all := map[string]string{}
	require.NoError(t, filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		require.NoError(t, err)
		info, err := entry.Info()
		require.NoError(t, err)
		text, err := os.Readlink(path)
		if err != nil {
			content, _ := os.ReadFile(path)
			text = fmt.Sprint(info.Mode(), info.ModTime(), string(content))
		}
		all[strings.TrimPrefix(path, dir)] = text
		return nil
	}))
	return all
}

func TestCopy_ReadsAndWritesAPathWithoutItsOriginal(t *testing.T) {
	for path, entries := range map[string][]string{
		"state/deep/file":             {"state/deep/file"},
		"../shop.db":                  {"../shop.db"},
		"../../data/file":             {"../../data/file"},
		"'../my shop.db'":             {"../my shop.db"},
		`../my\ shop.db`:              {"../my shop.db"},
		"../data/*.csv":               {"../data/a.csv"},
		"$PWD/../shop.db":             {"../shop.db"},
		"state/../../shop.db":         {"state/file", "../shop.db"},
		"TOP/shop/billing/file":       {"file"},
		"TOP/shop/billing/../shop.db": {"../shop.db"},
		"relative":                    {"file", "relative -> file"},
		"absolute":                    {"file", "absolute -> TOP/shop/billing/file"},
		"outside":                     {"TOP/file", "outside -> ../../file"},
		"volume/file":                 {"TOP/data/file", "volume -> TOP/data"},
		"volume/back":                 {"file", "volume -> TOP/data", "TOP/data/back -> TOP/shop/billing/file"},
		"chain":                       {"TOP/b/file", "TOP/a -> TOP/b", "chain -> ../../a/file", "loop -> loop"},
		"up/file":                     {"../file", "up -> .."},
		"far":                         {"TOP/file", "far -> " + strings.Repeat("../", 30) + "TOP/file"},
		"node_modules/a/../b/index.js": {
			"TOP/node_modules/.pnpm/a/node_modules/a/index.js", "TOP/node_modules/.pnpm/b/node_modules/b/index.js",
			"TOP/node_modules/.pnpm/a/node_modules/b -> ../../b/node_modules/b",
			"node_modules/a -> ../../../node_modules/.pnpm/a/node_modules/a",
		},
	} {
		t.Run("", func(t *testing.T) {
			top := project(t, entries...)
			before := describe(t, top)
			script := `for f in ` + strings.ReplaceAll(path, "TOP", top) + `; do cat "$f"; echo changed >"$f"; rm "$f"; done`
			m := open(t, Config{Root: ".", Scripts: []string{script}}, usualLimits)
			first, second := acquire(t, m), acquire(t, m)
			require.Equal(t, "original", sh(t, first, script), path)
			require.Equal(t, "original", sh(t, second, script), path)
			require.Equal(t, before, describe(t, top), path)
			require.Empty(t, m.Linked())
		})
	}
}

func TestCopy_HasWhatAVariableOrAPathThroughTheTopNames(t *testing.T) {
	top := project(t, "../a.db", "../b.db")
	before := describe(t, top)
	t.Setenv("DB", top+"/shop/billing/../a.db")
	m := open(t, Config{Command: []string{strings.Repeat("../", 30) + top[1:] + "/shop/b.db"}}, usualLimits)
	sh(t, acquire(t, m), "rm "+os.Getenv("DB")+" "+m.Args()[0])
	require.Equal(t, before, describe(t, top))
}

func TestCopy_KeepsNewFiles(t *testing.T) {
	top := project(t, "dangling -> TOP/logs/new", "TOP/logs/old", "../out/old.log", "data/old.log")
	before := describe(t, top)
	c := acquire(t, open(t, Config{Results: []string{"../out/old.log", "{dir}/data/old.log"}}, usualLimits))
	require.Equal(t, "\n\n\n\n", sh(t, c, "for f in dangling ../../new ../out/old.log data/old.log; do echo >>$f; cat $f; done"))
	require.Equal(t, before, describe(t, top))
}

func TestAcquire_UndoesEachChangeOfThePreviousRun(t *testing.T) {
	top := project(t, "a/b/file", "a/other = 12345678", "link -> a/other", "untouched")
	elsewhere := t.TempDir()
	write(t, elsewhere+"/precious", "")
	want := describe(t, top)
	m := open(t, Config{}, usualLimits)
	write(t, "a/b/file", "an edit during the search")
	for _, script := range []string{
		"printf ORIGINAL >a/b/file", "rm a/b/file", "mv a/other a/b/file", "mv a c", "chmod 0 a/b/file a/b", "touch a/b/new ../new",
		"mkdir -p new/deep; touch new/deep/file; chmod 500 new/deep new", "rm link; ln -s a link", "rm a/other; mkdir a/other",
		"rm -r a/b; touch a/b", "rm -r a; ln -s " + elsewhere + " a",
	} {
		c := acquire(t, m)
		untouched := stampOf(c.Dir() + "/untouched")
		sh(t, c, script)
		c.Release()
		require.Same(t, c, acquire(t, m))
		require.Equal(t, want, describe(t, c.top+top), script)
		require.Equal(t, untouched.changed, stampOf(c.Dir()+"/untouched").changed, "it is not copied again")
		c.Release()
	}
	require.FileExists(t, elsewhere+"/precious")
	m.Close()
	require.Len(t, describe(t, m.tree.scratch), 1)
}

func TestAcquire_EndsWithItsContext(t *testing.T) {
	project(t, "file")
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := open(t, Config{}, usualLimits).Acquire(ctx)
	require.Equal(t, context.Canceled, err)
}

func TestRoot_IsTheProjectIfThatIsSmallEnough(t *testing.T) {
	for name, c := range map[string]struct {
		entries []string
		cfg     Config
		want    string
	}{
		"no project":        {[]string{"../settings"}, Config{}, "/shop/billing"},
		"Git":               {[]string{"../.git/HEAD", "../../.git/HEAD"}, Config{}, "/shop"},
		"hoisted packages":  {[]string{"../node_modules/a"}, Config{}, "/shop"},
		"a large project":   {[]string{"../.git/HEAD", "../a", "../b"}, Config{}, "/shop/billing"},
		"the home":          {[]string{"../../.git/HEAD"}, Config{}, "/shop/billing"},
		"a larger root":     {[]string{"../a", "../b", "../c"}, Config{Root: ".."}, "/shop"},
		"a smaller root":    {[]string{"../.git/HEAD"}, Config{Root: "."}, "/shop/billing"},
		"a script above":    {[]string{"../src/app.py"}, Config{Command: []string{"../src/app.py"}}, "/shop"},
		"a database above":  {[]string{"../shop.db"}, Config{Command: []string{"--db=../shop.db"}}, "/shop/billing"},
		"a setup above":     {nil, Config{Scripts: []string{"cd .. && make"}}, "/shop"},
		"dots in a command": {nil, Config{Scripts: []string{"go build ./...; echo {1..3} wait.."}}, "/shop/billing"},
	} {
		t.Run(name, func(t *testing.T) {
			top := project(t, c.entries...)
			t.Setenv("HOME", top)
			require.Equal(t, top+c.want, open(t, c.cfg, limits{maxEntries, 2, maxCopiedBytes}).Root())
		})
	}
}

func TestNew_RejectsAWrongRootOrTemplate(t *testing.T) {
	project(t, "sub/a", "sub/a.tmpl", "sub.tmpl")
	for want, cfg := range map[string]Config{
		`--root "sub" is not the current directory or one above it`: {Root: "sub"},
		`--root "../missing" is not`:                                {Root: "../missing"},
		"two templates would be copied to sub/a":                    {Templates: []string{"sub/a", "sub/a.tmpl"}},
		"sub is not a regular file":                                 {Templates: []string{"sub"}},
		"which is a directory":                                      {Templates: []string{"sub.tmpl"}},
	} {
		cfg.Scratch = t.TempDir()
		_, err := New(t.Context(), cfg)
		require.ErrorContains(t, err, want)
	}
}

func TestLimits_LinkOnlyFilesAndNoDatabase(t *testing.T) {
	large := strings.Repeat("x", 200)
	top := project(t, "small", "data/model.bin = "+large, "data/unnamed = "+sqliteHeader+large, "data/a/b/deep",
		"linked -> ../shop.db", "../shop.db = "+large, "../shop.db-wal = "+large)
	before := describe(t, top)
	m := open(t, Config{}, limits{maxEntries, 5, 100})
	require.Equal(t, []string{"data/model.bin", "data/a/b/deep"}, m.Linked())
	for range 2 {
		c := acquire(t, m)
		sh(t, c, "test -s data/model.bin; test ! -L data/a/b/deep; test -s ../shop.db-wal")
		sh(t, c, "echo | tee small data/unnamed linked ../shop.db-wal data/a/new; mv small data/model.bin; rm -r data/*")
		c.Release()
	}
	require.Equal(t, before, describe(t, top))
}

func TestLimits_LinkTheDirectoriesOfAHugeTree(t *testing.T) {
	top := project(t, "huge/file", "conf/app.tmpl", "conf/other", "out/file")
	before := describe(t, top)
	cfg := Config{Templates: []string{"conf/app.tmpl"}, Results: []string{"out/new"}}
	m := open(t, cfg, limits{strings.Count(top, "/") + 4, maxCopiedFiles, maxCopiedBytes})
	require.Equal(t, []string{"huge"}, m.Linked())
	c := acquire(t, m)
	require.NoError(t, c.WriteTemplates(strings.ToUpper))
	require.Equal(t, "originalORIGINALoriginal", sh(t, c, "cat huge/file conf/app conf/other; touch out/new"))
	require.Equal(t, before, describe(t, top))
}

func TestCopy_LeadsToolsToTheCopy(t *testing.T) {
	files := []string{
		".git = gitdir: TOP/main/.git/worktrees/billing\n",
		"../../main/.git/worktrees/billing/gitdir = TOP/shop/billing/.git\n",
		"../../main/.git/worktrees/other/gitdir = TOP/other/.git\n",
		"../../main/.git/config = worktree = TOP/shop/billing\n",
		".venv/bin/pip = #!TOP/shop/billing/.venv/bin/python\n",
		".venv/lib/site-packages/billing.pth = TOP/shop/billing/src\n",
		`node_modules/.bin/tsc = NODE_PATH="TOP/shop/billing/node_modules"`,
		".env = DB=sqlite:///TOP/shop/billing/shop.db",
	}
	top := project(t, append(files, "TOP/main/.git/HEAD", "TOP/main/.git/worktrees/billing/commondir = ../..\n", ".venv/pyvenv.cfg",
		".venv/bin/binary = \x00 TOP/shop/billing")...)
	c := acquire(t, open(t, Config{}, usualLimits))
	for _, file := range files {
		path, content, _ := strings.Cut(file, " = ")
		require.Equal(t, strings.ReplaceAll(content, "TOP", c.top+top), sh(t, c, "cat "+path))
	}
	require.NotContains(t, sh(t, c, "cat .venv/bin/binary"), c.top)
}

func TestCopy_LinksInstalledProgramsAndSpecialFiles(t *testing.T) {
	top := project(t, "TOP/usr/bin/python3", ".venv/bin/python -> TOP/usr/bin/python3", "log -> /dev/stdout")
	require.NoError(t, os.Chmod(top+"/usr/bin/python3", 0o755))
	require.NoError(t, syscall.Mkfifo("pipe", 0o600))
	c := acquire(t, open(t, Config{}, usualLimits))
	interpreter, err := filepath.EvalSymlinks(c.Dir() + "/.venv/bin/python")
	require.NoError(t, err)
	require.Equal(t, top+"/usr/bin/python3", interpreter)
	require.Equal(t, "line\n", sh(t, c, "test -p pipe; echo line >log"))
}

func TestCopy_OfAReadOnlyDirectoryIsWritable(t *testing.T) {
	project(t, "data/file")
	require.NoError(t, os.Chmod("data", 0o555))
	defer os.Chmod("data", 0o755)
	require.Contains(t, sh(t, acquire(t, open(t, Config{}, usualLimits)), "ls -ld data"), "drwxr-xr-x")
}

func TestCopy_KnowsTheCurrentDirectoryByItsLink(t *testing.T) {
	top := project(t, "file", "TOP/current -> shop/billing")
	t.Chdir(top + "/current")
	c := acquire(t, open(t, Config{}, usualLimits))
	require.Equal(t, "changed\n", sh(t, c, "echo changed >"+top+"/current/file; cat file"))
}

func TestCopy_LeavesOutTheCopies(t *testing.T) {
	top := project(t, "tmp/file")
	m, err := New(t.Context(), Config{Scratch: top + "/shop/billing/tmp", Copies: 1})
	require.NoError(t, err)
	defer m.Close()
	require.Empty(t, sh(t, acquire(t, m), "ls"))
}

func TestTemplates_AreFilledInBesideTheirOriginalsAndAtTheTop(t *testing.T) {
	top := project(t, "config/app.tmpl = a", "config/app -> TOP/real", "TOP/real", "second/app = b", "../up.template = c", "TOP/etc/far = d")
	before := describe(t, top)
	m := open(t, Config{
		Templates: []string{"config/app.tmpl", "second/app", "../up.template", top + "/etc/far"},
		Command:   []string{"config/app.tmpl", "--config=./config/app.tmpl", "-f={dir}/config/app.tmpl", "app.tmpl"},
	}, usualLimits)
	require.Equal(t, []string{"./config/app", "--config=./config/app", "-f={dir}/config/app", "app.tmpl"}, m.Args())
	require.True(t, m.IsTemplate("../up"))
	require.False(t, m.IsTemplate("../app"))
	for range 2 {
		c := acquire(t, m)
		require.NoError(t, c.WriteTemplates(strings.ToUpper))
		require.Equal(t, "AABCCDD", sh(t, c, "cat config/app app second/app ../up up far "+top+"/etc/far"))
		c.Release()
	}
	require.Equal(t, before, describe(t, top))
}

func TestRelocate_ChangesOnlyWholePaths(t *testing.T) {
	for _, want := range []string{
		"/COPY/app", "--db=/COPY/app/db", "/COPY/app/bin:/usr/bin:/COPY/app", `cd "/COPY/app"; cat </COPY/app/x`, "-I/COPY/app/lib",
		"file:///COPY/app/x", "sqlite:////COPY/app/x", "jdbc:h2:/COPY/app/x",
		"/apple", "/app.bak", "/srv/app", "./app", "/./app", "{shared}/app", "http://app/x", "http://host:80/app", "a-b/app",
	} {
		require.Equal(t, want, relocate(strings.ReplaceAll(want, "/COPY", ""), "/COPY", []string{"/app"}))
	}
}

func TestRelocate_KeepsThePathOfAURL(t *testing.T) {
	for _, want := range []string{
		"--context-path=/app", "-Dserver.servlet.context-path=/app", "SERVER_SERVLET_CONTEXT_PATH=/app", `{"contextPath": "/app"}`,
		"serve --url-prefix /app/v1 --dir /COPY/app", "PUBLIC_URL=/app", "--web.route-prefix=/app", "znode: /app/locks",
		"DATABASE_URL=/COPY/app/db", "--prefix=/COPY/app", "--path=/COPY/app", "context-path=\n/COPY/app", "base_url=file:///COPY/app",
	} {
		require.Equal(t, want, relocate(strings.ReplaceAll(want, "/COPY", ""), "/COPY", []string{"/app"}))
	}
	c := &Copy{top: "/COPY", mirror: &Mirror{prefixes: []string{"/app"}}}
	relocated := c.RelocateArgs(strings.Fields("/app/serve --context-path /app --dir /app"))
	require.Equal(t, strings.Fields("/COPY/app/serve --context-path /app --dir /COPY/app"), relocated)
}

func TestCopy_KnowsPathsThatBeginWithTheHome(t *testing.T) {
	top := project(t, "a", "b", "c", "d", "TOP/elsewhere")
	t.Setenv("HOME", top)
	before := describe(t, top)
	c := acquire(t, open(t, Config{}, usualLimits))
	sh(t, c, `rm ~/shop/billing/a $HOME/shop/billing/b "${HOME}/shop/billing/c" "$HOME"/shop/billing/d; cat ~/elsewhere`)
	require.Equal(t, before, describe(t, top))
}

// On tmpfs, such a write changes neither the modification time nor the time of the last change.
func TestAcquire_UndoesAWriteToMappedMemory(t *testing.T) {
	project(t, "index")
	scratch, err := os.MkdirTemp("/dev/shm", "mirror")
	if err != nil {
		scratch = t.TempDir()
	}
	defer os.RemoveAll(scratch)
	m, err := New(t.Context(), Config{Scratch: scratch})
	require.NoError(t, err)
	defer m.Close()
	for _, change := range []byte{1, 0, 1, 0} {
		c := acquire(t, m)
		f, err := os.OpenFile(c.Dir()+"/index", os.O_RDWR, 0)
		require.NoError(t, err)
		mapped, err := syscall.Mmap(int(f.Fd()), 0, len("original"), syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED)
		require.NoError(t, err)
		require.Equal(t, "original", string(mapped))
		mapped[0] += change
		require.NoError(t, syscall.Munmap(mapped))
		require.NoError(t, f.Close())
		c.Release()
	}
}

func TestRemoveInBackground_RemovesOnlyTheCopy(t *testing.T) {
	top := project(t, "data/file")
	before := describe(t, top)
	m := open(t, Config{}, usualLimits)
	c := acquire(t, m)
	sh(t, c, "ln -s /."+top+" original; chmod 500 data")
	c.removeInBackground()
	require.NoDirExists(t, c.top)
	m.removers.Wait()
	require.NoDirExists(t, m.tree.scratch+"-c1")
	require.Equal(t, before, describe(t, top))
}

func TestGitCeiling_HidesTheRepositoryAroundTheCopies(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("Git is not installed")
	}
	top := project(t, "../.git/HEAD = ref: refs/heads/main", "../.git/objects/x", "../.git/refs/x", "../tmp/x")
	m, err := New(t.Context(), Config{Root: ".", Scratch: top + "/shop/tmp"})
	require.NoError(t, err)
	defer m.Close()
	c := acquire(t, m)
	for variable, found := range map[string]bool{"UNRELATED=": true, c.GitCeiling(): false} {
		git := exec.Command("git", "rev-parse", "--git-dir")
		git.Dir = c.Dir()
		git.Env = []string{variable}
		require.Equal(t, found, git.Run() == nil, variable)
	}
}
