package cluster

import (
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/cli/java"
)

// metadataVersion is a level of metadata.version and the release that introduced it.
type metadataVersion struct {
	level   int16
	release string
}

// metadataVersions returns the levels up to Kafka 4.4, followed by the one under development.
func metadataVersions() []metadataVersion {
	names := strings.Fields("3.3-IV3 3.4-IV0 3.5-IV0 3.5-IV1 3.5-IV2 3.6-IV0 3.6-IV1 3.6-IV2 3.7-IV0 3.7-IV1 3.7-IV2 3.7-IV3 3.7-IV4 " +
		"3.8-IV0 3.9-IV0 4.0-IV0 4.0-IV1 4.0-IV2 4.0-IV3 4.1-IV0 4.1-IV1 4.2-IV0 4.2-IV1 4.3-IV0 4.4-IV0 4.4-IV1 4.4-IV2 4.5-IV0")
	versions := make([]metadataVersion, len(names))
	for i, name := range names {
		versions[i] = metadataVersion{int16(7 + i), name}
	}
	return versions
}

const (
	latestMetadataLevel   = 33 // the latest production-ready level
	unstableMetadataLevel = 34
)

// feature is a versioned feature other than metadata.version.
type feature struct {
	name string
	max  int16
	// from[i] is the lowest metadata.version for which level i+1 is the default.
	from []int16
	// needs is the lowest metadata.version that allows a level above 0.
	needs int16
}

// features returns the features in the order in which kafka-storage prints them. The default of transaction.version
// jumps from 0 to 2, because level 1 was never a default.
func features() []feature {
	return []feature{
		{name: "kraft.version", max: 1, from: []int16{21}},
		{name: "transaction.version", max: 2, from: []int16{24, 24}},
		{name: "group.version", max: 1, from: []int16{22}},
		{name: "eligible.leader.replicas.version", max: 1, from: []int16{26}, needs: 23},
		{name: "share.version", max: 2, from: []int16{28, 31}},
		{name: "streams.version", max: 1, from: []int16{29}},
	}
}

func (f feature) defaultAt(metadata int16) int16 {
	level := int16(0)
	for _, from := range f.from {
		if metadata >= from {
			level++
		}
	}
	return level
}

func releaseOf(level int16) string {
	for _, v := range metadataVersions() {
		if v.level == level {
			return v.release
		}
	}
	return ""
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
	for _, v := range metadataVersions() {
		if v.level > latestMetadataLevel && !unstable {
			continue
		}
		names = append(names, v.release)
		release, _, _ := strings.Cut(v.release, "-")
		if v.release == text || release == short && v.level <= latestMetadataLevel {
			found = v.level
		}
	}
	if found == 0 {
		return 0, formatError("Unknown metadata.version '" + text + "'. Supported metadata.version are: " + strings.Join(names, ", "))
	}
	return found, nil
}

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
