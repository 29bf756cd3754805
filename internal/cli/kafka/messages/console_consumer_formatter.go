package messages

import (
	"io"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// recordFormatter prints consumed records.
type recordFormatter interface {
	write(w io.Writer, r *kgo.Record) error
}

// newFormatter returns the formatter for a class name, which may be unqualified or have the package name of any Kafka
// version.
func newFormatter(env *process.Env, class string, props connection.Props) (recordFormatter, error) {
	if _, ok := schemaTypeOf(class, formatterSuffix); ok {
		return newSchemaFormatter(env, props)
	}

	name := class[strings.LastIndexAny(class, ".$")+1:]
	switch name {
	case "DefaultMessageFormatter":
		return newDefaultFormatter(env, props), nil
	case "LoggingMessageFormatter":
		// Kafka's formatter also logs each record at INFO level, which the tools do not display.
		return newDefaultFormatter(env, props), nil
	case "NoOpMessageFormatter":
		return noFormatter{}, nil
	case "OffsetsMessageFormatter":
		return coordinatorFormatter{offsetRecordJSON}, nil
	case "GroupMetadataMessageFormatter":
		return coordinatorFormatter{groupRecordJSON}, nil
	case "TransactionLogMessageFormatter":
		return coordinatorFormatter{transactionRecordJSON}, nil
	}
	return nil, &java.Exception{Class: "java.lang.ClassNotFoundException", Text: class}
}

type noFormatter struct{}

func (noFormatter) write(io.Writer, *kgo.Record) error { return nil }

// defaultFormatter prints the requested parts of a record, in this order.
type defaultFormatter struct {
	timestamp, partition, offset, delivery, epoch, headers, key, value bool

	keySeparator, lineSeparator, headersSeparator, nullLiteral string
	keyDeserializer, valueDeserializer, headersDeserializer    deserializer

	// withSchema, if set, converts values, and keys that have no deserializer.
	withSchema func(r *kgo.Record, key bool) (string, error) // key is false for the value
}

func newDefaultFormatter(env *process.Env, props connection.Props) *defaultFormatter {
	text := func(key, fallback string) string {
		if v, ok := props[key]; ok {
			return v
		}
		return fallback
	}

	return &defaultFormatter{
		timestamp:           isTrue(props["print.timestamp"]),
		partition:           isTrue(props["print.partition"]),
		offset:              isTrue(props["print.offset"]),
		delivery:            isTrue(props["print.delivery"]),
		epoch:               isTrue(props["print.epoch"]),
		headers:             isTrue(props["print.headers"]),
		key:                 isTrue(props["print.key"]),
		value:               isTrue(text("print.value", "true")),
		keySeparator:        text("key.separator", "\t"),
		lineSeparator:       text("line.separator", "\n"),
		headersSeparator:    text("headers.separator", ","),
		nullLiteral:         text("null.literal", "null"),
		keyDeserializer:     findDeserializer(env, props["key.deserializer"]),
		valueDeserializer:   findDeserializer(env, props["value.deserializer"]),
		headersDeserializer: findDeserializer(env, props["headers.deserializer"]),
	}
}

// write prints a record, stopping at the first part that cannot be deserialized. As with Kafka's formatter, the earlier
// parts have already been printed.
func (f *defaultFormatter) write(out io.Writer, record *kgo.Record) error {
	parts := []struct {
		wanted bool
		text   func() (string, error)
	}{
		{f.timestamp, func() (string, error) { return timestampText(record), nil }},
		{f.partition, func() (string, error) { return "Partition:" + strconv.Itoa(int(record.Partition)), nil }},
		{f.offset, func() (string, error) { return "Offset:" + strconv.FormatInt(record.Offset, 10), nil }},
		{f.delivery, func() (string, error) { return deliveryText(record), nil }},
		// Kafka's console consumers do not pass the leader epoch to their formatters.
		{f.epoch, func() (string, error) { return "Epoch:NOT_PRESENT", nil }},
		{f.headers, func() (string, error) { return f.headersText(record) }},
		{f.key, func() (string, error) { return f.keyText(record) }},
		{f.value, func() (string, error) { return f.valueText(record) }},
	}

	last := -1
	for i, part := range parts {
		if part.wanted {
			last = i
		}
	}

	for i, part := range parts {
		if !part.wanted {
			continue
		}

		text, err := part.text()
		if err != nil {
			return err
		}

		end := f.keySeparator
		if i == last {
			end = f.lineSeparator
		}
		if _, err := io.WriteString(out, text+end); err != nil {
			return nil // a write error surfaces when the output is flushed
		}
	}
	return nil
}

func (f *defaultFormatter) keyText(r *kgo.Record) (string, error) {
	switch {
	case f.withSchema != nil && f.keyDeserializer == nil:
		return f.withSchema(r, true)
	case f.withSchema != nil && r.Key == nil:
		return f.nullLiteral, nil
	}
	return f.deserialize(f.keyDeserializer, r.Key)
}

func (f *defaultFormatter) valueText(r *kgo.Record) (string, error) {
	if f.withSchema != nil {
		return f.withSchema(r, false)
	}
	return f.deserialize(f.valueDeserializer, r.Value)
}

// deliveryText returns the delivery count of a share group record.
func deliveryText(r *kgo.Record) string {
	if n := r.DeliveryCount(); n > 0 {
		return "Delivery:" + strconv.Itoa(int(n))
	}
	return "Delivery:NOT_PRESENT"
}

func timestampText(r *kgo.Record) string {
	ms := strconv.FormatInt(r.Timestamp.UnixMilli(), 10)
	switch r.Attrs.TimestampType() {
	case 0:
		return "CreateTime:" + ms
	case 1:
		return "LogAppendTime:" + ms
	}
	return "NO_TIMESTAMP"
}

func (f *defaultFormatter) headersText(r *kgo.Record) (string, error) {
	if len(r.Headers) == 0 {
		return "NO_HEADERS", nil
	}

	texts := make([]string, len(r.Headers))
	for i, h := range r.Headers {
		value, err := f.deserialize(f.headersDeserializer, h.Value)
		if err != nil {
			return "", err
		}
		texts[i] = h.Key + ":" + value
	}
	return strings.Join(texts, f.headersSeparator), nil
}

// deserialize converts b to text. As in Kafka's formatter, the null literal replaces a nil b before deserialization, so a
// deserializer may reject it.
func (f *defaultFormatter) deserialize(d deserializer, b []byte) (string, error) {
	if b == nil {
		b = []byte(f.nullLiteral)
	}
	if d == nil {
		return string(b), nil
	}
	return d(b)
}
