package main

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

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
	if slices.ContainsFunc(im.topics, func(text string) bool { return strings.HasPrefix(text, name+":") }) {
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
	im.topics = append(im.topics, strings.Join(append([]string{name, strconv.Itoa(partitions), strconv.Itoa(replicas)}, configs...), ":"))
	return nil
}
