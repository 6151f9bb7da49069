package overlay

import (
	"regexp"
	"slices"
	"strings"
)

// testArgs are the arguments of go test.
type testArgs []string

// splitDir separates the flag -C, which the go command accepts only as its first flag, from the other arguments.
func (a testArgs) splitDir() (flag []string, dir string, rest testArgs) {
	if at, value, end := a.next("C", 0); at == 0 {
		return a[:end], value, a[end:]
	}
	return nil, "", a
}

// next finds the first flag with this name in a[from:]. The flag occupies a[at:end]; at is -1 if there is none.
// What follows -args or -- belongs to the test binary.
func (a testArgs) next(name string, from int) (at int, value string, end int) {
	for i := from; i < len(a) && !slices.Contains([]string{"-args", "--args", "--"}, a[i]); i++ {
		switch flag, value, hasValue := strings.Cut(a[i], "="); {
		case flag != "-"+name && flag != "--"+name:
		case hasValue:
			return i, value, i + 1
		case i+1 < len(a):
			return i, a[i+1], i + 2
		}
	}
	return -1, "", 0
}

// cut removes a flag from the arguments and returns the value that the go command would use: that of its last
// occurrence in the arguments, or else in GOFLAGS.
func (a testArgs) cut(name, goflags string) (value string, rest testArgs) {
	if goflags != "" {
		value, _ = splitGoFlags(goflags).cut(name, "")
	}
	rest = slices.Clone(a)
	for at, v, end := rest.next(name, 0); at >= 0; at, v, end = rest.next(name, at) {
		value, rest = v, slices.Delete(rest, at, end)
	}
	return value, rest
}

// goFlag matches one flag in GOFLAGS, where a flag that contains spaces is enclosed in quotes.
var goFlag = regexp.MustCompile(`'([^']*)'|"([^"]*)"|(\S+)`)

func splitGoFlags(goflags string) (flags testArgs) {
	for _, m := range goFlag.FindAllStringSubmatch(goflags, -1) {
		flags = append(flags, m[1]+m[2]+m[3])
	}
	return flags
}

// quoteGoFlag formats a flag for GOFLAGS.
func quoteGoFlag(flag string) string {
	switch {
	case !strings.ContainsAny(flag, " \t"):
		return flag
	case strings.Contains(flag, "'"):
		return `"` + flag + `"`
	}
	return "'" + flag + "'"
}

// addTag adds a build tag to the value of -tags, in which commas or spaces separate the tags.
func addTag(tags, tag string) string {
	all := strings.Fields(strings.ReplaceAll(tags, ",", " "))
	if !slices.Contains(all, tag) {
		all = append(all, tag)
	}
	return strings.Join(all, ",")
}
