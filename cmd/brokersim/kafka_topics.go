package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/metadata"
)

// importTopics adds the topics of KAFKA_CREATE_TOPICS to those of --topic. The variable comes from the image
// wurstmeister/kafka, and lists topics as name:partitions:replicas[:cleanup.policy]. That image passes each entry to
// Kafka's tool, so "--config key=value" may follow one.
func (im *importer) importTopics() {
	c, separators := im.byKey["create.topics"], ","
	if c == nil || c.origin != fromVariable {
		return
	}
	c.taken = true
	if s := im.byKey["create.topics.separator"]; s != nil {
		if separators, s.taken = s.value, true; strings.Contains(separators, `\n`) { // as in $'\n'; white space always separates
			separators = ""
		}
	}
	var entries [][]string // each has a topic, and then its configs
	for _, word := range splitAt(im.get(c.key), separators) {
		config := strings.TrimPrefix(word, "--config=")
		switch last := len(entries) - 1; {
		case word == "--config":
		case strings.Contains(config, "=") && last >= 0 && strings.Count(config, ":") < 2:
			entries[last] = append(entries[last], config)
		default:
			entries = append(entries, []string{word})
		}
	}
	var problems []error
	for _, entry := range entries {
		if err := im.addTopic(entry[0], entry[1:]); err != nil && len(problems) < maxProblems {
			problems = append(problems, fmt.Errorf("%.80q: %w", entry[0], err))
		}
	}
	if problems != nil {
		c.fail("%w", errors.Join(problems...))
	}
}

// addTopic adds a topic, unless --topic or an earlier entry has its name. Missing numbers are the broker's defaults.
func (im *importer) addTopic(entry string, configs []string) error {
	parts := append(strings.SplitN(entry, ":", 4), "", "", "")
	name, policy := parts[0], parts[3]
	if slices.ContainsFunc(im.topics, func(text string) bool { return strings.HasPrefix(text, name+":") }) ||
		slices.ContainsFunc(im.topicsIfMissing, func(t importedTopic) bool { return t.name == name }) {
		return nil
	}
	partitions, _ := strconv.Atoi(cmp.Or(parts[1], im.get("num.partitions"), "1"))
	replicas, _ := strconv.Atoi(cmp.Or(parts[2], im.get("default.replication.factor"), "1"))
	if partitions < 1 || replicas < 1 {
		return errors.New("want name:partitions:replicas, such as orders:3:1 or orders:3:1:compact")
	}
	if replicas > im.brokers && im.dataDir == "" { // a data directory has its own number of brokers
		return fmt.Errorf("%d replicas need as many brokers; add --brokers %[1]d", replicas)
	}
	if policy != "" {
		configs = append([]string{"cleanup.policy=" + policy}, configs...)
	}
	byKey := map[string]string{}
	for _, config := range configs {
		key, value, _ := strings.Cut(config, "=")
		byKey[key] = value
	}
	if err := cmp.Or(metadata.ValidateTopicName(name), metadata.ValidateTopicConfigs(byKey)); err != nil {
		return err
	}
	if stored, _ := os.ReadDir(im.dataDir); len(stored) > 0 && !im.resume.grow {
		im.topicsIfMissing = append(im.topicsIfMissing, importedTopic{name, partitions, replicas, configs})
	} else {
		im.topics = append(im.topics, strings.Join(append([]string{name, strconv.Itoa(partitions), strconv.Itoa(replicas)}, configs...), ":"))
	}
	return nil
}

// An importedTopic is an entry of KAFKA_CREATE_TOPICS.
type importedTopic struct {
	name                 string
	partitions, replicas int
	configs              []string
}

// createMissingTopics creates the topics of KAFKA_CREATE_TOPICS that a stored cluster lacks. Like that image, and unlike
// --topic, it accepts a topic that has been changed since an earlier start.
func (u up) createMissingTopics(c *brokersim.Cluster, errs io.Writer) {
	for _, t := range u.topicsIfMissing {
		if c.Partition(t.name, 0).Assigned != nil {
			continue
		}
		if err := c.CreateTopic(t.name, t.partitions, t.replicas, t.configs...); err != nil {
			printWarning(errs, "KAFKA_CREATE_TOPICS: %v", err)
		}
	}
}
