package topics

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/java"
)

// partitionFilter reports whether a partition was selected.
type partitionFilter func(topic string, partition int32) bool

// partitionRule is an item of --topic-partitions: a topic pattern and a partition or a range
// of partitions.
const partitionRule = `([^:,]*)(?::(?:([0-9]*)|(?:([0-9]*)-([0-9]*))))?`

var partitionRulePattern = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile("^" + partitionRule + "$") })

// newPartitionFilter returns a filter for a topic pattern and a list of partition IDs. If
// either is empty, it matches everything.
func newPartitionFilter(topic, ids string) (partitionFilter, error) {
	if topic == "" {
		topic = ".*"
	}
	names, err := adminclient.NewTopicFilter(topic)
	if err != nil {
		return nil, err
	}

	var wanted []int32
	if ids != "" {
		for _, word := range strings.Split(ids, ",") {
			id, err := strconv.ParseInt(word, 10, 32)
			if err != nil {
				return nil, fmt.Errorf("--partitions expects a comma separated list of numeric partition ids, but received: %s", ids)
			}
			wanted = append(wanted, int32(id))
		}
	}

	return func(topic string, partition int32) bool {
		return names.Matches(topic) && (len(wanted) == 0 || slices.Contains(wanted, partition))
	}, nil
}

// parsePartitionRules parses the value of --topic-partitions.
func parsePartitionRules(text string) (partitionFilter, error) {
	var rules []partitionFilter
	for _, rule := range strings.Split(text, ",") {
		filter, err := parsePartitionRule(rule)
		if err != nil {
			return nil, err
		}
		rules = append(rules, filter)
	}
	return func(topic string, partition int32) bool {
		return slices.ContainsFunc(rules, func(f partitionFilter) bool { return f(topic, partition) })
	}, nil
}

// parsePartitionRule parses one item of --topic-partitions. A range includes its start and excludes its end.
func parsePartitionRule(rule string) (partitionFilter, error) {
	match := partitionRulePattern().FindStringSubmatch(rule)
	if match == nil {
		// Java wraps this exception in another one, so its class name is part of the message.
		return nil, fmt.Errorf("org.apache.kafka.tools.TerseException: Invalid rule specification: %s", rule)
	}

	topic := match[1]
	single, start, end := match[2], match[3], match[4]
	if topic == "" {
		topic = ".*"
	}
	names, err := adminclient.NewTopicFilter(topic)
	if err != nil {
		return nil, err
	}

	if single != "" {
		only, err := ruleNumber(single, 0)
		return func(topic string, p int32) bool { return names.Matches(topic) && p == only }, err
	}

	from, err1 := ruleNumber(start, 0)
	until, err2 := ruleNumber(end, math.MaxInt32)
	return func(topic string, p int32) bool { return names.Matches(topic) && p >= from && p < until }, cmp.Or(err1, err2)
}

// ruleNumber parses a partition number of a rule. If the number is omitted, it returns the value of the parameter empty.
func ruleNumber(text string, empty int32) (int32, error) {
	if text == "" {
		return empty, nil
	}
	n, err := strconv.ParseInt(text, 10, 32)
	if err != nil {
		return 0, &java.Exception{Class: "java.lang.NumberFormatException", Text: "For input string: \"" + text + "\""}
	}
	return int32(n), nil
}
