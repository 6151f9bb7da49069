package mirror

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// separators end a path in a shell command, a list of paths or a URL.
const separators = " \t\r\n\"'`;:,&|<>()=?"

// parentPaths returns the paths in an argument or a shell command that begin with "..". A path may contain spaces, so
// the result has each possible start and end. A wildcard, a placeholder or a variable stands for its directory.
func parentPaths(text string) (paths []string) {
	const maxLength = 1024
	unquote := strings.NewReplacer(`"`, "", `'`, "")
	for i := range len(text) {
		if !strings.HasPrefix(text[i:], "..") || strings.HasSuffix(text[:i], ".") {
			continue
		}
		rest := strings.ReplaceAll(text[i:min(len(text), i+maxLength)], `\`, "") + " "
		if rest[2] != '/' {
			if isSeparator(rest[2]) && (i == 0 || text[i-1] == '/' || isSeparator(text[i-1])) {
				paths = append(paths, "..")
			}
			continue
		}
		for end := range len(rest) {
			if isSeparator(rest[end]) {
				paths = append(paths, rest[:end], unquote.Replace(rest[:end]))
			}
			if strings.IndexByte("*?[{$", rest[end]) >= 0 {
				word, _, _ := strings.Cut(rest[:end], " ")
				if word == rest[:end] || strings.Contains(rest[len(word):end], "/") {
					paths = append(paths, rest[:strings.LastIndexByte(rest[:end], '/')])
				}
			}
		}
	}
	return slices.Compact(paths)
}

// stopAtTop removes from the arguments each "../" that would lead above "/" from dir, and so out of a copy.
func stopAtTop(args []string, dir string) {
	toTop := strings.Repeat("../", strings.Count(dir, "/"))
	if dir == "/" {
		toTop = ""
	}
	tooMany := regexp.MustCompile(`(^|=)` + regexp.QuoteMeta(toTop) + `(\.\./)+`)
	for i, arg := range args {
		args[i] = tooMany.ReplaceAllString(arg, "${1}./"+toTop)
	}
}

func isSeparator(c byte) bool { return strings.IndexByte(separators, c) >= 0 }

// beforePath matches the text before an absolute path: nothing, punctuation, a short option, or a URL without a host.
var beforePath = regexp.MustCompile("(^|[\\s\"'`;:,&|<>(=@![{]|(^|\\s)-[A-Za-z]|:-|:///?)$")

// beforeURLPath matches the name of a flag, a variable or a key whose value looks like the path of a file, but is none.
// In a container, /app may be both the project's directory and the context path of its web server.
var beforeURLPath = regexp.MustCompile(`(?i)(^|[^a-z])((context|servlet|url|uri|http)[-_.]?path|` +
	`(url|uri|route|api)[-_.]?prefix|(base|public)[-_.]?(url|href)|context[-_.]?root|web[-_.]base[-_.]?path|znode)` +
	`["']?[ =:]+["']?$`)

// relocate puts top before each absolute path in the text that begins with one of the prefixes. In a prefix that begins
// with "~", it also expands that character.
func relocate(text, top string, prefixes []string) string {
	const lookBehind = 32
	var result strings.Builder
	for i := range len(text) {
		beginsHere := func(prefix string) bool {
			rest, found := strings.CutPrefix(text[i:], prefix)
			return found && (rest == "" || isSeparator(rest[0]) || strings.IndexByte("/]}", rest[0]) >= 0)
		}
		before := text[max(0, i-lookBehind):i]
		isPath := strings.IndexByte("/~$", text[i]) >= 0 && slices.ContainsFunc(prefixes, beginsHere) &&
			!strings.HasPrefix(text[i:], top) && beforePath.MatchString(before) && !beforeURLPath.MatchString(before)
		if isPath {
			result.WriteString(top)
		}
		if isPath && text[i] == '~' {
			result.WriteString(expandedTilde())
		} else {
			result.WriteByte(text[i])
		}
	}
	return result.String()
}

// expandedTilde returns the home directory in a form that a shell does not split.
func expandedTilde() string {
	home := os.Getenv("HOME")
	if strings.ContainsAny(home, separators) {
		return `"$HOME"`
	}
	return home
}

// homeSpellings returns the other ways to write those of the paths that are below the home directory.
func homeSpellings(paths []string) (spellings []string) {
	home := filepath.Clean(os.Getenv("HOME"))
	if relocate(home, "copy", paths) != home { // the variable itself leads into the copy
		return nil
	}
	for _, path := range paths {
		if rest, found := strings.CutPrefix(path, home+"/"); found {
			spellings = append(spellings, "~/"+rest, "$HOME/"+rest, "${HOME}/"+rest, `$HOME"/`+rest, `${HOME}"/`+rest)
		}
	}
	return spellings
}

// holdsPaths reports whether a file is one in which Git, pip or pnpm stores absolute paths. Unchanged, they would lead
// these tools from the copy back to the originals.
func holdsPaths(n *node) bool {
	const maxBytes = 1 << 20
	if n.size > maxBytes {
		return false
	}
	name := n.name()
	switch n.parent.name() {
	case "bin":
		return n.parent.parent.children["pyvenv.cfg"] != nil || n.parent.parent.children["conda-meta"] != nil
	case ".bin":
		return true
	case "site-packages":
		return filepath.Ext(name) == ".pth" || filepath.Ext(name) == ".egg-link" || strings.HasPrefix(name, "__editable__")
	}
	isGitConfig := n.parent.children["HEAD"] != nil && (name == "config" || name == "config.worktree")
	return isGitConfig || gitPointer(n) || namesWorktree(n) || name == ".env"
}

func namesWorktree(n *node) bool {
	return n.name() == "gitdir" && n.parent.parent.name() == "worktrees"
}

// relocateFile returns the content that a file with paths has in the copy.
func (c *Copy) relocateFile(n *node, content []byte) []byte {
	switch {
	case bytes.IndexByte(content, 0) >= 0: // a longer path would break a binary
		return content
	case namesWorktree(n) && filepath.IsAbs(string(content)): // also one that is not mirrored, which Git might repair
		return append([]byte(c.top), content...)
	}
	return []byte(c.Relocate(string(content)))
}
