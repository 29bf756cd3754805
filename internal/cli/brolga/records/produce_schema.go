package records

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/model/adminapi"
)

// serializer turns the keys or the values of the input into the bytes to write.
type serializer struct {
	part     string              // "key" or "value"
	selected *codec.RecordSchema // nil unless a flag selects the schema
	message  string
	named    *codec.Encoder // if set, the type to write without a schema ID, whatever the topic's schema

	encoder  *codec.Encoder // nil without a schema
	subject  string         // the topic's
	resolved string         // the subject that it is an alias of, or itself
	// decoder is set if encoder has the topic's schema although no flag has selected it.
	decoder *codec.Decoder
	// lookupErr says why the topic's schema could not be fetched. It is an error only for data that is not null.
	lookupErr error
	notify    func(string) // nil once it has been called
}

func (s *serializer) isKey() bool { return s.part == "key" }

// findSchemas fetches the schemas that the flags select and, unless --raw is given, otherwise those of the topic.
func (p *producer) findSchemas(topic string) (err error) {
	if p.named.paths == nil && p.named.subject == "" {
		p.values.message = p.named.message
	} else if p.values.named, err = p.named.load(p.Call); err != nil {
		return err
	}

	selected := false
	for _, s := range []*serializer{&p.keys, &p.values} {
		if s.message != "" {
			s.selected = cmp.Or(s.selected, &codec.RecordSchema{})
		}
		selected = selected || s.selected != nil
	}
	if p.raw && !selected {
		return nil
	}

	subjects := p.Subjects(topic)
	if subjects == adminapi.NoSubjects && !selected {
		return nil
	}

	registry, err := p.Cluster.Registry()
	switch {
	case err == nil:
	case selected:
		return err
	case subjects == adminapi.SomeSubjects:
		return fmt.Errorf("topic %s has a schema, but %w\nTo write the records without checking them against it, add --raw.", topic, err)
	case errors.Is(err, native.ErrRegistryUnusable), errors.Is(err, native.ErrNoRegistry) && subjects == adminapi.UnknownSubjects:
		// Most topics have no schema, and must not depend on the registry.
		p.Warn(fmt.Sprintf("The records are not checked against a schema: %v. If that is intended, add --raw.", err))
		return nil
	case errors.Is(err, native.ErrNoRegistry):
		return nil
	default:
		return fmt.Errorf("%w\nTo write the records without checking them against a schema, add --raw.", err)
	}

	p.decoder = codec.NewDecoder(registry, topic)
	p.decoder.Wait = p.Timeout
	ctx, cancel := p.RequestContext()
	defer cancel()
	for _, s := range []*serializer{&p.values, &p.keys} {
		s.subject = registry.SubjectOf(topic, s.isKey())
		if s.selected != nil {
			s.selected.Subject = cmp.Or(s.selected.Subject, s.subject)
			s.selected.Message = s.message
			if s.encoder, err = registry.Encoder(ctx, *s.selected, s.subject); err != nil {
				return withoutCode(err)
			}
		} else if !p.raw {
			s.lookupErr = p.useTopicSchema(ctx, s, registry)
		}
	}
	return nil
}

// useTopicSchema makes a serializer use the latest version of the topic's subject, if that exists.
func (p *producer) useTopicSchema(ctx context.Context, s *serializer, registry *codec.Registry) error {
	resolved, err := registry.ResolveSubject(ctx, s.subject)
	if resolved != "" {
		s.resolved = resolved
		s.encoder, err = registry.Encoder(ctx, codec.RecordSchema{Subject: s.subject}, s.subject)
		s.decoder = p.decoder
		s.notify = p.Env.Errln
	}
	if err != nil {
		return fmt.Errorf("failed to look up subject %s: %w To write the records unchecked, add --raw.", s.subject, withoutCode(err))
	}
	return nil
}

// withoutCode reduces a failure.Error to its message.
func withoutCode(err error) error {
	if f, ok := errors.AsType[*failure.Error](err); ok {
		return errors.New(f.Message)
	}
	return err
}

// serialize replaces the text in the key and the value of a record with the bytes to write.
func (p *producer) serialize(r *parsedRecord) error {
	if err := p.keys.serialize(r.Record, &r.Key, r.keyOriginal); err != nil {
		return err
	}
	if err := p.values.serialize(r.Record, &r.Value, r.valueOriginal); err != nil {
		return err
	}

	// If only one part has a schema here, the other keeps its ID, which may be from another registry.
	switch {
	case p.values.encoder != nil && p.keys.encoder == nil:
		return p.checkKeptID(r.Record, &p.keys, r.keyOriginal)
	case p.keys.encoder != nil && p.values.encoder == nil:
		return p.checkKeptID(r.Record, &p.values, r.valueOriginal)
	}
	return nil
}

// checkKeptID verifies that a key or a value that is copied with its schema ID still decodes to the same text. original may
// be nil.
func (p *producer) checkKeptID(r *kgo.Record, s *serializer, original *records.Original) error {
	if !original.HasSchema() || !original.Schema.HasID() || s.named != nil {
		return nil
	}
	if decoded, _ := p.decoder.Decode(r, s.isKey(), false); decoded.Problem == "" && original.IsText(decoded.Text) {
		return nil
	}
	return fmt.Errorf("the schema ID of the %[1]s does not stand for the same schema in this registry; register the schema as "+
		"%[2]s, or select one with --%[1]s-schema", s.part, s.subject)
}

// serialize converts *data, which is the key or the value of record. original may be nil.
func (s *serializer) serialize(record *kgo.Record, data *[]byte, original *records.Original) (err error) {
	text := *data
	wasNamed := original.HasSchema() && !original.Schema.HasID()
	switch {
	case text == nil && s.selected == nil:
		return nil
	case s.named != nil && wasNamed && original.Schema.Message == s.named.Message() && original.IsText(text):
		*data, err = bytesFor(original, s.part, text) // keeps any unknown fields
		return err
	case s.named != nil:
		return withoutCode(s.named.Encode(record, false))
	case s.lookupErr != nil:
		return s.lookupErr
	case s.decoder != nil && wasNamed:
		return fmt.Errorf("the %[1]s has no schema ID, but the topic has the subject %[2]s; to copy it as it is, add --raw, "+
			"or to add the ID, --%[1]s-schema latest", s.part, s.subject)
	}

	*data, err = bytesFor(original, s.part, text)
	if s.encoder == nil || (err == nil && s.hasTopicSchema(record, original)) {
		return err
	}

	if *data, err = textFor(original, s.encoder, s.part, text); err != nil {
		return err
	}
	if err = withoutCode(s.encoder.Encode(record, s.isKey())); err != nil && s.selected == nil {
		return fmt.Errorf("%w\nThe topic has the subject %s, so each %s must be JSON that matches its latest version. "+
			"To write the bytes as they are, add --raw.", err, s.subject, s.part)
	}

	if s.notify != nil {
		s.notify(fmt.Sprintf("Serializing %ss with the latest version of subject %s.", s.part, s.subject))
		s.notify = nil
	}
	return err
}

// hasTopicSchema reports whether r is already serialized with a version of the topic's subject, and can be copied exactly. In
// another registry the same ID can stand for another schema, so the bytes must also still decode to the same text.
func (s *serializer) hasTopicSchema(r *kgo.Record, original *records.Original) bool {
	if s.decoder == nil {
		return false
	}
	decoded, _ := s.decoder.Decode(r, s.isKey(), false)
	return decoded.Problem == "" && decoded.Schema.Subject == s.resolved && (original == nil || original.IsText(decoded.Text))
}
