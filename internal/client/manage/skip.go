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
func (c *Operation) skipRecords(group string, in *Skip) (none ResetResult, _ error) {
	if in == nil {
		return none, failure.Invalid("skip", "Select the records to skip.")
	}
	if c.Cluster.AuthorizedOperations(c, auth.Group, group).Denies(auth.Read) { // the commit would fail only after the copies were written
		return none, failure.Forbidden(failure.Need("READ", "group "+group))
	}
	if err := c.checkCommitted(group, in); err != nil {
		return none, err
	}

	records, previews, err := c.readSkipped(in)
	if err != nil {
		return none, err
	}
	copies, err := c.deadLettersOf(group, in, records)
	if err != nil {
		return none, err
	}

	// The dry run finds out whether the reset would be rejected before any dead letter is written.
	move := Reset{To: ResetPlan, Offsets: []PlannedOffset{{Topic: in.Topic, Partition: in.Partition, Offset: *in.Through + 1}}}
	check := *c
	check.DryRun = true
	result, err := check.ResetGroup(group, move)
	switch {
	case err != nil, c.DryRun:
	case result.Blocked != "":
		err = &failure.Error{Status: http.StatusConflict, Code: kerr.NonEmptyGroup.Message, Message: result.Blocked}
	default:
		result, err = c.commitSkip(group, in, copies, move)
	}
	if err != nil {
		return none, err
	}

	line := c.Cluster.BrolgaCommand("group", "reset-offsets").On(group).Add("--topic", fmt.Sprintf("%s:%d", in.Topic, in.Partition))
	line.Add("--skip-through", fmt.Sprint(*in.Through))
	action := "skipped"
	if in.DeadLetterTopic != "" {
		action = "copied to " + in.DeadLetterTopic + " and skipped"
		line.Add("--dead-letter-topic", in.DeadLetterTopic)
	}
	if c.DryRun {
		action = "will be " + action
	}
	result.Message = fmt.Sprintf("%s of %s-%d %s. The group continues at offset %d.",
		wording.Count(len(records), "record"), in.Topic, in.Partition, action, *in.Through+1)
	result.Records, result.Command = previews, line.String()
	return result, nil
}

// checkCommitted fails unless the committed offset is in.From, which it fills in if it is nil. It bypasses the samples, which may be old.
func (c *Operation) checkCommitted(group string, in *Skip) error {
	offsets, err := c.Cluster.Admin.FetchOffsets(c, group)
	if err != nil {
		return err
	}

	switch o, ok := offsets.Lookup(in.Topic, in.Partition); {
	case !ok || o.Err != nil || o.At < 0:
		return failure.Invalid("", fmt.Sprintf("The group has no committed offset for %s-%d, or is a share group.", in.Topic, in.Partition))
	case in.From == nil:
		in.From = new(jsontype.Int64(o.At))
	case o.At != int64(*in.From):
		return &failure.Error{Status: http.StatusConflict, Code: failure.CodeInvalid,
			Message: fmt.Sprintf("The committed offset of %s-%d is no longer %d.", in.Topic, in.Partition, *in.From),
			Hint:    "Check whether the group is still late, and start again."}
	}
	return nil
}

// readSkipped returns the records to skip, and previews of them and the next few. It fills in the default of in.Through. Aborted records
// are left out, because a redrive would bring them to life.
func (c *Operation) readSkipped(in *Skip) (batch []*kgo.Record, previews []SkipRecord, _ error) {
	p, err := c.Cluster.Records.StrictPlan(c, in.Topic, records.MessageQuery{
		Position: records.PositionOffset, Partitions: []int32{in.Partition}, Offset: in.From, Isolation: records.ReadCommitted,
	})
	if err != nil {
		return nil, nil, err
	}

	s, size := p.Scan(records.ShortBudget), 0
	err = s.Run(c, func(r *kgo.Record) error {
		in.Through = cmp.Or(in.Through, new(jsontype.Int64(r.Offset)))
		skipped := r.Offset <= int64(*in.Through)
		if skipped {
			batch, size = append(batch, r), size+records.RecordBytes(r)
		}

		switch {
		case len(batch) > maxSkipRecords, len(batch) > 1 && size > maxSkipBytes:
			return failure.Invalid("through", fmt.Sprintf("Skip at most %d records or %d MiB at a time.", maxSkipRecords, maxSkipBytes>>20))
		case len(previews) == len(batch)+followingRecords:
			return records.ErrStopScan
		}

		previews = append(previews, SkipRecord{Offset: jsontype.Int64(r.Offset), Skipped: skipped,
			Key: records.PayloadOf(p.Decoder.Part(r, true), skipPreviewBytes), Value: records.PayloadOf(p.Decoder.Part(r, false), skipPreviewBytes)})
		return nil
	})
	if err = cmp.Or(err, s.CheckFinished()); err != nil {
		return nil, nil, err
	}

	switch first, end := max(int64(*in.From), p.Bounds[in.Partition].Start), p.Bounds[in.Partition].End; {
	case len(previews) == 0:
		return nil, nil, failure.Invalid("", "The partition has no committed records at or after the group's offset.")
	case int64(*in.Through) < first || int64(*in.Through) >= end:
		return nil, nil, failure.Invalid("through", fmt.Sprintf("The offset must be between %d and %d.", first, end-1))
	}
	return batch, previews, nil
}

// deadLettersOf returns the copies of the skipped records, if a dead-letter topic was selected.
func (c *Operation) deadLettersOf(group string, in *Skip, records []*kgo.Record) (copies []*kgo.Record, _ error) {
	switch in.DeadLetterTopic {
	case "":
		return nil, nil
	case in.Topic:
		return nil, failure.Invalid("deadLetterTopic", "The dead-letter topic must differ from the topic of the records.")
	}

	_, to, err := c.Cluster.FindTopic(c, in.DeadLetterTopic)
	if err != nil {
		return nil, err
	}
	if err := c.checkDeadLetterTopic(to); err != nil {
		return nil, err
	}

	for _, r := range records {
		copies = append(copies, &kgo.Record{Topic: to.Name, Key: r.Key, Value: r.Value, Headers: deadletter.Skipped(r, group),
			Partition: in.Partition % int32(len(to.Partitions))}) // one partition keeps them in order
	}
	return copies, nil
}

// checkDeadLetterTopic fails unless the topic accepts the copies and keeps them all.
func (c *Operation) checkDeadLetterTopic(t *clusterinfo.Topic) error {
	if t.IsInternal() {
		return failure.Invalid("deadLetterTopic", t.Name+" is an internal topic.")
	}
	if err := cmp.Or(c.Cluster.CheckTopic(c, auth.Write, t.Name), c.Cluster.CheckTopic(c, auth.DescribeConfigs, t.Name)); err != nil {
		return err
	}

	configs, err := c.Cluster.DescribeConfigs(c, kmsg.ConfigResourceTypeTopic, []string{t.Name}, []string{"cleanup.policy"})
	if err != nil {
		return err
	}
	for _, entry := range configs[t.Name] {
		if entry.Name == "cleanup.policy" && entry.Value != nil && !strings.Contains(*entry.Value, "compact") {
			return nil
		}
	}
	return failure.Invalid("deadLetterTopic", "Select a topic with cleanup.policy=delete. Compaction would keep only one copy for each key.")
}

// commitSkip writes the dead letters and then moves the offset.
func (c *Operation) commitSkip(group string, in *Skip, copies []*kgo.Record, move Reset) (result ResetResult, err error) {
	var written records.Produced
	if len(copies) > 0 {
		err = records.Write(c, c.Cluster.Producers, copies, records.ProducerOptions{}, &written)
	}
	if written.Written > 0 {
		c.LogChange(history.Event{Topic: in.DeadLetterTopic,
			Sentence: fmt.Sprintf("%s copied from %s to %s.", wording.Count(written.Written, "record"), in.Topic, in.DeadLetterTopic)})
	}

	if err == nil && written.Failed > 0 {
		err = failure.Invalid("", written.Problem)
	}
	if err == nil {
		err = c.checkCommitted(group, in) // writing takes time, during which the group may have committed
	}
	if err == nil {
		result, err = c.ResetGroup(group, move)
	}

	// The copies cannot be taken back, so the error must mention them.
	if err != nil && written.Written > 0 {
		f, _ := failure.Explain(err)
		partial := *f
		partial.Message = fmt.Sprintf("%s copied to %s, but the skip failed. %s",
			wording.CountThat(written.Written, "record", "was", "were"), in.DeadLetterTopic, f.Message)
		return result, &partial
	}
	return result, err
}
