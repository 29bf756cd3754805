package container

import (
	"maps"
	"slices"
	"strings"
)

const (
	rootLevelVariable = "KAFKA_LOG4J_ROOT_LOGLEVEL"
	loggersVariable   = "KAFKA_LOG4J_LOGGERS"
)

// renamedLoggers maps the loggers of Kafka 3, which Compose files use, to those of Kafka 4.
var renamedLoggers = map[string]string{
	"kafka.controller":        "org.apache.kafka.controller",
	"kafka.coordinator.group": "org.apache.kafka.coordinator.group",
	"kafka.log":               "org.apache.kafka.storage.internals.log",
	"kafka.raft":              "org.apache.kafka.raft",
}

// log4jLevels maps log4j's levels to the server's names.
var log4jLevels = map[string]string{
	"ALL": "TRACE", "TRACE": "TRACE", "DEBUG": "DEBUG", "INFO": "INFO", "WARN": "WARN", "WARNING": "WARN",
	"ERROR": "ERROR", "FATAL": "FATAL", "OFF": "FATAL",
}

// levels returns the log levels from the environment, and the invalid entries. As in Confluent's template, the root
// level does not apply to the loggers under "kafka", so that the line that scripts wait for always appears.
func levels(env Environ) (levels map[string]string, invalid []string) {
	levels = map[string]string{}
	put := func(entry, name, level string) {
		if known := log4jLevels[strings.ToUpper(strings.TrimSpace(level))]; known != "" && name != "" {
			levels[name] = known
			return
		}
		invalid = append(invalid, entry)
	}

	if root := env[rootLevelVariable]; root != "" {
		levels["kafka"] = "INFO"
		put(rootLevelVariable+"="+root, "root", root)
	}

	named := map[string]string{}
	for entry := range strings.SplitSeq(env[loggersVariable], ",") {
		if name, level, ok := strings.Cut(strings.TrimSpace(entry), "="); ok {
			named[strings.TrimSpace(name)] = level
		} else if entry = strings.TrimSpace(entry); entry != "" {
			invalid = append(invalid, entry)
		}
	}

	for _, name := range slices.Sorted(maps.Keys(named)) {
		put(name+"="+named[name], name, named[name])
		// A level for a logger's old name also applies to its new name, unless that has an entry of its own.
		newName := renamedLoggers[name]
		if level, ok := levels[name]; ok && newName != "" && named[newName] == "" {
			levels[newName] = level
		}
	}
	return levels, invalid
}
