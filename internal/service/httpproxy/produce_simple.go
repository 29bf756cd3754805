package httpproxy

import (
	"cmp"
	"errors"
	"net/http"
	"net/url"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

// postRecord writes the body as the value of one record.
func (c *call) postRecord() (any, error) {
	query, err := c.parameters([]string{"key", "partition", "raw", "tombstone"}, "header")
	if err != nil {
		return nil, err
	}
	raw, rawErr := flag(query, "raw", false)
	tombstone, tombstoneErr := flag(query, "tombstone", false)
	record, err := recordOf(query)
	if err := cmp.Or(rawErr, tombstoneErr, err); err != nil {
		return nil, err
	}

	if embeddedFormat(c.mediaType()) != "" {
		return nil, fail(http.StatusUnsupportedMediaType, "This endpoint writes the whole body as one record. Post the records of API v2 "+
			"to /topics/TOPIC.")
	}
	if record.Value, err = c.readBody(maxBodyBytes); err != nil {
		return nil, err
	}
	if tombstone {
		if record.Key == nil || len(record.Value) > 0 {
			return nil, fail(http.StatusBadRequest, "A tombstone needs a key and an empty body.")
		}
		record.Value = nil
	}

	result := object{}
	if !raw {
		if record.Key, err = c.applyTopicSchema(record.Key, "key", result); err != nil {
			return nil, err
		}
		if record.Value, err = c.applyTopicSchema(record.Value, "value", result); err != nil {
			return nil, err
		}
	}

	failed, err := c.produce(c.request.PathValue("topic"), []*kgo.Record{record})
	if err != nil {
		return nil, err
	}
	if e := failed[record]; e != nil {
		return nil, e
	}

	result["topic"] = record.Topic
	result["partition"] = record.Partition
	result["offset"] = record.Offset
	return result, nil
}

// recordOf returns a record with the key, the partition and the headers in a query.
func recordOf(query url.Values) (record *kgo.Record, err error) {
	record = &kgo.Record{Partition: anyPartition}
	if query.Has("key") {
		record.Key = []byte(query.Get("key"))
	}
	if query.Has("partition") {
		if record.Partition, err = parsePartition(query.Get("partition")); err != nil {
			return nil, badParameter("partition", "a number")
		}
	}
	for _, header := range query["header"] {
		name, value, ok := strings.Cut(header, ":")
		if !ok {
			return nil, badParameter("header", "NAME:VALUE")
		}
		record.Headers = append(record.Headers, kgo.RecordHeader{Key: name, Value: []byte(value)})
	}
	return record, nil
}

// applyTopicSchema serializes a key or a value with the latest version of the topic's subject, if there is one, as brolga produce
// does. It adds the schema's ID to result.
func (c *call) applyTopicSchema(data []byte, part string, result object) ([]byte, error) {
	if data == nil {
		return nil, nil
	}

	ref := schemaRef{topic: c.request.PathValue("topic"), key: part == "key"}
	if c.session.registry == nil {
		return data, c.session.checkStoredSubject(ref.topic, part)
	}

	enc, err := c.session.schemaEncoder(ref, "")
	switch {
	case errors.Is(err, errNoSubject):
		return data, nil
	case err != nil:
		return nil, err // raw=true is not suggested, because the schema may encrypt
	}

	result[part+"_schema_id"] = enc.id
	enc.plain = true
	data, err = enc.serialize(data)
	if enc.schema.WriteErr != nil {
		return nil, err // raw=true would store in clear text what a rule encrypts
	}

	// raw=true applies to the whole record, so it is not suggested if that would also bypass the schema of the other part.
	switch {
	case part == "key" && hasCode(err, codeSchemaMismatch):
		return nil, fail(codeSchemaMismatch, "%.800v. The key must be JSON, so a string needs quotes, as in key=%%22alice%%22.", err)
	case part == "value" && err != nil && result["key_schema_id"] == nil:
		return nil, fail(explain(err).Code, "%.800v To write the value without a schema, add raw=true.", err)
	}
	return data, err
}
