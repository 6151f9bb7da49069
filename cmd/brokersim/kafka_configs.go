package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/brokersim/brokersim/cmd/brokersim/internal/properties"
	"github.com/brokersim/brokersim/internal/base/textlines"
	"github.com/brokersim/brokersim/metadata"
)

// An origin is where a config comes from. A later origin overrides an earlier one.
type origin int

const (
	fromFile origin = iota
	fromVariable
	fromFlag
)

// A foreignConfig is a broker config that was written for Kafka.
type foreignConfig struct {
	key, value string
	source     string // a file and line, a variable, or the flag
	origin     origin

	taken   bool   // the importer has turned it into flags, so the cluster does not get it
	remark  string // a warning; it follows the key
	problem error
}

func (c *foreignConfig) ignore(reason string) { c.taken, c.remark = true, "is ignored; "+reason }

func (c *foreignConfig) fail(format string, args ...any) {
	c.taken, c.problem = true, cmp.Or(c.problem, fmt.Errorf(format, args...))
}

// An importer turns Kafka's configuration into the flags of "up".
type importer struct {
	*up
	all       []*foreignConfig // in their order, without those that a later one overrides
	byKey     map[string]*foreignConfig
	providers properties.Providers
}

// maxProblems limits the faulty lines in one message, because the file may be no configuration at all.
const maxProblems = 50

// importConfigs returns the broker configs of --properties and then those of --kafka-env, as key=value, except those that
// --config overrides. It changes u for those that ask for ACLs, users or topics. Its error names every faulty line.
func (u *up) importConfigs(environ []string, errs io.Writer) (configs []string, _ error) {
	im, err := u.newImporter(environ)
	if err != nil {
		return nil, err
	}
	im.importSecurity()
	im.importTopics()
	var problems []error
	for _, c := range im.all {
		if !c.taken && c.origin != fromFlag { // the cluster checks --config
			im.check(c)
		}
		switch {
		case c.problem != nil && len(problems) == maxProblems:
			return nil, errors.Join(append(problems, errors.New("further lines may be wrong too"))...)
		case c.problem != nil:
			problems = append(problems, fmt.Errorf("%s: %w", c.source, c.problem))
		case !c.taken && c.origin != fromFlag:
			configs = append(configs, c.key+"="+c.value)
		}
	}
	if problems != nil {
		return nil, errors.Join(problems...)
	}
	for _, c := range im.all {
		if c.remark != "" {
			printWarning(errs, "%s: %.80q %s", c.source, c.key, c.remark)
		}
	}
	u.configs = slices.DeleteFunc(u.configs, func(text string) bool {
		c, ok := flagConfig(text)
		return ok && im.byKey[c.key].taken
	})
	return configs, nil
}

func (u *up) newImporter(environ []string) (*importer, error) {
	im := &importer{up: u, byKey: map[string]*foreignConfig{}}
	for _, name := range u.properties {
		read, err := readProperties(name)
		if err != nil {
			return nil, err
		}
		im.all = append(im.all, read...)
	}
	if u.kafkaEnv {
		im.all = append(im.all, kafkaVariables(environ)...)
	}
	for _, text := range u.configs {
		if c, ok := flagConfig(text); ok {
			im.all = append(im.all, c)
		}
	}
	for _, c := range im.all {
		if old := im.byKey[c.key]; old != nil && old.origin == fromVariable && c.origin == fromVariable && old.value != c.value {
			c.remark = "overrides " + old.source
		}
		im.byKey[c.key] = c
	}
	im.all = slices.DeleteFunc(im.all, func(c *foreignConfig) bool { return im.byKey[c.key] != c })
	im.providers = properties.Providers{Environ: environ, Config: func(key string) string {
		if c := im.byKey[key]; c != nil {
			return c.value
		}
		return ""
	}}
	return im, nil
}

// expanded returns a config's value with the values of config.providers. c may be nil.
func (im *importer) expanded(c *foreignConfig) string {
	if c == nil {
		return ""
	}
	value, _, err := im.providers.Expand(c.value)
	if err != nil {
		c.fail("%s: %w", c.key, err)
	}
	return value
}

// get returns the value of a key that the importer interprets, or "". It drops quotes around the value, which Docker
// keeps in a line such as KAFKA_CREATE_TOPICS="orders:3:1".
func (im *importer) get(key string) string {
	value := im.expanded(im.byKey[key])
	if len(value) > 1 && (value[0] == '"' || value[0] == '\'') && value[0] == value[len(value)-1] {
		return value[1 : len(value)-1]
	}
	return value
}

// list returns the items of a key's comma-separated value.
func (im *importer) list(key string) []string { return splitAt(im.get(key), ",") }

// splitAt splits a text at white space and at each of the separators.
func splitAt(text, separators string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return r <= ' ' || strings.ContainsRune(separators, r) })
}

func flagConfig(text string) (_ *foreignConfig, ok bool) {
	key, value, ok := strings.Cut(text, "=")
	return &foreignConfig{key: strings.TrimSpace(key), value: strings.TrimSpace(value), source: "--config", origin: fromFlag}, ok
}

func readProperties(name string) (all []*foreignConfig, _ error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, fmt.Errorf("--properties: %w", err)
	}
	defer f.Close()
	read, err := properties.Read(name, f)
	for _, p := range read {
		all = append(all, &foreignConfig{key: p.Key, value: p.Value, source: fmt.Sprintf("%s:%d", name, p.Line), origin: fromFile})
	}
	return all, err
}

// variableToKey undoes the spelling of a config in Kafka's images, where "_" is ".", "__" is "_" and "___" is "-".
var variableToKey = strings.NewReplacer("___", "-", "__", "_", "_", ".")

// continuedLine matches a backslash that joins two lines, or one before the space to which YAML has folded the line break.
// Kafka's images copy each value into a properties file, so a value of several lines is written in that way.
var continuedLine = regexp.MustCompile(`\\(?:[ \t]*\n[ \t]*|( ))`)

// kafkaVariables returns the configs in variables such as KAFKA_NUM_PARTITIONS, and after them those in Bitnami's form,
// such as KAFKA_CFG_NUM_PARTITIONS.
func kafkaVariables(environ []string) []*foreignConfig {
	var plain, bitnami []*foreignConfig
	for _, entry := range slices.Sorted(slices.Values(environ)) {
		name, value, _ := strings.Cut(entry, "=")
		if rest, ok := strings.CutPrefix(name, "KAFKA_"); ok && !isServiceLink(name, value) {
			rest, isBitnami := strings.CutPrefix(rest, "CFG_")
			value = strings.TrimSpace(continuedLine.ReplaceAllString(textlines.Normalize(value), "$1"))
			c := &foreignConfig{key: variableToKey.Replace(strings.ToLower(rest)), value: value, source: name, origin: fromVariable}
			if isBitnami {
				bitnami = append(bitnami, c)
			} else {
				plain = append(plain, c)
			}
		}
	}
	return append(plain, bitnami...)
}

const (
	useListen    = "use --port, --listen and --listener"
	useAdvertise = "use --advertise and --listener"
	useDataDir   = "use --data-dir"
)

// flagInstead has the configs that say where a broker listens or stores its data. A file or a variable from a real
// cluster must never expose this one, or point it at a real broker's directory, so only flags set these things.
var flagInstead = map[string]string{
	"listeners": useListen, "port": useListen, "host.name": useListen,
	"advertised.listeners": useAdvertise, "advertised.host.name": useAdvertise, "advertised.port": useAdvertise,
	"log.dir": useDataDir, "log.dirs": useDataDir, "metadata.log.dir": useDataDir,
	"zookeeper.connect": "the coordinator is built in, and --zookeeper serves ZooKeeper's clients",
}

// pluginKey matches the keys that plugins have. Any other unknown key shows that a line or the file is something else.
var pluginKey = regexp.MustCompile(`^[\w-]+(\.[\w-]+)+$`)

// check decides whether the cluster gets a config, ignores it, or cannot start with it.
func (im *importer) check(c *foreignConfig) {
	def, known := metadata.LookupConfig(metadata.BrokerScope, c.key)
	switch {
	case flagInstead[c.key] != "" || def.Instead != "": // the value may be a template, such as node.id=${ID}
		c.ignore(cmp.Or(flagInstead[c.key], "use "+optionsToFlags(def.Instead)))
		return
	case known && def.Type != metadata.PasswordConfig: // the cluster uses no keystore, so the files of such secrets need not exist
		c.value = im.expanded(c)
	}
	err := metadata.ValidateBrokerConfig(c.key, c.value)
	if err == nil {
		return
	}
	_, hint, unknown := strings.Cut(err.Error(), " is not known")
	switch {
	case known:
		c.fail("%w", err)
	case !unknown && strings.Contains(err.Error(), "a config of Kafka 3"):
		c.ignore("Kafka 4 has removed it")
	case c.origin == fromVariable || strings.HasPrefix(c.key, "confluent."): // not every KAFKA_* variable is a config
		c.ignore("Apache Kafka has no such broker config" + hint)
	case unknown && hint == "" && pluginKey.MatchString(c.key):
		c.ignore("Apache Kafka has no such broker config, and brokersim runs no plugins")
	case strings.HasPrefix(c.key, "KAFKA_"):
		c.fail("%.80q is a variable; put it in the environment, and use --kafka-env", c.key)
	case unknown && hint == "":
		c.fail(`%.80q is not a config; write key=value, and end a line with \ if the next one continues it`, c.key)
	default:
		c.fail("%w", err)
	}
}
