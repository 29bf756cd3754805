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
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/brolga-io/brolga/internal/base/textfile"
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
	formatter := newDefaultFormatter(env, props)

	printIDs, idSeparator := isTrue(props["print.schema.ids"]), cmp.Or(props["schema.id.separator"], "\t")
	formatter.withSchema = func(record *kgo.Record, isKey bool) (string, error) {
		text, id := formatter.nullLiteral, formatter.nullLiteral
		if data := schemaclient.DataOf(record, isKey); data.Bytes != nil {
			framed, err := registry.Unframe(env.UntilStopped(), data)
			var decoded []byte
			if err == nil {
				decoded, err = framed.Schema.Decode(framed.Payload, framed.Message)
			}
			if err != nil {
				return "", deserializationError(record, isKey, err)
			}
			text, id = string(decoded), framed.ID.String()
		}

		if printIDs {
			text += idSeparator + id
		}
		return text, nil
	}
	return formatter, nil
}

func deserializationError(r *kgo.Record, isKey bool, err error) error {
	hint := ""
	if isKey && err == schemaclient.ErrNoSchemaID {
		hint = "; for string keys, add --key-deserializer org.apache.kafka.common.serialization.StringDeserializer"
	}
	return serializationError(fmt.Sprintf("Failed to deserialize the %s of %s-%d at offset %d: %v%s",
		partName(isKey), r.Topic, r.Partition, r.Offset, connection.ExplainRegistryError(err), hint))
}

func partName(isKey bool) string {
	if isKey {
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

func newSchemaReader(env *process.Env, schemaType schema.Type, topic string, props connection.Props) (*schemaReader, error) {
	lines, err := newLineReader(topic, props)
	if err != nil {
		return nil, err
	}
	registry, err := connection.NewRegistry(props, env.Now)
	if err != nil {
		return nil, err
	}

	reader := &schemaReader{lines: lines}
	settings := serializerSettings{
		ctx:        env.UntilGraceExpires(),
		registry:   registry,
		props:      props,
		schemaType: schemaType,
		topic:      topic,
	}
	if reader.value, err = settings.serializer(); err != nil {
		return nil, err
	}
	if !lines.parseKey {
		return reader, nil
	}

	if class := props["key.serializer"]; class != "" && !strings.HasPrefix(class, "io.confluent.kafka.serializers.") {
		reader.key, err = plainSerializer(class)
		return reader, err
	}

	settings.isKey = true
	reader.key, err = settings.serializer()
	return reader, err
}

func (s *schemaReader) record(line string) (*kgo.Record, error) {
	record, err := s.lines.record(line)
	if err != nil {
		return nil, err
	}

	failed := func(isKey bool, err error) error {
		return serializationError(fmt.Sprintf("Failed to serialize the %s on line number %d: %v",
			partName(isKey), s.lines.line, connection.ExplainRegistryError(err)))
	}

	if record.Key != nil {
		if record.Key, err = s.key(record, record.Key); err != nil {
			return nil, failed(true, err)
		}
	}
	if record.Value != nil {
		if record.Value, err = s.value(record, record.Value); err != nil {
			return nil, failed(false, err)
		}
	}
	return record, nil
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
		return binary.BigEndian.AppendUint64(nil, uint64(n))[8-size:], err // drops the high bytes
	}, nil
}

// serializerSettings are the reader properties for either keys or values.
type serializerSettings struct {
	ctx        context.Context
	registry   *schemaclient.Client
	props      connection.Props
	schemaType schema.Type
	topic      string
	isKey      bool
}

// name returns the name of the property for keys or values, such as value.schema.
func (s serializerSettings) name(suffix string) string { return partName(s.isKey) + "." + suffix }

func (s serializerSettings) get(suffix string) string { return s.props[s.name(suffix)] }

// serializer parses the schema. As in Confluent's tools, the schema is registered only once a valid record is entered.
func (s serializerSettings) serializer() (serializer, error) {
	strategy, err := schema.ParseStrategy(cmp.Or(s.get("subject.name.strategy"), "TopicNameStrategy"))
	if err != nil {
		return nil, connection.ConfigError(err.Error())
	}

	def, parsed, err := s.definition()
	if err != nil {
		return nil, err
	}
	message, err := s.message(parsed)
	if err != nil {
		return nil, err
	}

	subject := strategy.Subject(s.topic, s.isKey, parsed, message)
	if subject == "" {
		return nil, connection.ConfigError(s.name("subject.name.strategy") + " requires a schema that has a record name")
	}

	// The subject may depend on the schema's record name, so its latest version can be fetched only now.
	if s.useLatest() {
		if def, parsed, err = s.latest(subject); err != nil {
			return nil, err
		}
		if message, err = s.message(parsed); err != nil {
			return nil, err
		}
	}

	inHeader := strings.HasSuffix(s.get("schema.id.serializer"), "HeaderSchemaIdSerializer")
	var id []byte // the encoded schema ID; nil until the first valid record
	return func(record *kgo.Record, text []byte) ([]byte, error) {
		payload, err := parsed.Encode(text, message)
		if err != nil {
			return nil, err
		}

		if id == nil {
			registered, err := s.register(subject, def, parsed, inHeader)
			if err != nil {
				return nil, err
			}
			id = s.schemaType.AppendID(nil, registered, message)
		}

		if inHeader {
			record.Headers = append(record.Headers, kgo.RecordHeader{Key: schema.Header(s.isKey), Value: id})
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
func (s serializerSettings) definition() (def schemaclient.Definition, parsed *schema.Schema, err error) {
	def = schemaclient.Definition{Type: s.schemaType, Schema: s.get("schema")}
	switch {
	case s.get("schema.id") != "":
		id, err := strconv.ParseInt(s.get("schema.id"), 10, 32)
		if err != nil {
			return def, nil, connection.ConfigError("Invalid value " + s.get("schema.id") + " for configuration " + s.name("schema.id"))
		}
		if def, err = s.registry.Definition(s.ctx, schema.ID{Number: int32(id)}, schema.TopicSubject(s.topic, s.isKey)); err != nil {
			return def, nil, serializationError(fmt.Sprintf("Error retrieving schema for id %d: %v", id, connection.ExplainRegistryError(err)))
		}
		parsed, err = s.parse(def)
		return def, parsed, err
	case def.Schema != "":
	case s.get("schema.file") != "":
		text, err := textfile.Read(s.get("schema.file"))
		if err != nil {
			return def, nil, connection.ConfigError("Error reading schema: " + err.Error())
		}
		def.Schema = string(text)
	case s.useLatest():
		return s.latest(schema.TopicSubject(s.topic, s.isKey))
	default:
		return def, nil, connection.ConfigError(fmt.Sprintf("Must provide the %s schema in either %s, %s, or %s",
			partName(s.isKey), s.name("schema"), s.name("schema.id"), s.name("schema.file")))
	}

	// A schema that is given as text or in a file takes its other parts from the properties.
	for suffix, into := range map[string]any{"refs": &def.References, "metadata": &def.Metadata, "rule.set": &def.RuleSet} {
		if text := s.get(suffix); text != "" {
			if err := json.Unmarshal([]byte(text), into); err != nil {
				return def, nil, connection.ConfigError("Invalid value for configuration " + s.name(suffix) + ": " + err.Error())
			}
		}
	}

	parsed, err = s.parse(def)
	return def, parsed, err
}

func (s serializerSettings) latest(subject string) (schemaclient.Definition, *schema.Schema, error) {
	def, err := s.registry.Version(s.ctx, subject, schemaclient.Latest)
	if err != nil {
		return def, nil, serializationError(fmt.Sprintf("Error retrieving the latest version of %s: %v",
			subject, connection.ExplainRegistryError(err)))
	}
	parsed, err := s.parse(def)
	return def, parsed, err
}

// parse parses a schema, and rejects one that this tool cannot write.
func (s serializerSettings) parse(def schemaclient.Definition) (*schema.Schema, error) {
	parsed, err := s.registry.Parse(s.ctx, def)
	switch {
	case err != nil:
		return nil, serializationError(fmt.Sprintf("Invalid %s schema: %v", partName(s.isKey), connection.ExplainRegistryError(err)))
	case parsed.Type() != s.schemaType:
		return nil, serializationError(fmt.Sprintf("The %s schema has type %s, but this tool writes %s",
			partName(s.isKey), parsed.Type(), s.schemaType))
	case hasRules(def.RuleSet):
		// Writing the data anyway could, for example, store fields in clear text that a rule should encrypt.
		return nil, serializationError(fmt.Sprintf("The %s schema has a rule set, which this tool cannot execute", partName(s.isKey)))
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
func (s serializerSettings) register(
	subject string, def schemaclient.Definition, parsed *schema.Schema, wantGUID bool,
) (id schema.ID, err error) {
	ctx := s.ctx
	// A registry takes normalization to mean that message indexes skip map entries.
	if isTrue(s.props["normalize.schemas"]) && !parsed.CountsMapEntries() {
		ctx = sr.WithParams(ctx, sr.Normalize)
	}

	request := schemaclient.Definition{
		Type: def.Type, Schema: def.Schema, References: def.References, Metadata: def.Metadata, RuleSet: def.RuleSet,
	}
	switch {
	case s.useLatest(): // def came from the registry and has its ID
	case s.autoRegister():
		def, err = s.registry.Register(ctx, subject, request)
	default:
		def, err = s.registry.Lookup(ctx, subject, request)
	}

	switch {
	case err != nil:
		return id, fmt.Errorf("subject %s: %w", subject, err)
	case hasRules(def.RuleSet):
		return id, fmt.Errorf("subject %s has a rule set, which this tool cannot execute", subject)
	case !wantGUID:
		return schema.ID{Number: def.ID}, nil
	}

	b, err := hex.DecodeString(strings.ReplaceAll(def.GUID, "-", ""))
	if err != nil || len(b) != len(id.GUID) {
		return id, fmt.Errorf("the registry returned no GUID; remove %s", s.name("schema.id.serializer"))
	}
	return schema.ID{GUID: [16]byte(b)}, nil
}
