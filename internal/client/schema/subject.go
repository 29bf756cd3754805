package schema

import (
	"fmt"
	"strings"
)

// Strategy is one of Confluent's subject name strategies, which determine the subject that a record's schema is
// registered under.
type Strategy uint8

// The subject name strategies.
const (
	TopicName       Strategy = iota // <topic>-key or <topic>-value
	RecordName                      // the record's full name
	TopicRecordName                 // <topic>-<the record's full name>
)

// ParseStrategy returns the strategy with a Java class name, which may be unqualified.
func ParseStrategy(class string) (Strategy, error) {
	switch strings.TrimPrefix(class, "io.confluent.kafka.serializers.subject.") {
	case "TopicNameStrategy":
		return TopicName, nil
	case "RecordNameStrategy":
		return RecordName, nil
	case "TopicRecordNameStrategy":
		return TopicRecordName, nil
	}
	return 0, fmt.Errorf("unknown subject name strategy %s: use TopicNameStrategy, RecordNameStrategy or TopicRecordNameStrategy", class)
}

// TopicSubject returns the subject of a topic's keys or values under TopicName.
func TopicSubject(topic string, key bool) string {
	if key {
		return topic + "-key"
	}
	return topic + "-value"
}

// Subject returns the subject for a key or value that is written with schema s. It returns "" if the strategy needs a
// record name and the schema has none.
func (st Strategy) Subject(topic string, key bool, s *Schema, message []int) string {
	if st == TopicName {
		return TopicSubject(topic, key)
	}

	name := s.RecordName(message)
	if name == "" || st == RecordName {
		return name
	}
	return topic + "-" + name
}
