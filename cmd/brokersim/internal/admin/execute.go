package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/brokersim/brokersim/internal/base/nearest"
)

// flagSynonyms maps the names that Kafka and other tools use to our flags. The help does not list them as flags.
var flagSynonyms = map[string]string{
	"bootstrap-server": "brokers", "bootstrap-servers": "brokers", "broker-list": "brokers",
	"replication-factor": "replicas", "topic-config": "config", "add-config": "config", "max-messages": "num",
	"controllers": "coordinators", "consumer.config": "command-config", "producer.config": "command-config",
}

// Execute runs a command line. It accepts subcommands and long flags in any letter case, and for an unknown one
// it suggests the closest match.
func Execute(ctx context.Context, root *cobra.Command, args []string) error {
	root.SilenceErrors, root.SilenceUsage = true, true
	root.SetGlobalNormalizationFunc(func(_ *pflag.FlagSet, name string) pflag.NormalizedName {
		return pflag.NormalizedName(cmp.Or(flagSynonyms[normalizeKeyword(name)], normalizeKeyword(name)))
	})
	root.SetFlagErrorFunc(flagError)
	root.SetUsageTemplate(strings.ReplaceAll(root.UsageTemplate(), ".FlagUsages ", ".FlagUsagesWrapped 100 "))
	rejectUnknownSubcommands(root)
	root.SetArgs(subcommandsFirst(root, args))
	return root.ExecuteContext(ctx)
}

// subcommandsFirst normalizes the spelling of subcommands for cobra, and moves them before any flags that precede them,
// as in "topics --bootstrap-server localhost:9092 --list".
func subcommandsFirst(at *cobra.Command, args []string) []string {
	subcommands := []string{} // never nil, for which cobra takes the process's arguments
	var flags []string
	for ; len(args) > 0 && at.HasSubCommands(); args = args[1:] {
		typed := normalizeKeyword(args[0])
		name := strings.TrimPrefix(typed, "--")
		below := at.Commands()
		n := slices.IndexFunc(below, func(c *cobra.Command) bool { return c.Name() == name || c.HasAlias(name) })
		switch {
		case n >= 0 && (name == typed || at.HasParent()):
			at, subcommands = below[n], append(subcommands, name)
		case typed == "--json", typed == "--remote", name != typed && strings.Contains(name, "="):
			flags = append(flags, args[0])
		case len(args) > 1 && slices.Contains(strings.Fields("-b --brokers --bootstrap-server --command-config --timeout -t --topic -g --group"), typed):
			flags, args = append(flags, args[:2]...), args[1:]
		default:
			return append(subcommands, args...) // left to rejectUnknownSubcommands, or to cobra's built-in commands
		}
	}
	return append(append(subcommands, flags...), args...)
}

// markExclusive makes cmd fail if more than one of these flags is given.
func markExclusive(cmd *cobra.Command, flags ...string) {
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		given := slices.DeleteFunc(slices.Clone(flags), func(name string) bool { return !cmd.Flags().Changed(name) })
		if len(given) > 1 {
			return usageErrorf("give --%s or --%s, not both", given[0], given[1])
		}
		return run(cmd, args)
	}
}

// normalizeKeyword trims a keyword and converts it to lower case, for comparison.
func normalizeKeyword(typed string) string { return strings.ToLower(strings.TrimSpace(typed)) }

// rejectUnknownSubcommands makes an unknown subcommand an error. Cobra would print the help, and succeed.
func rejectUnknownSubcommands(cmd *cobra.Command) {
	if cmd.Runnable() {
		return
	}
	var names []string
	for _, below := range cmd.Commands() {
		names = append(names, below.Name())
		rejectUnknownSubcommands(below)
	}
	cmd.Args, cmd.DisableFlagParsing = cobra.ArbitraryArgs, true
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 || slices.Contains([]string{"help", "-h", "--help"}, normalizeKeyword(args[0])) {
			return cmd.Help()
		}
		if strings.HasPrefix(args[0], "-") {
			return fmt.Errorf("a subcommand must come before %.40q%s", args[0], hint(args[0], names, cmd.CommandPath()+" --help"))
		}
		return fmt.Errorf("there is no subcommand %.40q%s", args[0], hint(args[0], names, cmd.CommandPath()+" --help"))
	}
}

// numberOrSwitch matches pflag's names of numeric and boolean types. The errors of those flags differ between the releases of pflag.
var numberOrSwitch = regexp.MustCompile(`^(u?int|float|bool)`)

func flagError(cmd *cobra.Command, err error) error {
	unknown, ok := errors.AsType[*pflag.NotExistError](err)
	if strings.Contains(cmd.Use, "PASSWORD") && (ok || errors.As(err, new(*pflag.InvalidSyntaxError))) { // err quotes the argument
		return fmt.Errorf(`an argument begins with "-" and is not a flag; for such a password write: %s [flags] -- USER PASSWORD`, cmd.CommandPath())
	}
	if !ok {
		if bad, ok := errors.AsType[*pflag.InvalidValueError](err); ok {
			f := bad.GetFlag()
			if f.Value.Type() == "duration" {
				return fmt.Errorf("--%s %.40q: want a duration with a unit, such as 30s", f.Name, bad.GetValue())
			}
			if numberOrSwitch.MatchString(f.Value.Type()) {
				return fmt.Errorf("--%s cannot be %.40q; its help says %q", f.Name, bad.GetValue(), f.Usage)
			}
		}
		return err
	}
	var names []string
	cmd.Flags().VisitAll(func(f *pflag.Flag) { names = append(names, "--"+f.Name) })
	for synonym := range flagSynonyms {
		if cmd.Flags().Lookup(synonym) != nil {
			names = append(names, "--"+synonym)
		}
	}
	typed := "--" + cmp.Or(unknown.GetSpecifiedShortnames(), unknown.GetSpecifiedName())
	return fmt.Errorf("%w%s", err, hint(typed, names, cmd.CommandPath()+" --help"))
}

// hint returns the end of a message about an unknown name: the closest match, or else the command that lists the names.
func hint(typed string, names []string, lister string) string {
	return cmp.Or(nearest.Hint(typed, names), fmt.Sprintf("; %q lists the choices", strings.TrimSpace(lister)))
}
