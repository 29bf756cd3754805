package codec

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
)

// RefuseForRule returns the user-facing error for a part whose schema has a rule that brolga cannot run.
func RefuseForRule(part PayloadPart, ruleErr error) error {
	return failure.Invalid(string(part), fmt.Sprintf("The %s cannot be serialized. %s", part, Sentence(ruleErr.Error())))
}

// RuleErr returns [Encoder.WriteErr] for the latest version of a subject, or nil if that cannot be fetched.
func (r *Registry) RuleErr(ctx context.Context, subject string) error {
	encoder, err := r.Encoder(ctx, RecordSchema{Subject: subject}, subject)
	if err != nil {
		return nil
	}
	return encoder.WriteErr()
}

// MayBeClearText reports whether a key or a value, unless it is null, lacks the ID of a schema with a rule. r may be nil, and then any
// schema ID counts.
func (r *Registry) MayBeClearText(ctx context.Context, record *kgo.Record, key bool) bool {
	data := schemaclient.DataWithoutSubject(record, key)
	if data.Bytes == nil {
		return false
	}

	id, _, hasID := schema.Unframe(data.Bytes, data.Header)
	if !hasID || r == nil {
		return !hasID
	}
	found, err := r.Client.Schema(ctx, id, r.SubjectOf(record.Topic, key))
	return err != nil || found.WriteErr == nil
}
