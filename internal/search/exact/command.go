package exact

import (
	"flag"
	"os"
	"regexp"
	"runtime/debug"
	"strings"
	"testing"
)

// HowToRepeat returns a line with the command that repeats the running test of that name. It returns "" if there is
// no such command.
func HowToRepeat(name string) string {
	tests.Lock()
	defer tests.Unlock()
	if test := tests.running[name]; test != nil && Enabled() {
		return test.howToRepeat()
	}
	return ""
}

// howToRepeat includes the version of Go and the flags that can change what the test does.
func (test *Test) howToRepeat() string {
	words, pkg := []string{test.seedSetting()}, "."
	if toolchain := os.Getenv("GOTOOLCHAIN"); strings.HasPrefix(toolchain, "go1") {
		words = append(words, "GOTOOLCHAIN="+toolchain)
	}
	words = append(words, "brokersim", "test")
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, s := range info.Settings {
			switch s.Key {
			case "-race":
				words = append(words, s.Key)
			case "-tags":
				words = append(words, s.Key, s.Value)
			}
		}
		if path, ok := strings.CutSuffix(info.Path, ".test"); ok && path != "command-line-arguments" {
			pkg = path
		}
	}
	if testing.Short() {
		words = append(words, "-short")
	}
	words = append(words, "-run", runPattern(test.t.Name()), pkg)
	flag.Visit(func(f *flag.Flag) {
		if !strings.HasPrefix(f.Name, "test.") {
			words = append(words, "-"+f.Name+"="+f.Value.String())
		}
	})
	for i, word := range words {
		words[i] = quoteForShell(word)
	}
	return "to repeat this run: " + strings.Join(words, " ")
}

// runPattern returns the value of the flag -run that selects only the test or subtest of that name.
func runPattern(name string) string {
	return "^" + strings.ReplaceAll(regexp.QuoteMeta(name), "/", "$/^") + "$"
}

var plainWord = regexp.MustCompile(`^[\w./,=:@+-]+$`)

func quoteForShell(word string) string {
	if plainWord.MatchString(word) {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}
