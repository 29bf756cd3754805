package records

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/client/records/serde"
	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/model/adminapi"
)

// table formats records for a terminal, one per line. The records are a stream, so the key's column widens as they arrive.
type table struct {
	topicWidth int // 0 to omit the column
	keyWidth   int // 0 until the header has been printed
}

// appendRecord appends the line of a record, after the header if it is the first.
func (t *table) appendRecord(b []byte, record *kgo.Record, key, value string) []byte {
	const minKeyWidth, maxKeyWidth = 8, 40
	first := t.keyWidth == 0
	key = wording.Escape(key)
	t.keyWidth = max(t.keyWidth, minKeyWidth, min(utf8.RuneCountInString(key), maxKeyWidth))

	row := func(topic string, partition, offset any, at, key, value string) {
		if t.topicWidth > 0 {
			b = fmt.Appendf(b, "%-*s   ", t.topicWidth, topic)
		}
		b = fmt.Appendf(b, "%-9v   %-8v   %-24s   %-*s   %s\n", partition, offset, at, t.keyWidth, key, value)
	}
	if first {
		row("TOPIC", "PARTITION", "OFFSET", "TIME", "KEY", "VALUE")
	}

	at := "-"
	if record.Timestamp.UnixMilli() >= 0 {
		at = record.Timestamp.UTC().Format("2006-01-02T15:04:05.000Z07:00")
	}
	row(record.Topic, record.Partition, record.Offset, at, key, wording.Escape(value))
	return b
}

// cell returns a key or a value for a table. lacks is the subject whose schema it should have had, or "".
func cell(d records.Decoded, lacks string) string {
	if lacks != "" {
		return "[not " + lacks + "] " + string(d.Text)
	}
	return string(orNull(d.Text))
}

// lackedSubject returns the subject of the topic's keys or values if it exists, but decoded is known not to have been written with it, and
// otherwise "". It counts such records in s.lacking, and warns about the first for each subject.
func (s *consumer) lackedSubject(record *kgo.Record, decoded records.Decoded, key bool) string {
	deserializer := s.selection.ValueDeserializer
	if key {
		deserializer = s.selection.KeyDeserializer
	}
	if decoded.Text == nil || decoded.Problem != "" || (deserializer != "" && deserializer != serde.Auto) {
		return ""
	}

	subject := schema.TopicSubject(record.Topic, key)
	// The registry may not have said which subjects a schema belongs to.
	if decoded.Schema != nil && (decoded.Schema.Subject == subject || decoded.Schema.Subject == "") {
		return ""
	}

	resolved := s.resolveSubject(record.Topic, subject)
	isAlias := resolved != subject // decoded names just one of its schema's subjects, which need not be the alias's target
	if resolved == "" || (decoded.Schema != nil && isAlias) {
		return ""
	}

	s.lacking[subject]++
	if s.lacking[subject] == 1 {
		s.Warn(fmt.Sprintf("The record at offset %d of partition %d was not written with the topic's schema, %s. "+
			"Consumers that expect the schema may fail on it.", record.Offset, record.Partition, subject))
	}
	return subject
}

// resolveSubject asks the registry once for each subject, and returns "" if there is none. After a failure it stops asking, so that
// the records are not held up again.
func (s *consumer) resolveSubject(topic, subject string) string {
	if resolved, asked := s.subjects[subject]; asked || s.noRegistry {
		return resolved
	}
	if s.Subjects(topic) == adminapi.NoSubjects {
		s.subjects[subject] = ""
		return ""
	}

	registry, err := s.Cluster.Registry()
	if err == nil {
		ctx, cancel := context.WithTimeout(s.Context(), min(s.Timeout, process.SlowResponse))
		defer cancel()
		s.subjects[subject], err = registry.ResolveSubject(ctx, subject)
	}

	s.noRegistry = err != nil
	if err != nil && !errors.Is(err, native.ErrNoRegistry) {
		s.Warn(fmt.Sprintf("The records are not checked against the topic's schema: %v", withoutCode(err)))
	}
	return s.subjects[subject]
}

// summarizeLacking counts the records without the topic's schema, of which only the first has been reported.
func (s *consumer) summarizeLacking() {
	for _, subject := range slices.Sorted(maps.Keys(s.lacking)) {
		if n := s.lacking[subject]; n > 1 {
			s.Warn(fmt.Sprintf("%d records were not written with the schema %s.", n, subject))
		}
	}
}
