package admin

// This file applies --command-config, a client's properties file. Each line is obeyed, or named in a warning.

import (
	"cmp"
	"crypto/tls"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/sasl"

	"github.com/brokersim/brokersim/internal/base/nearest"
)

// clientSettings holds the settings of --command-config that no flag has. The zero value is PLAINTEXT.
type clientSettings struct {
	clientID   string
	noCommit   bool // "consume -g" commits no offsets
	tls        *tls.Config
	mechanisms []sasl.Mechanism
	tokens     *tokenSource // nil without a token endpoint
}

// A flagProperty is a property that sets a flag, unless the command line has that flag or one that excludes it.
type flagProperty struct {
	command string
	keys    []string          // Java's, then librdkafka's
	flags   []string          // the flag to set, then those that exclude it
	values  map[string]string // the flag's value for each of the property's
}

var flagProperties = []flagProperty{
	{"consume", []string{"isolation.level"}, []string{"read-committed"}, map[string]string{"read_committed": "true", "read_uncommitted": "false"}},
	{"consume", []string{"auto.offset.reset"}, []string{"offset", "from-beginning"}, map[string]string{
		"earliest": "start", "smallest": "start", "beginning": "start", "latest": "end", "largest": "end", "end": "end",
		"none": "", "error": "", "by_duration": "", // "" is a valid value that consume cannot obey
	}},
	{"produce", []string{"acks", "request.required.acks"}, []string{"acks"}, map[string]string{"all": "all", "-1": "all", "1": "1", "0": "0"}},
	{"produce", []string{"compression.type", "compression.codec"}, []string{"compression"}, map[string]string{
		"none": "none", "gzip": "gzip", "snappy": "snappy", "lz4": "lz4", "zstd": "zstd",
	}},
}

// applyCommandConfig reads the file of --command-config, if there is one.
func (c *call) applyCommandConfig() error {
	if c.commandConfig == "" {
		return nil
	}
	f, err := openClientFile(c.commandConfig)
	if err != nil {
		return usageErrorf("--command-config: %w", err)
	}
	c.takeSeeds(f)
	for _, p := range flagProperties {
		c.takeFlag(f, p)
	}
	c.settings.clientID = f.get("client.id")
	if c.cmd.Name() == "consume" && c.flagSet("group") {
		c.settings.noCommit = f.isFalse("enable.auto.commit")
	}
	protocol := strings.ToUpper(cmp.Or(f.get("security.protocol"), "PLAINTEXT"))
	transport, hasSASL := strings.CutPrefix(protocol, "SASL_")
	if transport != "SSL" && transport != "PLAINTEXT" {
		f.fail("security.protocol", "%.40q is none of PLAINTEXT, SSL, SASL_PLAINTEXT and SASL_SSL", protocol)
	}
	if transport == "SSL" {
		c.settings.tls = f.tlsConfig()
	}
	if hasSASL {
		c.settings.logInAs(f)
	}
	if err := f.report(c.cmd.ErrOrStderr(), func(key string) string { return whyUnread(key, protocol) }); err != nil {
		return usageErrorf("--command-config: %w", err)
	}
	return nil
}

func (c *call) takeSeeds(f *clientFile) {
	key := f.find("bootstrap.servers", "metadata.broker.list")
	if key == "" {
		return
	}
	if c.flagSet("brokers") || os.Getenv(brokersVariable) != "" {
		f.read[key] = true
		listed := splitSeeds(f.lines[key].Value)
		if !slices.ContainsFunc(c.seeds, func(seed string) bool { return slices.Contains(listed, seed) }) {
			f.ignore(key, "--brokers or "+brokersVariable+" names the cluster")
		}
		return
	}
	c.seeds = splitSeeds(f.get(key))
	if _, err := c.addresses(); err != nil {
		f.fail(key, "%.80q is not a list of host:port, such as localhost:9092", f.lines[key].Value)
	}
}

// splitSeeds splits bootstrap.servers, and drops each address's protocol, as Kafka's clients do.
func splitSeeds(list string) (seeds []string) {
	for seed := range strings.FieldsSeq(strings.ReplaceAll(list, ",", " ")) {
		if _, rest, ok := strings.Cut(seed, "://"); ok {
			seed = rest
		}
		seeds = append(seeds, seed)
	}
	return seeds
}

func (c *call) takeFlag(f *clientFile, p flagProperty) {
	key := f.find(p.keys...)
	if key == "" {
		return
	}
	if c.cmd.Name() != p.command {
		f.ignore(key, "only "+p.command+" uses it")
		return
	}
	if i := slices.IndexFunc(p.flags, c.flagSet); i >= 0 {
		f.ignore(key, "--"+p.flags[i]+" overrides it")
		return
	}
	name, _, _ := strings.Cut(normalizeKeyword(f.get(key)), ":") // as in by_duration:PT1H
	switch value, valid := p.values[name]; {
	case !valid:
		f.ignore(key, fmt.Sprintf("%.40q is none of %s", f.lines[key].Value, strings.Join(slices.Sorted(maps.Keys(p.values)), ", ")))
	case value == "":
		f.ignore(key, "use --"+p.flags[0])
	default:
		if err := c.cmd.Flags().Set(p.flags[0], value); err != nil {
			f.fail(key, "%w", err)
		}
	}
}

// isFalse reports whether the file turns off a setting that is on by default.
func (f *clientFile) isFalse(key string) bool {
	value := normalizeKeyword(f.get(key))
	if !slices.Contains([]string{"", "true", "1", "false", "0"}, value) {
		f.fail(key, "%.40q is neither true nor false", value)
	}
	return value == "false" || value == "0"
}

// commonKeys are the keys that a warning suggests for a mistyped one.
var commonKeys = strings.Fields(`bootstrap.servers security.protocol sasl.mechanism sasl.jaas.config sasl.username sasl.password
	group.id client.id isolation.level auto.offset.reset ssl.truststore.location ssl.keystore.location ssl.ca.location`)

// whyUnread returns the reason why no code has read a key.
func whyUnread(key, protocol string) string {
	switch {
	case strings.HasPrefix(key, "sasl.") && !strings.HasPrefix(protocol, "SASL_"), strings.HasPrefix(key, "ssl.") && !strings.HasSuffix(protocol, "SSL"):
		return "security.protocol is " + protocol
	case key == "group.id": // A program's own file must not make "consume" move that program's offsets.
		return "only --group makes consume join a group"
	case strings.HasPrefix(key, "config.providers"):
		return "no value that is used needs it"
	case strings.HasSuffix(key, "timeout.ms") && key != "session.timeout.ms":
		return "use --timeout"
	}
	return fmt.Sprintf("this subcommand does not use it%s", nearest.Hint(key, commonKeys))
}
