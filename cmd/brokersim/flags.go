package main

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/brokersim/brokersim"
)

// rejectEmptyFlags returns an error if a flag has an empty value, as --data-dir "$DIR" has if DIR is not set.
// Falling back to the default would silently start a different cluster than the user asked for.
func rejectEmptyFlags(cmd *cobra.Command) error {
	for _, name := range []string{"advertise", "config", "data-dir", "feature", "listen", "listener", "racks", "topic"} { // numeric flags already reject it
		f := cmd.Flags().Lookup(name)
		empty := f.Value.String() == ""
		if list, ok := f.Value.(interface{ GetSlice() []string }); ok {
			empty = len(list.GetSlice()) == 0 || slices.Contains(list.GetSlice(), "")
		}
		if f.Changed && empty {
			return fmt.Errorf(`--%s "": the value is empty, perhaps because a variable is not set; omit the flag, or give it a value: %s`, name, f.Usage)
		}
	}
	return nil
}

// parseTopic parses name:partitions:replicas.
func parseTopic(text string) (brokersim.Option, error) {
	parts := strings.Split(text, ":")
	if len(parts) != 3 {
		return nil, fmt.Errorf("--topic %q: want name:partitions:replicas, such as orders:3:2", text)
	}
	partitions, err := strconv.Atoi(parts[1])
	if err != nil {
		return nil, fmt.Errorf("--topic %q: %q is not a number of partitions", text, parts[1])
	}
	replicas, err := strconv.Atoi(parts[2])
	if err != nil {
		return nil, fmt.Errorf("--topic %q: %q is not a number of replicas", text, parts[2])
	}
	return brokersim.Topic(parts[0], partitions, replicas), nil
}

// parseRacks accepts spaces around the names, as in "east, west".
func parseRacks(typed []string) (brokersim.Option, error) {
	racks := make([]string, len(typed))
	for i, rack := range typed {
		if racks[i] = strings.TrimSpace(rack); racks[i] == "" {
			return nil, fmt.Errorf("--racks %q: the rack of broker %d has no name", strings.Join(typed, ","), i+1)
		}
	}
	return brokersim.Racks(racks...), nil
}

// parseFeature parses name=level.
func parseFeature(text string) (brokersim.Option, error) {
	name, number, _ := strings.Cut(text, "=")
	level, err := strconv.Atoi(number)
	if err != nil {
		return nil, fmt.Errorf("--feature %q: want name=level, such as transaction.version=1", text)
	}
	return brokersim.Feature(name, level), nil
}

// parseListener parses name=host:port@address,address. The port and the addresses may be left out.
func parseListener(text string) (brokersim.Option, error) {
	name, rest, ok := strings.Cut(text, "=")
	if !ok {
		return nil, fmt.Errorf("--listener %q: want name=host[:port], such as docker=host.docker.internal:19092", text)
	}
	advertise, list, elsewhere := strings.Cut(rest, "@")
	var hosts []string
	if elsewhere {
		hosts = strings.Split(list, ",")
	}
	return brokersim.Listener(name, hosts, advertise), nil
}
