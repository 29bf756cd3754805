package deadletter

import (
	"encoding/binary"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Origin describes the original position of a dead letter and the error that caused it.
type Origin struct {
	By        string // connect, spring, share, streams or skip
	Topic     string
	Partition int32  // -1 if unknown
	Offset    int64  // -1 if unknown
	Reader    string // connector or group
	Error     string // exception class
	Message   string
	Trace     string
	Attempts  int // delivery attempts; 0 if unknown
	// LastAttempt says how a share group's last attempt ended: released, expired or disconnected. It is "" if that is unknown.
	LastAttempt string
}

// framework describes the dead letter headers of one framework, which share a prefix.
type framework struct {
	by, prefix                              string
	topic, partition, offset                string
	reader, class, message, trace, attempts string
	extraPrefix                             string // prefix of additional headers to strip on redrive
}

func frameworks() []framework {
	return []framework{
		{by: "connect", prefix: "__connect.errors.", topic: "topic", partition: "partition", offset: "offset", reader: "connector.name",
			class: "exception.class.name", message: "exception.message", trace: "exception.stacktrace"},
		{by: "spring", prefix: "kafka_dlt-", topic: "original-topic", partition: "original-partition", offset: "original-offset",
			reader: "original-consumer-group",
			class:  "exception-cause-fqcn", message: "exception-message", trace: "exception-stacktrace", extraPrefix: "retry_topic-"},
		{by: "share", prefix: "__dlq.errors.", topic: "topic", partition: "partition", offset: "offset", reader: "group",
			class: "last.failure", message: "message", attempts: "delivery.count"},
		{by: "streams", prefix: "__streams.errors.", topic: "topic", partition: "partition", offset: "offset",
			class: "exception", message: "message", trace: "stacktrace"},
		{by: "skip", prefix: skipPrefix, topic: "topic", partition: "partition", offset: "offset", reader: "group"},
	}
}

const skipPrefix = "__brolga.skipped."

// Skipped returns the headers for the dead letter of a record that an operator has made a group skip.
func Skipped(r *kgo.Record, group string) []kgo.RecordHeader {
	return append(slices.Clone(r.Headers),
		kgo.RecordHeader{Key: skipPrefix + "topic", Value: []byte(r.Topic)},
		kgo.RecordHeader{Key: skipPrefix + "partition", Value: []byte(strconv.Itoa(int(r.Partition)))},
		kgo.RecordHeader{Key: skipPrefix + "offset", Value: []byte(strconv.FormatInt(r.Offset, 10))},
		kgo.RecordHeader{Key: skipPrefix + "group", Value: []byte(group)})
}

// latestFramework returns the framework that has handled a record's latest failure. Each appends its headers to the existing ones.
func latestFramework(headers []kgo.RecordHeader) (framework, bool) {
	all := frameworks()
	for _, h := range slices.Backward(headers) {
		for _, f := range all {
			if name, ok := strings.CutPrefix(h.Key, f.prefix); ok && name == f.topic && len(h.Value) > 0 {
				return f, true
			}
		}
	}
	return framework{}, false
}

// Of returns the origin described by a record's headers, or nil if there is none. If the record has failed several
// times, it describes the latest failure.
func Of(headers []kgo.RecordHeader) *Origin {
	source, ok := latestFramework(headers)
	if !ok {
		return nil
	}

	values := map[string][]byte{}
	for _, h := range headers {
		if name, ok := strings.CutPrefix(h.Key, source.prefix); ok {
			values[name] = h.Value
		}
	}
	if len(values[source.topic]) == 0 { // a later header with the same name can be empty
		return nil
	}

	origin := &Origin{
		By:        source.by,
		Topic:     string(values[source.topic]),
		Partition: int32(parseNumber(values[source.partition], 4)),
		Offset:    parseNumber(values[source.offset], 8),
		Reader:    string(values[source.reader]),
		Error:     string(values[source.class]),
		Message:   string(values[source.message]),
		Trace:     string(values[source.trace]),

		LastAttempt: string(values["last.attempt"]),
	}
	if source.by == "spring" && origin.Error == "" {
		origin.Error = string(values["exception-fqcn"])
	}
	if n := parseNumber(values[source.attempts], 2); source.attempts != "" && n > 0 {
		origin.Attempts = int(n)
	}
	return origin
}

// parseNumber decodes a number written as decimal text or, as Spring does, as size big-endian bytes if size is 4 or 8. It
// returns -1 if b is neither.
func parseNumber(b []byte, size int) int64 {
	if n, err := strconv.ParseInt(string(b), 10, 64); err == nil && n >= 0 {
		return n
	}
	switch {
	case len(b) == size && size == 4:
		return int64(int32(binary.BigEndian.Uint32(b)))
	case len(b) == size && size == 8:
		return int64(binary.BigEndian.Uint64(b))
	}
	return -1
}

// Without returns the headers except those of the framework that has handled the latest failure. If they were kept, Spring would
// not retry the record. The headers of other frameworks were part of the record that failed.
func Without(headers []kgo.RecordHeader) []kgo.RecordHeader {
	f, ok := latestFramework(headers)
	return slices.DeleteFunc(slices.Clone(headers), func(h kgo.RecordHeader) bool {
		return ok && (strings.HasPrefix(h.Key, f.prefix) || (f.extraPrefix != "" && strings.HasPrefix(h.Key, f.extraPrefix)))
	})
}
