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
	r, err := recordOf(query)
	if err := cmp.Or(rawErr, tombstoneErr, err); err != nil {
		return nil, err
	}

	if embeddedFormat(c.mediaType()) != "" {
		return nil, fail(http.StatusUnsupportedMediaType, "This endpoint writes the whole body as one record. Post the records of API v2 "+
			"to /topics/TOPIC.")
	}
	if r.Value, err = c.readBody(maxBodyBytes); err != nil {
		return nil, err
	}
	if tombstone {
		if r.Key == nil || len(r.Value) > 0 {
			return nil, fail(http.StatusBadRequest, "A tombstone needs a key and an empty body.")
		}
		r.Value = nil
	}

	result := object{}
	if !raw {
		if r.Key, err = c.applyTopicSchema(r.Key, "key", result); err != nil {
			return nil, err
		}
		if r.Value, err = c.applyTopicSchema(r.Value, "value", result); err != nil {
			return nil, err
		}
	}

	failed, err := c.produce(c.r.PathValue("topic"), []*kgo.Record{r})
	if err != nil {
		return nil, err
	}
	if e := failed[r]; e != nil {
		return nil, e
	}

	result["topic"] = r.Topic
	result["partition"] = r.Partition
	result["offset"] = r.Offset
	return result, nil
}

// recordOf returns a record with the key, the partition and the headers in a query.
func recordOf(query url.Values) (r *kgo.Record, err error) {
	r = &kgo.Record{Partition: anyPartition}
	if query.Has("key") {
		r.Key = []byte(query.Get("key"))
	}
	if query.Has("partition") {
		if r.Partition, err = parsePartition(query.Get("partition")); err != nil {
			return nil, badParameter("partition", "a number")
		}
	}
	for _, header := range query["header"] {
		name, value, ok := strings.Cut(header, ":")
		if !ok {
			return nil, badParameter("header", "NAME:VALUE")
		}
		r.Headers = append(r.Headers, kgo.RecordHeader{Key: name, Value: []byte(value)})
	}
	return r, nil
}

// applyTopicSchema serializes a key or a value with the latest version of the topic's subject, if there is one, as brolga produce
// does. It adds the schema's ID to result.
func (c *call) applyTopicSchema(data []byte, part string, result object) ([]byte, error) {
	if data == nil || c.session.registry == nil {
		return data, nil
	}

	e, err := c.session.schemaEncoder(schemaRef{topic: c.r.PathValue("topic"), key: part == "key"}, "")
	switch {
	case errors.Is(err, errNoSubject):
		return data, nil
	case hasCode(err, codeTopicNotFound):
		return nil, err
	case err == nil:
		result[part+"_schema_id"] = e.id
		e.plain = true
		data, err = e.serialize(data)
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
