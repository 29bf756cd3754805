package httpproxy

import (
	"bytes"
	"cmp"
	"net/http"
	"strconv"

	"github.com/twmb/franz-go/pkg/kgo"
)

// v2Request is a produce request. The keys and values of its records are JSON until encode is called.
type v2Request struct {
	records    []*kgo.Record
	key, value v2Schema
}

type v2Schema struct {
	id   int32
	text string
}

// parseV2Request parses a body. partition is that of the records that have none.
func parseV2Request(body []byte, partition int32) (*v2Request, error) {
	if len(bytes.TrimSpace(body)) == 0 {
		return nil, fail(codeInvalidPayload, `The request is empty. Send {"records": [{"value": ...}]}.`)
	}
	req := &v2Request{}
	err := scanAll(body, func(s *scanner) error {
		return s.members("the body", func(name string) error {
			if name == "records" {
				return s.elements(name, maxRecords-len(req.records), func() error { return req.addRecord(s, partition) })
			}
			v, err := s.value()
			return cmp.Or(err, req.setSchema(name, v))
		})
	})
	if err == nil && len(req.records) == 0 {
		err = invalid("Invalid request: records must have at least one element.")
	}
	return req, err
}

func (req *v2Request) setSchema(name string, v jsonValue) (err error) {
	switch name {
	case "key_schema":
		req.key.text, err = stringField(name, v)
	case "value_schema":
		req.value.text, err = stringField(name, v)
	case "key_schema_id":
		req.key.id, err = numberField(name, v)
	case "value_schema_id":
		req.value.id, err = numberField(name, v)
	default:
		err = unknownField(name)
	}
	return err
}

func (req *v2Request) addRecord(s *scanner, partition int32) error {
	r := &kgo.Record{Partition: partition}
	req.records = append(req.records, r)
	return s.fields("a record", func(name string, v jsonValue) (err error) {
		switch name {
		case "key":
			r.Key = v
		case "value":
			r.Value = v
		case "partition":
			r.Partition, err = numberField(name, v)
		default:
			err = unknownField(name)
		}
		return err
	})
}

// v2Encoder returns nil if the format needs a schema and the request has none.
func (c *call) v2Encoder(f format, s v2Schema, key bool) (*encoder, error) {
	ref := schemaRef{topic: c.r.PathValue("topic"), key: key, typ: f.schemaType(), id: s.id}
	switch {
	case ref.typ == "" && s != v2Schema{}:
		return nil, invalid("The Content-Type %s has no schemas. Use that of the schema's format, such as %s.", f.mediaType(),
			formatAvro.mediaType())
	case ref.typ == "":
		return &encoder{format: f}, nil
	case s.id != 0:
		return c.session.schemaEncoder(ref, "")
	case s.text != "":
		return c.session.schemaEncoder(ref, s.text)
	}
	return nil, nil
}

// encode converts all records, so that an invalid one is found before any is written. keys and values may be nil.
func (req *v2Request) encode(keys, values *encoder) error {
	room := 4 * freeBytes // the defaults of a schema can make a record much larger than its JSON
	for i, r := range req.records {
		if r.Key != nil && keys == nil {
			return fail(codeNoKeySchema, "The request has keys, but neither key_schema nor key_schema_id.")
		}
		if r.Value != nil && values == nil {
			return fail(codeNoValueSchema, "The request has values, but neither value_schema nor value_schema_id.")
		}
		room += 4*sizeOf(r) + recordBytes/2
		var keyErr, valueErr error
		r.Key, keyErr = keys.encode(r.Key)
		r.Value, valueErr = values.encode(r.Value)
		if err := cmp.Or(keyErr, valueErr); err != nil {
			return fail(explain(err).Code, "records[%d]: %v", i, err)
		}
		if room -= sizeOf(r); room < 0 {
			return fail(http.StatusRequestEntityTooLarge, "The serialized records are too large. Send fewer in one request.")
		}
	}
	return nil
}

func (c *call) produceV2() (_ any, err error) {
	f := embeddedFormat(c.mediaType())
	if c.mediaType() == typeV2 {
		f = formatBinary
	}
	if f == "" {
		return nil, fail(http.StatusUnsupportedMediaType, "Set the Content-Type to application/vnd.kafka.FORMAT.v2+json, where FORMAT is "+
			"binary, json, avro, protobuf or jsonschema. To write the body as one record, post it to /topics/TOPIC/records.")
	}
	partition := int32(anyPartition)
	if text := c.r.PathValue("partition"); text != "" {
		if partition, err = parsePartition(text); err != nil {
			return nil, err
		}
	}
	body, err := c.readBody(maxBodyBytes)
	if err != nil {
		return nil, err
	}
	if err := c.reserveRecords(min(bytes.Count(body, []byte("{")), maxRecords)); err != nil {
		return nil, err
	}
	req, err := parseV2Request(body, partition)
	if err != nil {
		return nil, err
	}
	keys, err := c.v2Encoder(f, req.key, true)
	if err != nil {
		return nil, err
	}
	values, err := c.v2Encoder(f, req.value, false)
	if err != nil {
		return nil, err
	}
	if err := req.encode(keys, values); err != nil {
		return nil, err
	}
	failed, err := c.produce(c.r.PathValue("topic"), req.records)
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

// v2Response reports the result of each record. If none was written, or access was denied, it is also an error response.
func v2Response(records []*kgo.Record, failed map[*kgo.Record]*apiError, keys, values *encoder) (status int, _ []byte) {
	var overall *apiError
	out := append(make([]byte, 0, 72*len(records)+100), `{"offsets":[`...)
	for i, r := range records {
		if i > 0 {
			out = append(out, ',')
		}
		e := failed[r]
		if e == nil {
			out = strconv.AppendInt(append(out, `{"partition":`...), int64(r.Partition), 10)
			out = strconv.AppendInt(append(out, `,"offset":`...), r.Offset, 10)
			out = append(out, `,"error_code":null,"error":null}`...)
			continue
		}
		denied := e.Code == codeUnauthenticated || e.Code == codeForbidden
		if overall == nil && (denied || len(failed) == len(records)) {
			overall = e
		}
		code := e.Code
		if !denied && code != codeRetriable {
			code = codeKafka
		}
		out = append(out, bytes.TrimSpace(marshal(object{"partition": nil, "offset": nil, "error_code": code, "error": e.Message}))...)
	}
	out = appendSchemaID(append(out, `],"key_schema_id":`...), keys)
	out = appendSchemaID(append(out, `,"value_schema_id":`...), values)
	if overall != nil {
		return overall.status(), append(append(out, ','), marshal(overall)[1:]...)
	}
	return http.StatusOK, append(out, "}\n"...)
}

func appendSchemaID(out []byte, e *encoder) []byte {
	if e == nil || e.schema == nil {
		return append(out, "null"...)
	}
	return strconv.AppendInt(out, int64(e.id), 10)
}
