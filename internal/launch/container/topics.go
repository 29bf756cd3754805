package container

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/model/config"
)

// parseTopics parses BROLGA_TOPICS, a comma-separated list of config.TopicSpecSyntax, or the equivalent KAFKA_CREATE_TOPICS of
// other images. For the latter, every character in KAFKA_CREATE_TOPICS_SEPARATOR, after expanding bash escapes,
// separates entries.
func parseTopics(env Environ) ([]config.TopicSpec, error) {
	variable, separators := "BROLGA_TOPICS", ","
	if !env.has(variable) {
		variable = "KAFKA_CREATE_TOPICS"
		unescape := strings.NewReplacer("$'", "", "'", "", `\n`, "\n", `\t`, "\t")
		separators = unescape.Replace(env.or("KAFKA_CREATE_TOPICS_SEPARATOR", separators))
	}

	var topics []config.TopicSpec
	for entry := range strings.FieldsFuncSeq(env[variable], func(r rune) bool { return strings.ContainsRune(separators, r) }) {
		if entry = strings.TrimSpace(entry); entry == "" {
			continue
		}

		topic, err := config.ParseTopicSpec(entry)
		if err != nil {
			return nil, fmt.Errorf("%s has an invalid entry %s: %w", variable, entry, err)
		}
		topics = append(topics, topic)
	}
	return topics, nil
}

// createArguments returns the kafka-topics arguments that create a topic. properties is the client properties file.
func createArguments(topic config.TopicSpec, bootstrap, properties string) []string {
	args := []string{"kafka-topics", "--bootstrap-server", bootstrap, "--command-config", properties,
		"--create", "--if-not-exists", "--topic", topic.Name,
		"--partitions", strconv.Itoa(max(topic.Partitions, 1)), "--replication-factor", strconv.Itoa(max(topic.Replicas, 1))}
	for _, key := range slices.Sorted(maps.Keys(topic.Configs)) {
		args = append(args, "--config", key+"="+topic.Configs[key])
	}
	return args
}
