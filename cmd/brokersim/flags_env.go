package main

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"github.com/brokersim/brokersim/cmd/internal/shell"
	"github.com/brokersim/brokersim/internal/base/nearest"
)

const flagVariablePrefix = "BROKERSIM_UP_"

// variableOf returns the environment variable of a flag, such as BROKERSIM_UP_DATA_DIR for data-dir.
func variableOf(flag string) string {
	return flagVariablePrefix + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}

// setFlagsFromEnv sets each flag that is not on the command line from its variable, if environ has one.
func setFlagsFromEnv(flags *pflag.FlagSet, environ []string, errs io.Writer) error {
	byVariable := map[string]*pflag.Flag{}
	flags.VisitAll(func(f *pflag.Flag) { byVariable[variableOf(f.Name)] = f })
	delete(byVariable, variableOf("help"))
	for _, entry := range slices.Sorted(slices.Values(environ)) {
		name, value, _ := strings.Cut(entry, "=")
		switch f := byVariable[name]; {
		case !strings.HasPrefix(name, flagVariablePrefix), isServiceLink(name, value):
		case f == nil:
			printWarning(errs, "%.80s is ignored, because up has no such flag%s", name, nearest.Hint(name, slices.Collect(maps.Keys(byVariable))))
		case !f.Changed:
			if err := setFlag(flags, f, strings.TrimSpace(value)); err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
		}
	}
	return nil
}

// isServiceLink reports whether Kubernetes or Docker has set a variable to describe a service. For a service named
// kafka they set KAFKA_PORT=tcp://10.0.0.1:9092, KAFKA_PORT_9092_TCP_ADDR, KAFKA_SERVICE_HOST and others.
func isServiceLink(name, value string) bool {
	return strings.HasPrefix(value, "tcp://") || serviceLinkName.MatchString(name)
}

var serviceLinkName = regexp.MustCompile(`_PORT_\d+_(TCP|UDP|SCTP)|_SERVICE_(HOST$|PORT)`)

// setFlag sets a flag to a variable's value. The variable of a repeatable flag holds words, as a line of the shell does.
func setFlag(flags *pflag.FlagSet, f *pflag.Flag, value string) (err error) {
	values := []string{value}
	if f.Value.Type() == "stringArray" {
		if values, err = shell.SplitWords(value); err != nil {
			return errors.New("close the quote or the bracket") // the error would quote the value, which may hold a password
		}
	}
	if value == "" || len(values) == 0 {
		return fmt.Errorf("the value is empty; unset the variable, or give it a value: %s", f.Usage)
	}
	if _, isPort := f.Value.(optionalPort); isPort && !shell.IsNumber(value) {
		if on, err := strconv.ParseBool(value); err == nil && !on {
			return nil
		} else if on {
			values = []string{noPort}
		}
	}
	for _, v := range values {
		if flags.Set(f.Name, v) != nil {
			return fmt.Errorf("--%s cannot be %.40q; its help says %q", f.Name, v, f.Usage)
		}
	}
	return nil
}
