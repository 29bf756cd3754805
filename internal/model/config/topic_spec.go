package config

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// TopicSpecSyntax describes the text that ParseTopicSpec accepts.
const TopicSpecSyntax = "name[:partitions[:replicas[:policy]]][:config=value...]"

// TopicSpec is a topic to create when a container or a test broker starts.
type TopicSpec struct {
	Name string
	// Partitions and Replicas are 0 if they were not given.
	Partitions, Replicas int
	Configs              map[string]string
}

// ParseTopicSpec parses a topic such as orders:6:1:compact or logs:retention.ms=7d, and validates its configs. A plus sign separates
// the items of a list, as in compact+delete, because commas separate topics. partitions=N is accepted among the configs.
func ParseTopicSpec(text string) (TopicSpec, error) {
	const maxPartitions, maxReplicas = 100_000, 32_767

	fields := strings.Split(text, ":")
	spec := TopicSpec{Name: fields[0], Configs: map[string]string{}}
	if spec.Name == "" {
		return spec, errors.New("the name is empty")
	}

	for i, field := range fields[1:] {
		var err error
		key, value, isConfig := strings.Cut(field, "=")
		switch {
		case isConfig && key == "partitions":
			spec.Partitions, err = parseCount("partitions", value, maxPartitions)
		case isConfig:
			err = spec.set(key, value)
		case field == "" || i > 2 || strings.Contains(fields[i], "="):
			// The numbers and the policy must precede the configs. fields[i] is the previous field.
			err = errors.New("expected " + TopicSpecSyntax)
		case i == 0:
			spec.Partitions, err = parseCount("partitions", field, maxPartitions)
		case i == 1:
			spec.Replicas, err = parseCount("replicas", field, maxReplicas)
		default:
			err = spec.set("cleanup.policy", field)
		}
		if err != nil {
			return spec, err
		}
	}
	return spec, nil
}

// parseCount parses a number from 1 to limit. what names the counted things in the error.
func parseCount(what, text string, limit int) (int, error) {
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 || n > limit {
		return 0, fmt.Errorf("the number of %s must be between 1 and %d", what, limit)
	}
	return n, nil
}

// set validates a topic config, which may have a unit, and stores it in canonical form.
func (s *TopicSpec) set(key, value string) error {
	def, known := Topic(key)
	if !known {
		return fmt.Errorf("unknown topic config %q", key)
	}

	value, err := ExpandUnits(key, value)
	if err != nil {
		return err
	}
	if def.Type == List {
		value = strings.ReplaceAll(value, "+", ",")
	}

	s.Configs[key], err = def.Parse(value)
	return err
}
