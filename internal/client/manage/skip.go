package manage

import (
	"cmp"
	"fmt"
	"net/http"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/client/records/deadletter"
	"github.com/brolga-io/brolga/internal/model/auth"
)

// Limits of a skip, whose records are all shown and held in memory. A single record may have any size.
const (
	maxSkipRecords   = 500
	maxSkipBytes     = 8 << 20
	followingRecords = 5
	skipPreviewBytes = 200
)

// skipRecords moves a committed offset past some records, after their dead letters have been acknowledged.
func (op *Operation) skipRecords(group string, skip *Skip) (none ResetResult, _ error) {
	if skip == nil {
		return none, failure.Invalid("skip", "Select the records to skip.")
	}
	if op.Manager.AuthorizedOperations(op, auth.Group, group).Denies(auth.Read) { // the commit would fail only after the copies were written
		return none, failure.Forbidden(failure.Need("READ", "group "+group))
	}
	if err := op.checkCommitted(group, skip); err != nil {
		return none, err
	}

	skipped, previews, err := op.readSkipped(skip)
	if err != nil {
		return none, err
	}
	copies, err := op.deadLettersOf(group, skip, skipped)
	if err != nil {
		return none, err
	}

	// Before any dead letter is written, a dry run finds out whether the reset would be rejected.
	move := Reset{To: ResetPlan, Offsets: []PlannedOffset{{Topic: skip.Topic, Partition: skip.Partition, Offset: *skip.Through + 1}}}
	dryRun := *op
	dryRun.DryRun = true
	result, err := dryRun.ResetGroup(group, move)
	switch {
	case err != nil, op.DryRun:
	case result.Blocked != "":
		err = &failure.Error{Status: http.StatusConflict, Code: kerr.NonEmptyGroup.Message, Message: result.Blocked}
	default:
		result, err = op.commitSkip(group, skip, copies, move)
	}
	if err != nil {
		return none, err
	}

	line := op.Manager.BrolgaCommand("group", "reset-offsets").On(group).Add("--topic", fmt.Sprintf("%s:%d", skip.Topic, skip.Partition))
	line.Add("--skip-through", fmt.Sprint(*skip.Through))
	action := "skipped"
	if skip.DeadLetterTopic != "" {
		action = "copied to " + skip.DeadLetterTopic + " and skipped"
		line.Add("--dead-letter-topic", skip.DeadLetterTopic)
	}
	if op.DryRun {
		action = "will be " + action
	}
	result.Message = fmt.Sprintf("%s of %s-%d %s. The group continues at offset %d.",
		wording.Count(len(skipped), "record"), skip.Topic, skip.Partition, action, *skip.Through+1)
	result.Records, result.Command = previews, line.String()
	return result, nil
}

// checkCommitted fails unless the committed offset is skip.From, which it fills in if it is nil. It bypasses the samples, which may
// be old.
func (op *Operation) checkCommitted(group string, skip *Skip) error {
	offsets, err := op.Manager.Admin.FetchOffsets(op, group)
	if err != nil {
		return err
	}

	switch committed, ok := offsets.Lookup(skip.Topic, skip.Partition); {
	case !ok || committed.Err != nil || committed.At < 0:
		return failure.Invalid("", fmt.Sprintf("The group has no committed offset for %s-%d, or is a share group.", skip.Topic, skip.Partition))
	case skip.From == nil:
		skip.From = new(jsontype.Int64(committed.At))
	case committed.At != int64(*skip.From):
		return &failure.Error{Status: http.StatusConflict, Code: failure.CodeInvalid,
			Message: fmt.Sprintf("The committed offset of %s-%d is no longer %d.", skip.Topic, skip.Partition, *skip.From),
			Hint:    "Check whether the group is still late, and start again."}
	}
	return nil
}

// readSkipped returns the records to skip, and previews of them and the next few. It fills in the default of skip.Through. Aborted
// records are left out, because a redrive would bring them to life.
func (op *Operation) readSkipped(skip *Skip) (batch []*kgo.Record, previews []SkipRecord, _ error) {
	plan, err := op.Manager.Records.StrictPlan(op, skip.Topic, records.MessageQuery{
		Position: records.PositionOffset, Partitions: []int32{skip.Partition}, Offset: skip.From, Isolation: records.ReadCommitted,
	})
	if err != nil {
		return nil, nil, err
	}

	scan := plan.Scan(records.ShortBudget)
	size := 0
	err = scan.Run(op, func(record *kgo.Record) error {
		skip.Through = cmp.Or(skip.Through, new(jsontype.Int64(record.Offset)))
		skipped := record.Offset <= int64(*skip.Through)
		if skipped {
			batch = append(batch, record)
			size += records.RecordBytes(record)
		}

		switch {
		case len(batch) > maxSkipRecords, len(batch) > 1 && size > maxSkipBytes:
			return failure.Invalid("through", fmt.Sprintf("Skip at most %d records or %d MiB at a time.", maxSkipRecords, maxSkipBytes>>20))
		case len(previews) == len(batch)+followingRecords:
			return records.ErrStopScan
		}

		previews = append(previews, SkipRecord{
			Offset:  jsontype.Int64(record.Offset),
			Skipped: skipped,
			Key:     records.PayloadOf(plan.Decoder.Part(record, true), skipPreviewBytes),
			Value:   records.PayloadOf(plan.Decoder.Part(record, false), skipPreviewBytes),
		})
		return nil
	})
	if err = cmp.Or(err, scan.CheckFinished()); err != nil {
		return nil, nil, err
	}

	bounds := plan.Bounds[skip.Partition]
	first, end := max(int64(*skip.From), bounds.Start), bounds.End
	switch {
	case len(previews) == 0:
		return nil, nil, failure.Invalid("", "The partition has no committed records at or after the group's offset.")
	case int64(*skip.Through) < first || int64(*skip.Through) >= end:
		return nil, nil, failure.Invalid("through", fmt.Sprintf("The offset must be between %d and %d.", first, end-1))
	}
	return batch, previews, nil
}

// deadLettersOf returns the copies of the skipped records, if a dead-letter topic was selected.
func (op *Operation) deadLettersOf(group string, skip *Skip, skipped []*kgo.Record) (copies []*kgo.Record, _ error) {
	switch skip.DeadLetterTopic {
	case "":
		return nil, nil
	case skip.Topic:
		return nil, failure.Invalid("deadLetterTopic", "The dead-letter topic must differ from the topic of the records.")
	}

	_, to, err := op.Manager.FindTopic(op, skip.DeadLetterTopic)
	if err != nil {
		return nil, err
	}
	if err := op.checkDeadLetterTopic(to); err != nil {
		return nil, err
	}

	for _, r := range skipped {
		copies = append(copies, &kgo.Record{Topic: to.Name, Key: r.Key, Value: r.Value, Headers: deadletter.Skipped(r, group),
			Partition: skip.Partition % int32(len(to.Partitions))}) // one partition keeps them in order
	}
	return copies, nil
}

// checkDeadLetterTopic fails unless the topic accepts the copies and keeps them all.
func (op *Operation) checkDeadLetterTopic(topic *clusterinfo.Topic) error {
	if topic.IsInternal() {
		return failure.Invalid("deadLetterTopic", topic.Name+" is an internal topic.")
	}

	writeErr := op.Manager.CheckTopic(op, auth.Write, topic.Name)
	describeErr := op.Manager.CheckTopic(op, auth.DescribeConfigs, topic.Name)
	if err := cmp.Or(writeErr, describeErr); err != nil {
		return err
	}

	configs, err := op.Manager.DescribeConfigs(op, kmsg.ConfigResourceTypeTopic, []string{topic.Name}, []string{"cleanup.policy"})
	if err != nil {
		return err
	}
	for _, entry := range configs[topic.Name] {
		if entry.Name == "cleanup.policy" && entry.Value != nil && !strings.Contains(*entry.Value, "compact") {
			return nil
		}
	}
	return failure.Invalid("deadLetterTopic", "Select a topic with cleanup.policy=delete. Compaction would keep only one copy for each key.")
}

// commitSkip writes the dead letters and then moves the offset.
func (op *Operation) commitSkip(group string, skip *Skip, copies []*kgo.Record, move Reset) (result ResetResult, err error) {
	var written records.Produced
	if len(copies) > 0 {
		var to *clusterinfo.Topic
		if to, err = op.Manager.CurrentTopic(op, skip.DeadLetterTopic); err == nil {
			err = op.Manager.Producers.Write(op, to, copies, records.ProducerOptions{}, &written)
		}
	}
	if written.Written > 0 {
		op.LogChange(history.Event{Topic: skip.DeadLetterTopic,
			Sentence: fmt.Sprintf("%s copied from %s to %s.", wording.Count(written.Written, "record"), skip.Topic, skip.DeadLetterTopic)})
	}

	if err == nil && written.Failed > 0 {
		err = failure.Invalid("", written.Problem)
	}
	if err == nil {
		err = op.checkCommitted(group, skip) // writing takes time, during which the group may have committed
	}
	if err == nil {
		result, err = op.ResetGroup(group, move)
	}

	// The copies cannot be taken back, so the error must mention them.
	if err != nil && written.Written > 0 {
		explained, _ := failure.Explain(err)
		partial := *explained
		partial.Message = fmt.Sprintf("%s copied to %s, but the skip failed. %s",
			wording.CountThat(written.Written, "record", "was", "were"), skip.DeadLetterTopic, explained.Message)
		return result, &partial
	}
	return result, err
}
