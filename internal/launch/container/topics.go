package container

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// topicRequest is a topic from BROLGA_TOPICS.
type topicRequest struct {
	name                 string
	partitions, replicas int
	policy               string // cleanup.policy, "" for the default
}

// parseTopics parses BROLGA_TOPICS, `name[:partitions[:replicas[:policy]]],…`, or the equivalent KAFKA_CREATE_TOPICS of
// other images. For the latter, every character in KAFKA_CREATE_TOPICS_SEPARATOR, after expanding bash escapes,
// separates entries.
func parseTopics(e Environ) ([]topicRequest, error) {
	variable, separators := "BROLGA_TOPICS", ","
	if !e.has(variable) {
		variable = "KAFKA_CREATE_TOPICS"
		separators = strings.NewReplacer("$'", "", "'", "", `\n`, "\n", `\t`, "\t").Replace(e.or("KAFKA_CREATE_TOPICS_SEPARATOR", separators))
	}
	var all []topicRequest
	for entry := range strings.FieldsFuncSeq(e[variable], func(r rune) bool { return strings.ContainsRune(separators, r) }) {
		if entry = strings.TrimSpace(entry); entry == "" {
			continue
		}
		w, ok := parseTopic(entry)
		if !ok {
			return nil, fmt.Errorf("%s has an invalid entry %s: expected name[:partitions[:replicas[:policy]]], where policy is delete, "+
				"compact or compact+delete",
				variable, entry)
		}
		all = append(all, w)
	}
	return all, nil
}

func parseTopic(entry string) (topicRequest, bool) {
	fields := strings.Split(entry, ":")
	w := topicRequest{name: fields[0], partitions: 1, replicas: 1}
	ok := w.name != "" && len(fields) <= 4
	number := func(i, limit int, into *int) {
		if len(fields) > i && ok {
			n, err := strconv.Atoi(fields[i])
			ok = err == nil && n >= 1 && n <= limit
			*into = n
		}
	}
	number(1, 100_000, &w.partitions)
	number(2, 32_767, &w.replicas)
	if ok && len(fields) == 4 {
		policies := strings.Split(fields[3], "+")
		ok = !slices.ContainsFunc(policies, func(p string) bool { return p != "delete" && p != "compact" })
		w.policy = strings.Join(policies, ",")
	}
	return w, ok
}

// arguments returns the kafka-topics arguments that create the topic. config is the client properties file.
func (w topicRequest) arguments(bootstrap, config string) []string {
	args := []string{"kafka-topics", "--bootstrap-server", bootstrap, "--command-config", config,
		"--create", "--if-not-exists", "--topic", w.name,
		"--partitions", strconv.Itoa(w.partitions), "--replication-factor", strconv.Itoa(w.replicas)}
	if w.policy != "" {
		args = append(args, "--config", "cleanup.policy="+w.policy)
	}
	return args
}
