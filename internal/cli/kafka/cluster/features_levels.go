package cluster

import (
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

// The tools also know the level that is under development in Kafka 4.4, which no broker supports.
const (
	unstableMetadataLevel = metadata.LastMetadataVersion + 1
	unstableRelease       = "4.5-IV0"
)

// features returns Kafka's features other than metadata.version, in the order in which kafka-storage prints them.
func features() []metadata.FeatureSpec {
	var specs []metadata.FeatureSpec
	for _, name := range []string{
		metadata.KRaftVersion, metadata.TransactionVersion, metadata.GroupVersion, metadata.ELRVersion, metadata.ShareVersion,
		metadata.StreamsVersion,
	} {
		spec, _ := metadata.LookupFeature(name)
		specs = append(specs, spec)
	}
	return specs
}

// releaseOf returns the name of a level of metadata.version, or "" if the level is unknown.
func releaseOf(level int16) string {
	if level == unstableMetadataLevel {
		return unstableRelease
	}
	return metadata.MetadataVersionName(level)
}

// parseRelease parses a version such as 4.0, 4.0.1 or 4.0-IV2 and returns the newest matching level. A level that is
// not production-ready is accepted only by its full name, and only if unstable is true.
func parseRelease(text string, unstable bool) (int16, error) {
	short := text
	if parts := strings.SplitN(text, ".", 3); len(parts) == 3 {
		// 3.9.1-IV0 is in release 3.9.
		short = parts[0] + "." + parts[1]
	}

	found := int16(0)
	var names []string
	for level := metadata.MinMetadataVersion; level <= unstableMetadataLevel; level++ {
		stable := level <= metadata.LastMetadataVersion
		if !stable && !unstable {
			continue
		}

		name := releaseOf(level)
		names = append(names, name)
		release, _, _ := strings.Cut(name, "-")
		if name == text || (release == short && stable) {
			found = level
		}
	}

	if found == 0 {
		return 0, formatError("Unknown metadata.version '" + text + "'. Supported metadata.version are: " + strings.Join(names, ", "))
	}
	return found, nil
}

// formatError returns the exception with which Kafka's storage formatter rejects its input.
func formatError(text string) error {
	return &java.Exception{Class: "org.apache.kafka.metadata.storage.FormatterException", Text: text}
}

// parseFeature parses "name=level" for feature-dependencies.
func parseFeature(text string) (name string, level int16, err error) {
	name, number, ok := strings.Cut(text, "=")
	if !ok {
		return "", 0, formatError("Invalid feature format: " + text + ". Expected format: 'feature=version' (e.g. 'group.version=1')")
	}
	n, err := strconv.ParseInt(number, 10, 16)
	if err != nil {
		return "", 0, formatError("Invalid version format: " + number + " for feature " + name)
	}
	return name, int16(n), nil
}
