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
	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/service/registry/subjectcheck"
)

// serializer turns the keys or the values of the input into the bytes to write.
type serializer struct {
	part     string              // "key" or "value"
	selected *codec.RecordSchema // nil unless a flag selects the schema
	message  string
	named    *codec.Encoder // if set, the type to write without a schema ID, whatever the topic's schema

	encoder *codec.Encoder // nil without a schema
	decoder *codec.Decoder // checks the schema IDs of copies; nil with --raw
	subject string         // the topic's
	// resolved is the subject that it is an alias of, or itself. It is set if encoder has its schema although no flag has selected it.
	resolved string
	// lookupErr says why the topic's schema could not be fetched. It is an error only for data that is not null.
	lookupErr error
	ruleErr   error // set if the selected schema or the topic's has a rule that brolga cannot run
	// mayEncrypt is set if it is not known whether the schema has such a rule.
	mayEncrypt bool
	notify     func(string) // nil once it has been called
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
		s.subject = schema.TopicSubject(topic, s.isKey())
		if !p.raw {
			s.decoder = codec.NewDecoder(nil, topic)
			s.decoder.Wait, s.decoder.Locate = p.Timeout, p.locateRegistry
		}
		if s.message != "" {
			s.selected = cmp.Or(s.selected, &codec.RecordSchema{})
		}
		selected = selected || s.selected != nil
	}
	if p.raw && !selected {
		return nil
	}

	var stored adminapi.TopicSubjects
	if selected || !p.HasRegistry() {
		if stored, err = new(subjectcheck.Finder).Find(p.Context(), p.Cluster.Kafka(), topic, p.Timeout); err != nil {
			return withoutCode(err)
		}
	}
	if stored.Subjects == adminapi.NoSubjects && !selected {
		return nil
	}

	registry, err := p.Cluster.Registry()
	switch {
	case err == nil:
	case selected:
		return err
	case stored.Exist():
		p.keys.refuse(stored.Key, err)
		p.values.refuse(stored.Value, err)
		return nil
	case stored.Subjects == adminapi.SomeSubjects:
		return fmt.Errorf("topic %s has a schema, but %w", topic, err)
	case errors.Is(err, native.ErrRegistryUnusable), errors.Is(err, native.ErrNoRegistry) && stored.Subjects == adminapi.UnknownSubjects:
		// Most topics have no schema, and must not depend on the registry.
		p.Warn(fmt.Sprintf("The records are not checked against a schema: %v.", err))
		return nil
	case errors.Is(err, native.ErrNoRegistry):
		return nil
	default:
		return err
	}

	ctx, cancel := p.RequestContext()
	defer cancel()
	for _, s := range []*serializer{&p.values, &p.keys} {
		if s.selected != nil {
			s.selected.Subject = cmp.Or(s.selected.Subject, s.subject)
			s.selected.Message = s.message
			if s.encoder, err = registry.Encoder(ctx, *s.selected, s.subject); err != nil {
				return withoutCode(err)
			}
			s.ruleErr = cmp.Or(stored.Part(s.isKey()).RuleErr(), registry.RuleErr(ctx, s.subject))
		} else if !p.raw {
			s.lookupErr = p.useTopicSchema(ctx, s, registry)
			s.mayEncrypt = s.lookupErr != nil
		}
		if s.encoder != nil {
			s.ruleErr = cmp.Or(s.encoder.WriteErr(), s.ruleErr)
		} else if subject := stored.Part(s.isKey()); subject.Refusal != "" && !p.raw {
			s.refuse(subject, errors.New("the registry does not show it"))
		}
	}
	return nil
}

// locateRegistry implements codec.Decoder.Locate.
func (p *producer) locateRegistry() *codec.Registry {
	registry, _ := p.Cluster.Registry() // without one, checkKeptID refuses the schema ID
	return registry
}

// refuse makes the serializer refuse all data if the cluster stores a subject for it, which cannot be fetched because of cause.
func (s *serializer) refuse(stored adminapi.Subject, cause error) {
	if stored.Exists {
		s.lookupErr = fmt.Errorf("the topic has a schema in the subject %s, but %w", s.subject, cause)
		s.ruleErr = stored.RuleErr()
	}
}

// useTopicSchema makes a serializer use the latest version of the topic's subject, if that exists.
func (p *producer) useTopicSchema(ctx context.Context, s *serializer, registry *codec.Registry) error {
	resolved, err := registry.ResolveSubject(ctx, s.subject)
	if resolved != "" {
		s.resolved = resolved
		s.encoder, err = registry.Encoder(ctx, codec.RecordSchema{Subject: s.subject}, s.subject)
		s.notify = p.Env.Errln
	}
	if err != nil {
		return fmt.Errorf("failed to look up subject %s: %w", s.subject, withoutCode(err))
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
	if err := p.keys.serialize(r.Record, &r.Key, r.keyOrigin); err != nil {
		return p.advise(err)
	}
	return p.advise(p.values.serialize(r.Record, &r.Value, r.valueOrigin))
}

// bypassable is an error that --raw avoids.
type bypassable struct{ error }

// Unwrap lets wording.EscapeError keep the line breaks of the error.
func (b bypassable) Unwrap() error { return b.error }

// advise suggests --raw for a bypassable error, unless that would also bypass a rule, which may encrypt the other part of the record.
func (p *producer) advise(err error) error {
	mayEncrypt := p.keys.mayEncrypt || p.values.mayEncrypt || cmp.Or(p.keys.ruleErr, p.values.ruleErr) != nil
	if _, ok := errors.AsType[bypassable](err); !ok || mayEncrypt {
		return err
	}
	return fmt.Errorf("%w\nTo write the bytes as they are, add --raw.", err)
}

// serialize converts *data, which is the key or the value of record.
func (s *serializer) serialize(record *kgo.Record, data *[]byte, from origin) (err error) {
	text, original := *data, from.original
	wasNamed := original.HasSchema() && !original.Schema.HasID()
	usesTopicSchema := s.resolved != "" && s.named == nil && s.lookupErr == nil
	switch {
	case text == nil && s.selected == nil:
		return nil
	case text != nil && s.ruleErr != nil && !usesTopicSchema: // otherwise it may be an exact copy, which needs no rule
		return s.ruleErr
	case s.named != nil && wasNamed && original.Schema.Message == s.named.Message() && original.IsText(text):
		*data, err = bytesFor(original, s.part, text) // keeps any unknown fields
		return err
	case s.named != nil:
		return withoutCode(s.named.Encode(record, false))
	case s.lookupErr != nil:
		return bypassable{s.lookupErr}
	case s.resolved != "" && wasNamed:
		return bypassable{fmt.Errorf("the %[1]s has no schema ID, but the topic has the subject %[2]s; to add the ID, "+
			"use --%[1]s-schema latest", s.part, s.subject)}
	}

	*data, err = bytesFor(original, s.part, text)
	if s.encoder == nil {
		return cmp.Or(err, s.checkKeptID(record, data, from))
	}
	if err == nil && s.hasTopicSchema(record, data, from) {
		return nil
	}

	if *data, err = textFor(original, s.encoder, s.part, text); err != nil {
		return err
	}
	err = withoutCode(s.encoder.Encode(record, s.isKey()))
	if err != nil && s.selected == nil && s.ruleErr == nil && !schema.HasMarker(*data) {
		return bypassable{fmt.Errorf("%w\nThe topic has the subject %s, so each %s must be JSON that matches its latest version.",
			err, s.subject, s.part)}
	}

	if s.notify != nil && err == nil {
		s.notify(fmt.Sprintf("Serializing %ss with the latest version of subject %s.", s.part, s.subject))
		s.notify = nil
	}
	return err
}

// checkKeptID verifies the schema ID of a key or a value that is copied to a topic without a subject for it.
func (s *serializer) checkKeptID(r *kgo.Record, data *[]byte, from origin) error {
	var decoded codec.Decoded
	switch {
	case s.decoder == nil:
		return nil
	case from.problem != "":
		// What the source could not decode must not acquire a meaning here.
		if decoded, ok := s.decoder.Decode(r, s.isKey(), true); !ok || decoded.Text == nil {
			return nil
		}
	case from.original.HasSchema() && from.original.Schema.HasID():
		if decoded = s.decodeCopy(r, data, from.original); from.original.Matches(decoded) {
			return nil
		}
	default:
		return nil
	}
	return bypassable{fmt.Errorf("the schema ID of the %[1]s is not known to stand for the same schema here. %[3]s Check that both "+
		"commands use their cluster's --registry, and register the schema as %[2]s or select one with --%[1]s-schema.",
		s.part, s.subject, cmp.Or(decoded.Problem, "The registry may have given it to another."))}
}

// hasTopicSchema reports whether r is already serialized with a version of the topic's subject, and can be copied exactly.
func (s *serializer) hasTopicSchema(r *kgo.Record, data *[]byte, from origin) bool {
	if s.resolved == "" || from.problem != "" {
		return false
	}
	decoded := s.decodeCopy(r, data, from.original)
	return decoded.Problem == "" && decoded.Schema.Subject == s.resolved && (from.original == nil || from.original.Matches(decoded))
}

// decodeCopy decodes *data, which is the key or the value of r. If this registry has the original's schema under another ID, it
// puts that ID in *data.
func (s *serializer) decodeCopy(r *kgo.Record, data *[]byte, original *records.Original) codec.Decoded {
	decoded, _ := s.decoder.Decode(r, s.isKey(), false)
	if original.HasSchema() && !original.Matches(decoded) && s.decoder.Renumber(data, s.isKey(), original.Schema) {
		decoded, _ = s.decoder.Decode(r, s.isKey(), false)
	}
	return decoded
}
