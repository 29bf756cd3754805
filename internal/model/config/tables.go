package config

import (
	"maps"
	"math"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

const tablesURLKey = "tables.url"

// checkTables validates the tables.* keys. The errors omit URLs, into which users may have put credentials.
func (s *Static) checkTables() error {
	if err := s.checkTableCatalog(); err != nil {
		return err
	}
	if s.String(tablesURLKey) == "" {
		return nil
	}

	tables, ok := parseStorageURL(s.String(tablesURLKey))
	if !ok {
		return invalid("Invalid value for configuration tables.url: expected ", StorageURLForms, ".")
	}

	if storage, ok := s.StorageLocation(); ok && tables.overlaps(storage) {
		return invalid("tables.url must not overlap storage.url, because those who query tables could read all backups. ",
			"Choose another bucket, prefix or directory.")
	}
	for _, dir := range append(s.LogDirs(), s.MetadataLogDir()) {
		if abs, err := filepath.Abs(dir); err == nil && tables.overlaps(StorageLocation{Directory: abs}) {
			return invalid("tables.url must not overlap the log directory ", dir, ". Choose another directory.")
		}
	}
	return nil
}

// checkTableCatalog validates the tables.catalog.* keys.
func (s *Static) checkTableCatalog() error {
	const prefix = "tables.catalog."
	// In each pair, the first key requires the second.
	for _, pair := range [][2]string{
		{"warehouse", "url"}, {"token", "url"}, {"client.id", "url"}, {"client.id", "client.secret"}, {"client.secret", "client.id"},
		{"scope", "client.id"}, {"token.url", "client.id"},
	} {
		if s.String(prefix+pair[0]) != "" && s.String(prefix+pair[1]) == "" {
			return invalid(prefix, pair[0], " requires ", prefix, pair[1], ".")
		}
	}

	if s.String(prefix+"token") != "" && s.String(prefix+"client.id") != "" {
		return invalid("Set either tables.catalog.token or tables.catalog.client.id, but not both.")
	}

	for _, key := range []string{prefix + "url", prefix + "token.url"} {
		value := s.String(key)
		if value == "" {
			continue
		}
		if u, err := url.Parse(value); err != nil || !isHTTP(u) || u.User != nil {
			return invalid("Invalid value for configuration ", key, ": expected http[s]://host[:port][/path], without credentials.")
		}
	}
	return nil
}

// overlaps reports whether one location contains the other. It does not follow symbolic links.
func (l StorageLocation) overlaps(other StorageLocation) bool {
	// Only one of Directory and Prefix is set. The final slash keeps "ab" from counting as part of "a".
	a := strings.TrimPrefix(l.Directory+l.Prefix, "/") + "/"
	b := strings.TrimPrefix(other.Directory+other.Prefix, "/") + "/"
	eitherIsRoot := a == "/" || b == "/"
	return l.Bucket == other.Bucket && (eitherIsRoot || strings.HasPrefix(a, b) || strings.HasPrefix(b, a))
}

// ServesTableCatalog reports whether a broker with this configuration opens tables.listener.
func ServesTableCatalog(value func(key string) string) bool {
	return value(tablesURLKey) != "" && value("tables.catalog.url") == "" && value("tables.listener") != "none"
}

// TableRetention converts a value of table.retention.ms to a duration, which is 0 only if there is no limit.
func TableRetention(ms int64) time.Duration {
	if ms < 0 || ms > math.MaxInt64/int64(time.Millisecond) {
		return 0
	}
	return time.Duration(max(1, ms)) * time.Millisecond
}

// DropTableConfigs deletes table.* from a topic's overrides, so that a copy of the topic does not write to the original's table.
// It reports whether there were any.
func DropTableConfigs(overrides map[string]string) bool {
	before := len(overrides)
	maps.DeleteFunc(overrides, func(key, _ string) bool { return strings.HasPrefix(key, "table.") })
	return len(overrides) < before
}

// MatchesTopic reports whether a list of names, and of prefixes that end with *, covers a topic.
func MatchesTopic(patterns []string, topic string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		prefix, wildcard := strings.CutSuffix(pattern, "*")
		return topic == pattern || (wildcard && strings.HasPrefix(topic, prefix))
	})
}
