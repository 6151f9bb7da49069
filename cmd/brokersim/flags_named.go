package main

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
)

// flagOf names the flag behind each option of the library that "up" uses.
var flagOf = map[string]string{
	"Advertise": "--advertise", "BrokerConfig": "--config", "Brokers": "--brokers", "Coordinators": "--coordinators",
	"DataDir": "--data-dir", "Feature": "--feature", "KafkaTimings": "--kafka-timings", "Listen": "--listen",
	"Listener": "--listener", "Ports": "--port", "Racks": "--racks", "Strict": "--strict", "Timescale": "--timescale", "Topic": "--topic",
	"ZooKeeper": "--zookeeper",
}

const quoted = `"(?:[^"\\]|\\.)*"`

var (
	// mention matches the user's text, which stays, or a word with its arguments, which may be an option.
	mention  = regexp.MustCompile(quoted + `|([\w/.'-]+)(?:\(((?:` + quoted + `|[^")])*)\))?`)
	argument = regexp.MustCompile(quoted + `|[^", \[\]]+`)
	// inGo matches what follows the flag in a message that names both a flag and its option.
	inGo = regexp.MustCompile(` \([A-Z][A-Za-z, ]* in Go\)`)
)

// inFlags rewords a message of the library, so that it names flags where it named options.
func inFlags(message string) string {
	message = strings.ReplaceAll(message, "or nil for", "or leave them out for")
	message = inGo.ReplaceAllString(message, "")
	return mention.ReplaceAllStringFunc(message, func(text string) string {
		m := mention.FindStringSubmatch(text)
		flag, args := flagOf[m[1]], argument.FindAllString(m[2], -1)
		if flag == "" || len(args) == 0 {
			return cmp.Or(flag, text)
		}
		for i, arg := range args {
			if plain, err := strconv.Unquote(arg); err == nil {
				args[i] = plain
			}
		}
		value, last := strings.Join(args, ":"), len(args)-1
		if last > 0 && (flag == "--feature" || flag == "--listener") {
			if value = args[0] + "=" + args[last]; last > 1 {
				value += "@" + strings.Join(args[1:last], ",")
			}
		}
		if strings.Contains(m[2], `"`) {
			value = strconv.Quote(value)
		}
		return flag + " " + value
	})
}

// An optionalPort is the value of a flag such as --page, whose port may be left out. The parser takes
// the port of "--page 8080" for an argument, so the flag notes which argument that would be.
type optionalPort struct {
	port *int
	cmd  *cobra.Command
	at   map[int]*int // by the number of the argument; shared by all such flags
	bare int          // what the flag means alone
}

// noPort is what the parser sets for a flag without a port, and shows in the help.
const noPort = "PORT"

func (o optionalPort) add(name, usage string) {
	*o.port = -1
	o.cmd.Flags().VarPF(o, name, "", usage).NoOptDefVal = noPort
}

func (o optionalPort) Set(text string) error {
	if text == noPort {
		*o.port, o.at[o.cmd.Flags().NArg()] = o.bare, o.port
		return nil
	}
	return setPort(o.port, text)
}

func (optionalPort) String() string { return "" }
func (optionalPort) Type() string   { return "" }

func setPort(port *int, text string) error {
	n, err := strconv.ParseInt(text, 0, 32)
	if err != nil || n > 65535 {
		return fmt.Errorf("%.40q is no port: name a number up to 65535", text)
	}
	*port = int(n)
	return nil
}

// takePorts gives each argument to the flag before it that lacks its port.
func takePorts(at map[int]*int) cobra.PositionalArgs {
	return func(_ *cobra.Command, args []string) error {
		for i, arg := range args {
			if at[i] == nil {
				return fmt.Errorf(`up takes only flags, not %.40q; "brokersim up -h" lists them`, arg)
			}
			if err := setPort(at[i], arg); err != nil {
				return fmt.Errorf("after --page or --zookeeper, %w", err)
			}
		}
		return nil
	}
}
