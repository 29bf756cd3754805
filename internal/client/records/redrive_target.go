package records

import (
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/model/auth"
)

// checkTarget fails if the caller may not write to a topic, or if its subjects cannot be found. It asks once for each topic.
func (j *redriveJob) checkTarget(topic string) error {
	err, checked := j.denied[topic]
	if checked {
		return err
	}

	err = j.plan.rw.CheckTopic(j.ctx, auth.Write, topic)
	if err == nil && j.opts.Subjects != nil {
		j.subjects[topic], err = j.opts.Subjects(topic)
	}
	j.denied[topic] = err
	return err
}

// refuseClearText fails if a record's topic encrypts what the record may hold in clear text. An application can write its dead letters
// after it has decrypted them.
func (j *redriveJob) refuseClearText(record *kgo.Record) error {
	for _, part := range []codec.PayloadPart{codec.PartKey, codec.PartValue} {
		isKey := part == codec.PartKey
		ruleErr := j.subjects[record.Topic].Part(isKey).RuleErr()
		if ruleErr != nil && j.opts.Registry.MayBeClearText(j.ctx, record, isKey) {
			return codec.RefuseForRule(part, ruleErr)
		}
	}
	return nil
}
