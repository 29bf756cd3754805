package messages

// Confluent's kafka-avro-, kafka-protobuf- and kafka-json-schema-console-producer and -consumer are Kafka's console
// tools with a different default line reader or formatter.

import (
	"cmp"
	"context"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
)

const (
	readerSuffix    = "MessageReader"
	formatterSuffix = "MessageFormatter"
)

// schemaClass returns the name of Confluent's line reader or formatter class.
func schemaClass(t schema.Type, suffix string) string {
	name := map[schema.Type]string{schema.Avro: "Avro", schema.Protobuf: "protobuf.Protobuf", schema.JSON: "json.JsonSchema"}[t]
	return "io.confluent.kafka.formatter." + name + suffix
}

// schemaTypeOf is the inverse of schemaClass.
func schemaTypeOf(class, suffix string) (schema.Type, bool) {
	for _, t := range []schema.Type{schema.Avro, schema.Protobuf, schema.JSON} {
		if class == schemaClass(t, suffix) {
			return t, true
		}
	}
	return "", false
}

// SchemaProducer returns the console producer for a schema type, such as kafka-avro-console-producer.
func SchemaProducer(t schema.Type) func(*process.Env, []string) int {
	return func(env *process.Env, args []string) int {
		o := newProducerOptions()
		o.lineReader.DefaultsTo(schemaClass(t, readerSuffix))
		o.schemaTool = true
		return runConsoleProducer(env, o, args)
	}
}

// SchemaConsumer returns the console consumer for a schema type, such as kafka-avro-console-consumer. Each of them
// decodes all three types.
func SchemaConsumer(t schema.Type) func(*process.Env, []string) int {
	return func(env *process.Env, args []string) int {
		o := newConsumerOptions()
		o.formatter.DefaultsTo(schemaClass(t, formatterSuffix))
		o.schemaTool = true
		return runConsoleConsumer(env, o, args)
	}
}

// newSchemaFormatter returns a formatter that prints records as JSON, like Confluent's SchemaMessageFormatter.
func newSchemaFormatter(env *process.Env, props connection.Props) (recordFormatter, error) {
	registry, err := connection.NewRegistry(props, env.Now)
	if err != nil {
		return nil, err
	}

	// Without a deserializer of its own, a key is decoded with its schema, which is what Confluent's deserializers do.
	if strings.HasPrefix(props["key.deserializer"], "io.confluent.kafka.serializers.") {
		delete(props, "key.deserializer")
	}
	f := newDefaultFormatter(env, props)

	printIDs, idSeparator := isTrue(props["print.schema.ids"]), cmp.Or(props["schema.id.separator"], "\t")
	f.withSchema = func(r *kgo.Record, key bool) (string, error) {
		text, id := f.nullLiteral, f.nullLiteral
		if data := schemaclient.DataOf(r, key); data.Bytes != nil {
			framed, err := registry.Unframe(env.UntilStopped(), data)
			var decoded []byte
			if err == nil {
				decoded, err = framed.Schema.Decode(framed.Payload, framed.Message)
			}
			if err != nil {
				return "", deserializationError(r, key, err)
			}
			text, id = string(decoded), framed.ID.String()
		}

		if printIDs {
			text += idSeparator + id
		}
		return text, nil
	}
	return f, nil
}

func deserializationError(r *kgo.Record, key bool, err error) error {
	hint := ""
	if key && err == schemaclient.ErrNoSchemaID {
		hint = "; for string keys, add --key-deserializer org.apache.kafka.common.serialization.StringDeserializer"
	}
	return serializationError(fmt.Sprintf("Failed to deserialize the %s of %s-%d at offset %d: %v%s",
		partName(key), r.Topic, r.Partition, r.Offset, connection.ExplainRegistryError(err), hint))
}

func partName(key bool) string {
	if key {
		return "key"
	}
	return "value"
}

// schemaReader parses lines like lineReader and then serializes the key and the value, like Confluent's
// SchemaMessageReader.
type schemaReader struct {
	lines      *lineReader
	key, value serializer // key is nil unless parse.key is set
}

// serializer converts the text of a key or value. It may add a header to the record.
type serializer func(r *kgo.Record, text []byte) ([]byte, error)

func newSchemaReader(env *process.Env, t schema.Type, topic string, props connection.Props) (*schemaReader, error) {
	lines, err := newLineReader(topic, props)
	if err != nil {
		return nil, err
	}
	registry, err := connection.NewRegistry(props, env.Now)
	if err != nil {
		return nil, err
	}

	r := &schemaReader{lines: lines}
	settings := serializerSettings{ctx: env.UntilGraceExpires(), registry: registry, props: props, t: t, topic: topic}
	if r.value, err = settings.serializer(); err != nil || !lines.parseKey {
		return r, err
	}

	if class := props["key.serializer"]; class != "" && !strings.HasPrefix(class, "io.confluent.kafka.serializers.") {
		r.key, err = plainSerializer(class)
		return r, err
	}

	settings.key = true
	r.key, err = settings.serializer()
	return r, err
}

func (s *schemaReader) record(line string) (*kgo.Record, error) {
	r, err := s.lines.record(line)
	if err != nil {
		return nil, err
	}

	failed := func(key bool, err error) error {
		return serializationError(fmt.Sprintf("Failed to serialize the %s on line number %d: %v",
			partName(key), s.lines.line, connection.ExplainRegistryError(err)))
	}

	if r.Key != nil {
		if r.Key, err = s.key(r, r.Key); err != nil {
			return nil, failed(true, err)
		}
	}
	if r.Value != nil {
		if r.Value, err = s.value(r, r.Value); err != nil {
			return nil, failed(false, err)
		}
	}
	return r, nil
}

// plainSerializer returns one of Kafka's serializers for keys that have no schema.
func plainSerializer(class string) (serializer, error) {
	name := strings.TrimPrefix(class, "org.apache.kafka.common.serialization.")
	if name == "StringSerializer" {
		return func(_ *kgo.Record, text []byte) ([]byte, error) { return text, nil }, nil
	}

	size := map[string]int{"ShortSerializer": 2, "IntegerSerializer": 4, "LongSerializer": 8}[name]
	if size == 0 {
		return nil, connection.ConfigError("Invalid value " + class + " for configuration key.serializer: " +
			"use Kafka's StringSerializer, ShortSerializer, IntegerSerializer or LongSerializer")
	}
	return func(_ *kgo.Record, text []byte) ([]byte, error) {
		n, err := strconv.ParseInt(string(text), 10, 8*size)
		return binary.BigEndian.AppendUint64(nil, uint64(n))[8-size:], err // the low size bytes
	}, nil
}

// serializerSettings are the reader properties for either keys or values.
type serializerSettings struct {
	ctx      context.Context
	registry *schemaclient.Client
	props    connection.Props
	t        schema.Type
	topic    string
	key      bool
}

// name returns the name of the property for keys or values, such as value.schema.
func (s serializerSettings) name(suffix string) string { return partName(s.key) + "." + suffix }

func (s serializerSettings) get(suffix string) string { return s.props[s.name(suffix)] }

// serializer parses the schema. As in Confluent's tools, the schema is registered only once a valid record is entered.
func (s serializerSettings) serializer() (serializer, error) {
	strategy, err := schema.ParseStrategy(cmp.Or(s.get("subject.name.strategy"), "TopicNameStrategy"))
	if err != nil {
		return nil, connection.ConfigError(err.Error())
	}

	d, parsed, err := s.definition()
	if err != nil {
		return nil, err
	}
	message, err := s.message(parsed)
	if err != nil {
		return nil, err
	}

	subject := strategy.Subject(s.topic, s.key, parsed, message)
	if subject == "" {
		return nil, connection.ConfigError(s.name("subject.name.strategy") + " requires a schema that has a record name")
	}

	// The subject may depend on the schema's record name, so its latest version can be fetched only now.
	if s.useLatest() {
		if d, parsed, err = s.latest(subject); err != nil {
			return nil, err
		}
		if message, err = s.message(parsed); err != nil {
			return nil, err
		}
	}

	inHeader := strings.HasSuffix(s.get("schema.id.serializer"), "HeaderSchemaIdSerializer")
	var id []byte // the encoded schema ID; nil until the first valid record
	return func(r *kgo.Record, text []byte) ([]byte, error) {
		payload, err := parsed.Encode(text, message)
		if err != nil {
			return nil, err
		}

		if id == nil {
			registered, err := s.register(subject, d, parsed, inHeader)
			if err != nil {
				return nil, err
			}
			id = s.t.AppendID(nil, registered, message)
		}

		if inHeader {
			r.Headers = append(r.Headers, kgo.RecordHeader{Key: schema.Header(s.key), Value: id})
			return append([]byte{}, payload...), nil // an empty payload is not null
		}
		return slices.Concat(id, payload), nil
	}, nil
}

func (s serializerSettings) autoRegister() bool {
	return isTrue(cmp.Or(s.props["auto.register"], s.props["auto.register.schemas"], "true"))
}

// useLatest reports whether records are written with the subject's latest version. Confluent's tools also require
// a schema in this case; here it is optional.
func (s serializerSettings) useLatest() bool {
	given := s.get("schema")+s.get("schema.file")+s.get("schema.id") != ""
	return isTrue(s.props["use.latest.version"]) && (!s.autoRegister() || !given)
}

// definition returns the schema that the properties specify: by ID, as text, in a file or as the latest version, in this order of
// precedence.
func (s serializerSettings) definition() (d schemaclient.Definition, parsed *schema.Schema, err error) {
	d = schemaclient.Definition{Type: s.t, Schema: s.get("schema")}
	switch {
	case s.get("schema.id") != "":
		id, err := strconv.ParseInt(s.get("schema.id"), 10, 32)
		if err != nil {
			return d, nil, connection.ConfigError("Invalid value " + s.get("schema.id") + " for configuration " + s.name("schema.id"))
		}
		if d, err = s.registry.Definition(s.ctx, schema.ID{Number: int32(id)}, schema.TopicSubject(s.topic, s.key)); err != nil {
			return d, nil, serializationError(fmt.Sprintf("Error retrieving schema for id %d: %v", id, connection.ExplainRegistryError(err)))
		}
		parsed, err = s.parse(d)
		return d, parsed, err
	case d.Schema != "":
	case s.get("schema.file") != "":
		text, err := os.ReadFile(s.get("schema.file"))
		if err != nil {
			return d, nil, connection.ConfigError("Error reading schema: " + err.Error())
		}
		d.Schema = string(text)
	case s.useLatest():
		return s.latest(schema.TopicSubject(s.topic, s.key))
	default:
		return d, nil, connection.ConfigError(fmt.Sprintf("Must provide the %s schema in either %s, %s, or %s",
			partName(s.key), s.name("schema"), s.name("schema.id"), s.name("schema.file")))
	}

	// A schema that is given as text or in a file takes its other parts from the properties.
	for suffix, into := range map[string]any{"refs": &d.References, "metadata": &d.Metadata, "rule.set": &d.RuleSet} {
		if text := s.get(suffix); text != "" {
			if err := json.Unmarshal([]byte(text), into); err != nil {
				return d, nil, connection.ConfigError("Invalid value for configuration " + s.name(suffix) + ": " + err.Error())
			}
		}
	}

	parsed, err = s.parse(d)
	return d, parsed, err
}

func (s serializerSettings) latest(subject string) (schemaclient.Definition, *schema.Schema, error) {
	d, err := s.registry.Version(s.ctx, subject, schemaclient.Latest)
	if err != nil {
		return d, nil, serializationError(fmt.Sprintf("Error retrieving the latest version of %s: %v",
			subject, connection.ExplainRegistryError(err)))
	}
	parsed, err := s.parse(d)
	return d, parsed, err
}

// parse parses a schema, and rejects one that this tool cannot write.
func (s serializerSettings) parse(d schemaclient.Definition) (*schema.Schema, error) {
	parsed, err := s.registry.Parse(s.ctx, d)
	switch {
	case err != nil:
		return nil, serializationError(fmt.Sprintf("Invalid %s schema: %v", partName(s.key), connection.ExplainRegistryError(err)))
	case parsed.Type() != s.t:
		return nil, serializationError(fmt.Sprintf("The %s schema has type %s, but this tool writes %s", partName(s.key), parsed.Type(), s.t))
	case hasRules(d.RuleSet):
		// Writing the data anyway could, for example, store fields in clear text that a rule should encrypt.
		return nil, serializationError(fmt.Sprintf("The %s schema has a rule set, which this tool cannot execute", partName(s.key)))
	}
	return parsed, nil
}

// hasRules reports whether a rule set has an enabled rule that applies when a record is written.
func hasRules(ruleSet json.RawMessage) bool {
	type rule struct {
		Mode     string
		Disabled bool
	}
	var set struct{ DomainRules, EncodingRules []rule }
	_ = json.Unmarshal(ruleSet, &set)
	return slices.ContainsFunc(append(set.DomainRules, set.EncodingRules...), func(r rule) bool { return !r.Disabled && r.Mode != "READ" })
}

// message returns the index of the Protobuf message to write: the one that is named in the properties, or the first.
func (s serializerSettings) message(parsed *schema.Schema) ([]int, error) {
	name := s.get("schema.full.name")
	if name == "" {
		return nil, nil
	}
	for _, m := range parsed.Messages() {
		if m.Name == name {
			return m.Index, nil
		}
	}
	return nil, connection.ConfigError("Invalid value " + name + " for configuration " + s.name("schema.full.name") + ": no such message")
}

// register returns the ID of def under the subject, or its GUID if wantGUID is set. It registers the schema if that is enabled.
func (s serializerSettings) register(subject string, d schemaclient.Definition, parsed *schema.Schema, guid bool,
) (id schema.ID, err error) {
	ctx := s.ctx
	// A registry takes normalization to mean that message indexes skip map entries.
	if isTrue(s.props["normalize.schemas"]) && !parsed.CountsMapEntries() {
		ctx = sr.WithParams(ctx, sr.Normalize)
	}

	request := schemaclient.Definition{Type: d.Type, Schema: d.Schema, References: d.References, Metadata: d.Metadata, RuleSet: d.RuleSet}
	switch {
	case s.useLatest(): // def came from the registry and has its ID
	case s.autoRegister():
		d, err = s.registry.Register(ctx, subject, request)
	default:
		d, err = s.registry.Lookup(ctx, subject, request)
	}

	switch {
	case err != nil:
		return id, fmt.Errorf("subject %s: %w", subject, err)
	case hasRules(d.RuleSet):
		return id, fmt.Errorf("subject %s has a rule set, which this tool cannot execute", subject)
	case !guid:
		return schema.ID{Number: d.ID}, nil
	}

	b, err := hex.DecodeString(strings.ReplaceAll(d.GUID, "-", ""))
	if err != nil || len(b) != len(id.GUID) {
		return id, fmt.Errorf("the registry returned no GUID; remove %s", s.name("schema.id.serializer"))
	}
	return schema.ID{GUID: [16]byte(b)}, nil
}
