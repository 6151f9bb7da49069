package shell

import (
	"regexp"
	"strconv"
	"strings"

	"github.com/brokersim/brokersim/internal/base/nearest"
)

// A Request is a command as a user or a program has given it.
type Request struct {
	Line    string   // is split into words as a line of the shell is
	Args    []string // further words, which are not split or unquoted
	Timeout string   // of "wait", such as "200ms"; it is kept apart so that it cannot replace a missing argument
}

var plainWord = regexp.MustCompile(`^[\w,.:%*/@+=-]+$`)

// NeedsQuotes reports whether a word would have to be quoted in a line.
func NeedsQuotes(word string) bool { return !plainWord.MatchString(word) }

// String returns the command for results and messages, without passwords.
func (r Request) String() string {
	words := []string{r.Line}
	for _, arg := range r.Args {
		if NeedsQuotes(arg) {
			arg = strconv.Quote(arg)
		}
		words = append(words, arg)
	}
	return hidePasswords(strings.TrimSpace(strings.Join(append(words, r.Timeout), " ")))
}

// Hidden replaces a password in output.
const Hidden = "[hidden]"

// secretConfig matches the end of the name of each config that holds a password or a key.
var secretConfig = regexp.MustCompile(`(?i)(passw|passphrase|secret|jaas|keystore\.key|\.certificate)[\w.-]*`)

// IsSecretConfig reports whether a config's value must not be printed.
func IsSecretConfig(name string) bool { return secretConfig.MatchString(name) }

// hidePasswords cuts a line off where a password may begin. It also accepts a mistyped command and unclosed quotes,
// because messages quote just such lines.
func hidePasswords(line string) string {
	words := strings.Fields(line)
	if len(words) < 2 {
		return line
	}
	name, _ := nearest.To(strings.Trim(words[0], `"'`), []string{"setpassword", "config"})
	switch {
	case name == "config":
		if at := secretConfig.FindStringIndex(line); at != nil && at[1] < len(line) {
			return line[:at[1]+1] + Hidden
		}
	case name == "setpassword" && len(words) > 2 && plainWord.MatchString(words[1]):
		return words[0] + " " + words[1] + " " + Hidden
	case name == "setpassword" || secretConfig.MatchString(words[0]) || strings.EqualFold(words[0], "set"):
		return words[0] + " " + Hidden
	}
	return line
}
