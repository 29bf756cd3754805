package httpproxy

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/go-json-experiment/json/jsontext"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/brolga-io/brolga/internal/client/records/serde"
	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
)

// format is how keys and values are embedded in JSON, spelled as in API v3.
type format string

const (
	formatBinary     format = "BINARY"
	formatJSON       format = "JSON"
	formatString     format = "STRING"
	formatAvro       format = "AVRO"
	formatProtobuf   format = "PROTOBUF"
	formatJSONSchema format = "JSONSCHEMA"
)

// schemaType returns "" for a format without schemas.
func (f format) schemaType() schema.Type {
	switch f {
	case formatAvro, formatProtobuf:
		return schema.Type(f)
	case formatJSONSchema:
		return schema.JSON
	}
	return ""
}

func formatOf(t schema.Type) format {
	if t == schema.JSON {
		return formatJSONSchema
	}
	return format(t)
}

func (f format) isV2() bool { return f == formatBinary || f == formatJSON || f.schemaType() != "" }

func (f format) mediaType() string {
	return "application/vnd.kafka." + strings.ToLower(string(f)) + ".v2+json"
}

// embeddedFormat returns the format that a media type of API v2 names, or "".
func embeddedFormat(mediaType string) format {
	name, hasPrefix := strings.CutPrefix(mediaType, "application/vnd.kafka.")
	name, hasSuffix := strings.CutSuffix(name, ".v2+json")
	if f := format(strings.ToUpper(name)); hasPrefix && hasSuffix && f.isV2() {
		return f
	}
	return ""
}

// schemaRef selects a schema by its ID, its version or its text. With none of those, it selects the latest version.
type schemaRef struct {
	topic       string
	key         bool
	subject     string // if it is "", strategy determines the subject
	strategy    schema.Strategy
	id, version int32
	typ         schema.Type       // the type that the schema must have, or ""
	digest      [sha256.Size]byte // of the schema's text, if that selects it; a schemaRef is a cache key
}

// registered is a version of a subject. The zero value means that the subject has none.
type registered struct {
	id      int32
	subject string
	version int
}

// encoder converts embedded keys or values to bytes.
type encoder struct {
	format format
	key    bool
	registered
	schema *schema.Schema // nil for a format without schemas
	// plain rejects an Avro decimal in quotes, which Avro's JSON encoding, and so Confluent's API, takes for bytes.
	plain bool
}

// encode returns nil for a value that is null or missing. In that case, e may be nil.
func (e *encoder) encode(value jsonValue) ([]byte, error) {
	switch {
	case value != nil && e.key && e.format == formatJSON: // the bytes of a key select its partition and identify it in compaction
		return normalizeEscapes(value), nil
	case value == nil || e.format == formatJSON:
		return value, nil
	case e.schema != nil:
		return e.serialize(value)
	}

	text, err := jsontext.AppendUnquote(make([]byte, 0, len(value)), value)
	if err != nil {
		notString := fail(http.StatusBadRequest, "Data in the format %s must be a JSON string, not %.50s.", e.format, value)
		return nil, cmp.Or[error](checkSurrogates(jsontext.Value(value)), notString)
	}
	if e.format == formatString {
		return text, nil
	}

	data, err := base64.RawStdEncoding.AppendDecode([]byte{}, bytes.TrimRight(text, "=")) // the padding is optional
	if err != nil {
		return nil, fail(http.StatusBadRequest, "Binary data must be in base64, which %.50s is not.", value)
	}
	return data, nil
}

// serialize converts JSON with the schema.
func (e *encoder) serialize(text []byte) ([]byte, error) {
	if err := e.schema.WriteErr; err != nil {
		return nil, fail(codeSerialization, "The data cannot be serialized with schema %d (subject %s): %v.", e.id, e.subject, err)
	}
	if err := checkSurrogates(text); err != nil {
		return nil, err
	}

	encode := e.schema.Encode
	if e.plain {
		encode = e.schema.EncodePlain
	}
	data, err := serde.Convert(text, func(text []byte) ([]byte, error) { return encode(text, nil) })
	if err != nil {
		return nil, fail(codeSchemaMismatch, "The data does not match schema %d (subject %s): %v", e.id, e.subject, err)
	}

	if len(data) > 4*(len(text)+freeBytes) { // no memory has been reserved for it
		return nil, fail(http.StatusRequestEntityTooLarge, "The defaults of schema %d make the record too large. Give the fields.", e.id)
	}
	return append(e.schema.Type().AppendID(nil, schema.ID{Number: e.id}, nil), data...), nil
}

var (
	errNoRegistry = fail(codeSerialization, "The proxy has no schema registry. Set schema.registry.listener or, for a standalone proxy, "+
		"schema.registry.url.")
	errNoSubject = fail(codeSerialization, "The subject has no schema. Register one, or give the schema in the request.")
)

// schemaEncoder returns the encoder for a schema. If text is not "", it registers that unless the subject has it. It returns
// errNoSubject if the latest version is selected and there is none.
func (ss *session) schemaEncoder(ref schemaRef, text string) (*encoder, error) {
	if ss.registry == nil {
		return nil, errNoRegistry
	}
	if err := checkTopicName(ref.topic); err != nil {
		return nil, err
	}
	if len(ref.subject) > 1024 || len(text) > schema.MaxSchemaSize {
		return nil, fail(codeInvalidSchema, "Invalid schema: the subject or the schema is too long.")
	}

	ctx, cancel := ss.server.requestContext()
	defer cancel()

	// The latest version changes whenever a schema is registered, so it is cached for a shorter time.
	maxAge := 10 * time.Second
	if text != "" {
		ref.digest = sha256.Sum256([]byte(text))
	} else if ref.id == 0 && ref.version == 0 {
		maxAge = time.Second
	}

	found, err := ss.schemas.get(ref, maxAge, func() (registered, error) { return ss.findSchema(ctx, ref, text) })
	if err != nil {
		return nil, registryError(err)
	}
	if found.id == 0 {
		return nil, errNoSubject
	}

	parsed, err := ss.registry.Schema(ctx, schema.ID{Number: found.id}, found.subject)
	if err != nil {
		return nil, registryError(err)
	}
	if ref.typ != "" && ref.typ != parsed.Type() {
		return nil, fail(codeInvalidSchema, "Invalid schema: schema %d has the type %s, not %s.", found.id, parsed.Type(), ref.typ)
	}

	return &encoder{format: formatOf(parsed.Type()), registered: found, schema: parsed}, nil
}

// findSchema asks the registry for the version that ref selects, and registers text if the subject does not have it. It returns the zero
// value, which can be cached unlike an error, if the latest version is selected and there is none.
func (ss *session) findSchema(ctx context.Context, ref schemaRef, text string) (_ registered, err error) {
	definition := schemaclient.Definition{Type: ref.typ, Schema: text}
	if ref.id != 0 {
		if definition, err = ss.registry.Definition(ctx, schema.ID{Number: ref.id}, ref.subject); err != nil {
			return registered{}, err
		}
	}

	subject, err := ss.subjectOf(ctx, ref, definition)
	if err != nil {
		return registered{}, err
	}

	var found schemaclient.Definition
	if definition.Schema == "" {
		found, err = ss.registry.Version(ctx, subject, cmp.Or(int(ref.version), schemaclient.Latest))
		if ref.version == 0 && schemaclient.IsNotFound(err) {
			return registered{}, nil
		}
		return registered{id: found.ID, subject: subject, version: found.Version}, err
	}

	// Looking a schema up needs fewer permissions than registering it.
	found, err = ss.registry.Lookup(ctx, subject, schemaclient.Definition{
		Type: definition.Type, Schema: definition.Schema, References: definition.References,
	})
	switch {
	case schemaclient.IsNotFound(err) && ref.id != 0:
		return registered{}, fail(codeSerialization, "Schema %d is not registered under the subject %s.", ref.id, subject)
	case schemaclient.IsNotFound(err):
		found, err = ss.registry.Register(ctx, subject, definition)
	}
	return registered{id: cmp.Or(ref.id, found.ID), subject: subject, version: found.Version}, err
}

// subjectOf applies the subject name strategy. definition is empty unless the schema was selected by its ID or its text.
func (ss *session) subjectOf(ctx context.Context, ref schemaRef, definition schemaclient.Definition) (string, error) {
	if ref.subject != "" || ref.strategy == schema.TopicName {
		return cmp.Or(ref.subject, schema.TopicSubject(ref.topic, ref.key)), nil
	}

	if definition.Schema == "" {
		return "", fail(http.StatusBadRequest, "This subject_name_strategy needs a schema or a schema_id.")
	}
	parsed, err := ss.registry.Parse(ctx, definition)
	if err != nil {
		return "", err
	}
	subject := ref.strategy.Subject(ref.topic, ref.key, parsed, nil)
	if subject == "" {
		return "", fail(codeInvalidSchema, "Invalid schema: the subject_name_strategy needs a schema with a name.")
	}
	return subject, nil
}

// registryError converts the error of a registry request, or of parsing or applying a schema, to one for the client.
func registryError(err error) *apiError {
	own, explained := errors.AsType[*apiError](err)
	response, rejected := errors.AsType[*sr.ResponseError](err)
	switch {
	case explained:
		return own
	case rejected && (response.StatusCode == http.StatusUnauthorized || response.StatusCode == http.StatusForbidden):
		return fail(codeForbidden, "The schema registry denied access: %v", err)
	case schemaclient.IsOutage(err) || (rejected && response.StatusCode >= http.StatusInternalServerError):
		return fail(codeRegistryFailed, "The schema registry is unavailable: %v", err)
	case !rejected || response.ErrorCode == sr.ErrInvalidSchema.Code:
		return fail(codeInvalidSchema, "Invalid schema: %v", err)
	}
	return fail(codeSerialization, "The schema registry rejected the request: %v", err)
}
