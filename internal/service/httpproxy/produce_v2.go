package httpproxy

import (
	"bytes"
	"cmp"
	"net/http"

	"github.com/twmb/franz-go/pkg/kgo"
)

// v2Request is a produce request. The keys and values of its records are JSON until encode is called.
type v2Request struct {
	records    []*kgo.Record
	key, value v2Schema
}

// v2Schema is the schema of a request's keys or values. The zero value means that the request gives none.
type v2Schema struct {
	id   int32
	text string
}

// parseV2Request parses a body. partition is that of the records that have none.
func parseV2Request(body []byte, partition int32) (*v2Request, error) {
	if len(bytes.TrimSpace(body)) == 0 {
		return nil, fail(codeInvalidPayload, `The request is empty. Send {"records": [{"value": ...}]}.`)
	}

	var parsed struct {
		KeySchema     string `json:"key_schema"`
		KeySchemaID   int32  `json:"key_schema_id"`
		ValueSchema   string `json:"value_schema"`
		ValueSchemaID int32  `json:"value_schema_id"`
		Records       objects[struct {
			Key       jsonValue `json:"key"`
			Value     jsonValue `json:"value"`
			Partition *int32    `json:"partition"`
		}] `json:"records"`
	}
	if err := unmarshal(body, &parsed); err != nil {
		return nil, err
	}
	if len(parsed.Records) == 0 {
		return nil, invalid("Invalid request: records must have at least one element.")
	}

	req := &v2Request{
		key:   v2Schema{id: parsed.KeySchemaID, text: parsed.KeySchema},
		value: v2Schema{id: parsed.ValueSchemaID, text: parsed.ValueSchema},
	}
	for _, r := range parsed.Records {
		req.records = append(req.records, &kgo.Record{Key: r.Key, Value: r.Value, Partition: *cmp.Or(r.Partition, &partition)})
	}
	return req, nil
}

// v2Encoder returns nil if the format needs a schema and the request has none.
func (c *call) v2Encoder(f format, given v2Schema, key bool) (*encoder, error) {
	ref := schemaRef{topic: c.request.PathValue("topic"), key: key, typ: f.schemaType(), id: given.id}
	switch {
	case ref.typ == "" && given != v2Schema{}:
		return nil, invalid("The Content-Type %s has no schemas. Use that of the schema's format, such as %s.", f.mediaType(),
			formatAvro.mediaType())
	case ref.typ == "":
		return &encoder{format: f, key: key}, nil
	case given.id != 0:
		return c.session.schemaEncoder(ref, "")
	case given.text != "":
		return c.session.schemaEncoder(ref, given.text)
	}
	return nil, nil
}

// encode converts all records, so that an invalid one is found before any is written. keys and values may be nil.
func (req *v2Request) encode(keys, values *encoder) error {
	room := 4 * freeBytes // the defaults of a schema can make a record much larger than its JSON
	for i, record := range req.records {
		if record.Key != nil && keys == nil {
			return fail(codeNoKeySchema, "The request has keys, but neither key_schema nor key_schema_id.")
		}
		if record.Value != nil && values == nil {
			return fail(codeNoValueSchema, "The request has values, but neither value_schema nor value_schema_id.")
		}

		room += 4*sizeOf(record) + recordBytes/2
		var keyErr, valueErr error
		record.Key, keyErr = keys.encode(record.Key)
		record.Value, valueErr = values.encode(record.Value)
		if err := cmp.Or(keyErr, valueErr); err != nil {
			return fail(explain(err).Code, "records[%d]: %v", i, err)
		}

		if room -= sizeOf(record); room < 0 {
			return fail(http.StatusRequestEntityTooLarge, "The serialized records are too large. Send fewer in one request.")
		}
	}
	return nil
}

// produceV2 is POST /topics/{topic} and POST /topics/{topic}/partitions/{partition}.
func (c *call) produceV2() (_ any, err error) {
	embedded := embeddedFormat(c.mediaType())
	if c.mediaType() == typeV2 {
		embedded = formatBinary
	}
	if embedded == "" {
		return nil, fail(http.StatusUnsupportedMediaType, "Set the Content-Type to application/vnd.kafka.FORMAT.v2+json, where FORMAT is "+
			"binary, json, avro, protobuf or jsonschema. To write the body as one record, post it to /topics/TOPIC/records.")
	}

	partition := int32(anyPartition)
	if text := c.request.PathValue("partition"); text != "" {
		if partition, err = parsePartition(text); err != nil {
			return nil, err
		}
	}

	body, err := c.readBody(maxBodyBytes)
	if err != nil {
		return nil, err
	}

	// The records are reserved before they are parsed. Each begins with a brace, so there cannot be more records than braces.
	if err := c.reserveRecords(min(bytes.Count(body, []byte("{")), maxRecords)); err != nil {
		return nil, err
	}
	req, err := parseV2Request(body, partition)
	if err != nil {
		return nil, err
	}

	keys, err := c.v2Encoder(embedded, req.key, true)
	if err != nil {
		return nil, err
	}
	values, err := c.v2Encoder(embedded, req.value, false)
	if err != nil {
		return nil, err
	}
	if err := req.encode(keys, values); err != nil {
		return nil, err
	}

	topic := c.request.PathValue("topic")
	for _, r := range req.records {
		if err := cmp.Or(c.session.refuseClearText(topic, keys, r.Key), c.session.refuseClearText(topic, values, r.Value)); err != nil {
			return nil, err
		}
	}

	failed, err := c.produce(topic, req.records)
	if err != nil {
		return nil, err
	}
	_ = c.sendBody(v2Response(req.records, failed, keys, values))
	return nil, nil
}

// reserveRecords accounts for decoded records. A few are free, so that large requests cannot hold up small ones.
func (c *call) reserveRecords(n int) error {
	if n*recordBytes <= freeBytes {
		return nil
	}
	return c.reserve(c.recordSlots, n)
}

// v2Result is the outcome of one record.
type v2Result struct {
	Partition *int32  `json:"partition"`
	Offset    *int64  `json:"offset"`
	Code      *int    `json:"error_code"`
	Error     *string `json:"error"`
}

// v2Response reports the result of each record. If none was written, or access was denied, it is also an error response.
func v2Response(records []*kgo.Record, failed map[*kgo.Record]*apiError, keys, values *encoder) (status int, _ []byte) {
	var overall *apiError
	results := make([]v2Result, len(records))
	for i, r := range records {
		recordErr := failed[r]
		if recordErr == nil {
			results[i] = v2Result{Partition: &r.Partition, Offset: &r.Offset}
			continue
		}

		denied := recordErr.Code == codeUnauthenticated || recordErr.Code == codeForbidden
		if overall == nil && (denied || len(failed) == len(records)) {
			overall = recordErr
		}
		results[i] = v2Result{Code: &recordErr.Code, Error: &recordErr.Message}
		if !denied && recordErr.Code != codeRetriable {
			results[i].Code = new(codeKafka) // a single record can have only four codes in API v2
		}
	}

	status = http.StatusOK
	if overall != nil {
		status = overall.status()
	}
	return status, marshal(struct {
		Offsets       []v2Result `json:"offsets"`
		KeySchemaID   *int32     `json:"key_schema_id"`
		ValueSchemaID *int32     `json:"value_schema_id"`
		*apiError
	}{results, keys.schemaID(), values.schemaID(), overall})
}

// schemaID returns nil if e is nil or has no schema.
func (e *encoder) schemaID() *int32 {
	if e == nil || e.schema == nil {
		return nil
	}
	return &e.id
}
