package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/brokersim/brokersim/internal/nearest"
)

// flagSynonyms are other tools' names for our flags.
var flagSynonyms = map[string]string{
	"bootstrap-server": "brokers", "bootstrap-servers": "brokers", "broker-list": "brokers",
	"replication-factor": "replicas", "topic-config": "config", "add-config": "config", "max-messages": "num",
}

// Execute runs a command line. It understands verbs and long flags in any letter case, and answers
// those that do not exist with the nearest one.
func Execute(ctx context.Context, root *cobra.Command, args []string) error {
	root.SilenceErrors, root.SilenceUsage = true, true
	root.SetGlobalNormalizationFunc(func(_ *pflag.FlagSet, name string) pflag.NormalizedName {
		return pflag.NormalizedName(cmp.Or(flagSynonyms[word(name)], word(name)))
	})
	root.SetFlagErrorFunc(flagError)
	root.SetUsageTemplate(strings.ReplaceAll(root.UsageTemplate(), ".FlagUsages ", ".FlagUsagesWrapped 100 "))
	refuseUnknown(root)
	root.SetArgs(verbsFirst(root, args))
	return root.ExecuteContext(ctx)
}

// verbsFirst spells the verbs as cobra knows them, and puts them before the flags that they may follow,
// as in "topics --bootstrap-server localhost:9092 --list".
func verbsFirst(at *cobra.Command, args []string) []string {
	verbs := []string{} // never nil, for which cobra takes the process's arguments
	var flags []string
	for ; len(args) > 0 && at.HasSubCommands(); args = args[1:] {
		typed := word(args[0])
		name := strings.TrimPrefix(typed, "--")
		below := at.Commands()
		n := slices.IndexFunc(below, func(c *cobra.Command) bool { return c.Name() == name || c.HasAlias(name) })
		switch {
		case n >= 0 && (name == typed || at.HasParent()):
			at, verbs = below[n], append(verbs, name)
		case typed == "--json", typed == "--remote", name != typed && strings.Contains(name, "="):
			flags = append(flags, args[0])
		case len(args) > 1 && slices.Contains(strings.Fields("-b --brokers --bootstrap-server --timeout -t --topic -g --group"), typed):
			flags, args = append(flags, args[:2]...), args[1:]
		default:
			return append(verbs, args...) // for refuseUnknown, or cobra's own verbs
		}
	}
	return append(append(verbs, flags...), args...)
}

// exclusive refuses two of these flags together.
func exclusive(cmd *cobra.Command, flags ...string) {
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		given := slices.DeleteFunc(slices.Clone(flags), func(name string) bool { return !cmd.Flags().Changed(name) })
		if len(given) > 1 {
			return misused("give --%s or --%s, not both", given[0], given[1])
		}
		return run(cmd, args)
	}
}

// word returns a keyword as it is compared.
func word(typed string) string { return strings.ToLower(strings.TrimSpace(typed)) }

// refuseUnknown makes an unknown verb an error. Cobra would print the help, and succeed.
func refuseUnknown(cmd *cobra.Command) {
	if cmd.Runnable() {
		return
	}
	var names []string
	for _, below := range cmd.Commands() {
		names = append(names, below.Name())
		refuseUnknown(below)
	}
	cmd.Args, cmd.DisableFlagParsing = cobra.ArbitraryArgs, true
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 || slices.Contains([]string{"help", "-h", "--help"}, word(args[0])) {
			return cmd.Help()
		}
		if strings.HasPrefix(args[0], "-") {
			return fmt.Errorf("a verb must come before %.40q%s", args[0], hint(args[0], names, cmd.CommandPath()+" --help"))
		}
		return fmt.Errorf("there is no verb %.40q%s", args[0], hint(args[0], names, cmd.CommandPath()+" --help"))
	}
}

func flagError(cmd *cobra.Command, err error) error {
	unknown, ok := errors.AsType[*pflag.NotExistError](err)
	if !ok {
		if bad, ok := errors.AsType[*pflag.InvalidValueError](err); ok {
			f := bad.GetFlag()
			if f.Value.Type() == "duration" {
				return fmt.Errorf("--%s %.40q: want a time with its unit, such as 30s", f.Name, bad.GetValue())
			}
			if errors.As(err, new(*strconv.NumError)) {
				return fmt.Errorf("--%s cannot be %.40q: it is for %q", f.Name, bad.GetValue(), f.Usage)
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

// hint ends a message about an unknown name: with the nearest one, or else with the verb that lists them.
func hint(typed string, names []string, lister string) string {
	return cmp.Or(nearest.Hint(typed, names), fmt.Sprintf("; %q lists what there is", strings.TrimSpace(lister)))
}
