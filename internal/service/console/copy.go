package console

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/ratelimit"
	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// resend produces copies of existing records.
func (c *call) resend(in view.Resend) (records.Produced, error) {
	cluster := c.cluster
	from, err := c.TopicWithID(c.pathValue("topic"), in.TopicID)
	if err != nil {
		return records.Produced{}, err
	}

	const maxMessages = 1000
	if len(in.Messages) == 0 || len(in.Messages) > maxMessages {
		return records.Produced{}, failure.Invalid("messages", fmt.Sprintf("Select between 1 and %d records.", maxMessages))
	}

	to, err := cluster.CurrentTopic(c, cmp.Or(in.Topic, from.Name))
	if err != nil {
		return records.Produced{}, err
	}
	if in.Partition != nil && (*in.Partition < 0 || int(*in.Partition) >= len(to.Partitions)) {
		return records.Produced{}, failure.Invalid("partition", fmt.Sprintf("Topic %s has partitions 0 to %d.", to.Name, len(to.Partitions)-1))
	}
	if err := cluster.CheckTopic(c, auth.Write, to.Name); err != nil {
		return records.Produced{}, err
	}

	guard := c.newSubjectGuard(to.Name)
	var batch []*kgo.Record
	var options records.ProducerOptions // uses the first record's compression, because the topic may accept no other
	for i, ref := range in.Messages {
		r, err := cluster.Records.ReadRecord(c, from, ref.Partition, int64(ref.Offset))
		if err != nil {
			return records.Produced{}, err
		}
		if r.Attrs.IsControl() {
			return records.Produced{}, failure.Invalid("messages", "Transaction markers cannot be resent.")
		}
		if i == 0 {
			options.Compression = records.CodecName(r.Attrs.CompressionType())
		}
		batch = append(batch, &kgo.Record{Topic: to.Name, Key: r.Key, Value: r.Value, Headers: r.Headers,
			Timestamp: c.server.now(), Partition: cluster.Records.ChoosePartition(to, in.Partition, r.Key)})
		if to.Name == from.Name {
			continue // it already has these bytes
		}
		if err := guard.checkCopy(batch[i]); err != nil {
			return records.Produced{}, err
		}
	}

	producer := cluster.rawProducer(to.Name, options.Compression)
	result := records.Produced{Done: jsontype.Done{DryRun: c.DryRun, Command: resendCommand(cluster, from.Name, producer, in)}}
	result.Warnings = records.SchemasWarning(records.AltersSchemas, to.Name)
	if c.DryRun {
		result.Message = fmt.Sprintf("%s will be produced to %s.", wording.Count(len(batch), "record"), to.Name)
		for _, r := range batch {
			records.AddProduced(&result, r, nil, false)
		}
		return result, nil
	}

	if err := cluster.Producers.Write(c, to, batch, options, &result); err != nil {
		return records.Produced{}, err
	}
	cluster.Ends.PollNow()
	return result, nil
}

// resendCommand returns a pipe that copies the same records, or "" if there are too many.
func resendCommand(cluster *cluster, from string, producer *manage.Command, in view.Resend) string {
	var reads []string
	for _, ref := range in.Messages {
		q := records.MessageQuery{Position: records.PositionOffset, Partitions: []int32{ref.Partition}, Offset: &ref.Offset}
		reads = append(reads, cluster.consumeCommand(from, q).Add("--until-offset", text(ref.Offset+1), "--raw", "--json").String())
	}

	if in.Partition != nil {
		producer.Add("--partition", fmt.Sprint(*in.Partition))
	}
	if source := strings.Join(reads, " && "); len(source) <= maxCommandText {
		return "(" + source + ") | " + producer.AddIf(in.Partition == nil, "--repartition").Add("--new-timestamps").String()
	}
	return ""
}

// copyMessages copies the records that match a query to another topic, in order and with an optional rate limit. It
// streams progress events.
func (c *call) copyMessages(in view.CopyRange, write func(view.CopyEvent) error) error {
	in.Isolation = cmp.Or(in.Isolation, records.ReadCommitted) // the copy of an aborted record would be an ordinary one
	plan, err := c.cluster.Records.StrictPlan(c, c.pathValue("topic"), in.MessageQuery)
	if err != nil {
		return err
	}
	to, err := c.copyTarget(plan, in)
	if err != nil {
		return err
	}

	job := &copyJob{c: c, plan: plan, to: to, in: in, send: write}
	if in.PerSecond > 0 {
		job.limiter = ratelimit.New(time.Now, float64(in.PerSecond), 0)
	}

	end := view.CopyEnd{Done: jsontype.Done{DryRun: c.DryRun, Warnings: records.SchemasWarning(records.AltersSchemas, to.Name)}}
	forward := cmp.Or(in.Position, records.PositionNewest) != records.PositionNewest
	pipeCanCopy := forward && in.Limit <= 0 && in.Cursor == "" && in.PerSecond == 0 && !in.AddOriginHeads
	if pipeCanCopy {
		producer := c.cluster.rawProducer(to.Name, "").AddIf(!in.KeepPartition, "--repartition").AddIf(!in.KeepTimestamp, "--new-timestamps")
		producer.AddIf(in.AllowExpired, "--allow-expired")
		end.Command = c.cluster.consumeCommand(plan.Topic.Name, in.MessageQuery).Add("--json").String() + " | " + producer.String()
	}

	scan := plan.Scan(records.LongBudget)
	if c.DryRun {
		end.Message = fmt.Sprintf("Up to %d records will be copied from %s to %s.", scan.Progress.Total, plan.Topic.Name, to.Name)
		end.Progress = scan.Progress
		return write(view.CopyEvent{End: &end})
	}

	ctx, release, err := c.stoppable()
	if err != nil {
		return err
	}
	defer release()

	if err := job.run(ctx, scan); c.wasStopped(err) {
		end.Warnings = append(end.Warnings, "The copy was stopped. Running it again would repeat these records.")
	} else if err != nil {
		if job.written > 0 {
			c.trail.Changed(fmt.Sprintf("%s copied to %s.", wording.Count(int(job.written), "record"), to.Name))
		}
		return job.explainStop(err)
	}

	end.Warnings = append(end.Warnings, scan.Warnings()...)
	end.Progress, end.Written = scan.Progress, job.written
	end.Message = fmt.Sprintf("%s copied from %s to %s.", wording.Count(int(job.written), "record"), plan.Topic.Name, to.Name)
	c.LogChange(history.Event{Topic: to.Name, Sentence: end.Message})
	c.cluster.Ends.PollNow()
	return write(view.CopyEvent{End: &end})
}

// copyTarget validates and returns the destination topic. It must differ from the source, because copying a topic to
// itself would never finish.
func (c *call) copyTarget(plan *records.Plan, in view.CopyRange) (*clusterinfo.Topic, error) {
	to, err := c.cluster.CurrentTopic(c, in.To)
	switch {
	case err != nil:
		return nil, err
	case to.Name == plan.Topic.Name:
		return nil, failure.Invalid("to", "A topic cannot be copied to itself.")
	case in.KeepPartition && len(to.Partitions) < len(plan.Topic.Partitions):
		return nil, failure.Invalid("keepPartition",
			fmt.Sprintf("Topic %s has only %s.", to.Name, wording.Count(len(to.Partitions), "partition")))
	case in.PerSecond < 0:
		return nil, failure.Invalid("perSecond", "The rate must not be negative.")
	}
	return to, c.cluster.CheckTopic(c, auth.Write, to.Name)
}

// copyJob is a copy in progress.
type copyJob struct {
	c       *call
	plan    *records.Plan
	to      *clusterinfo.Topic
	in      view.CopyRange
	send    func(view.CopyEvent) error
	limiter *ratelimit.Limiter // records per second; nil if unlimited
	batch   []*kgo.Record
	written jsontype.Int64
	count   int
	// refusedAt names the record that ended the copy, as a part of a sentence, or is "".
	refusedAt string
}

// copyBatch is the number of records produced at a time.
const copyBatch = 500

// copyTimeout limits the wait for the acknowledgment of a batch.
const copyTimeout = 30 * time.Second

// run copies the records of a scan, and reports the progress. If ctx is canceled, the current batch is still written.
func (j *copyJob) run(ctx context.Context, scan *records.Scan) error {
	producer, err := j.c.cluster.Records.NewProducer(j.c, j.to.Name, records.StreamOptions{
		Timeout: copyTimeout, AllowExpired: j.in.AllowExpired, Explain: func(err error) error { return err },
	})
	if err != nil {
		return err
	}
	defer producer.Close()

	scan.Report = func(p records.Progress) error {
		return j.send(view.CopyEvent{Progress: &view.CopyProgress{Progress: p, Written: j.written}})
	}

	guard := j.c.newSubjectGuard(j.to.Name)
	err = scan.Run(ctx, func(r *kgo.Record) error {
		if err := ctx.Err(); err != nil {
			return err
		}
		if j.in.Limit > 0 && j.count == j.in.Limit {
			return records.ErrStopScan
		}
		if r.Attrs.IsControl() {
			return nil
		}

		copied := j.record(r)
		if err := cmp.Or(guard.checkCopy(copied), producer.Prepare(copied)); err != nil {
			j.refusedAt = fmt.Sprintf(", at offset %d of partition %d", r.Offset, r.Partition)
			return err
		}

		j.count++
		j.batch = append(j.batch, copied)
		// With a rate limit, each record is produced on its own.
		if j.limiter == nil && len(j.batch) < copyBatch {
			return nil
		}
		return j.flush(producer, scan)
	})

	// The records that were read before a failure are still copied, so that the offset in the error is where to continue.
	return cmp.Or(j.flush(producer, scan), err, scan.CheckFinished())
}

// explainStop adds to the error that ended a copy how far the copy got.
func (j *copyJob) explainStop(err error) error {
	f, ok := failure.Explain(err)
	if !ok || j.written == 0 {
		return err
	}

	stopped := *f
	stopped.Message = fmt.Sprintf("The copy stopped after %s%s. Running it again would repeat the records already copied. %s",
		wording.Count(int(j.written), "record"), j.refusedAt, f.Message)
	return &stopped
}

// record returns the copy of r for the destination topic.
func (j *copyJob) record(r *kgo.Record) *kgo.Record {
	copied := &kgo.Record{Topic: j.to.Name, Key: r.Key, Value: r.Value, Headers: r.Headers, Timestamp: j.c.server.now()}
	if j.in.KeepTimestamp {
		copied.Timestamp = r.Timestamp
	}

	var requested *int32
	if j.in.KeepPartition {
		requested = &r.Partition
	}
	copied.Partition = j.c.cluster.Records.ChoosePartition(j.to, requested, r.Key)

	if j.in.AddOriginHeads {
		copied.Headers = append(append([]kgo.RecordHeader{}, r.Headers...),
			kgo.RecordHeader{Key: "brolga-origin-topic", Value: []byte(r.Topic)},
			kgo.RecordHeader{Key: "brolga-origin-partition", Value: []byte(text(r.Partition))},
			kgo.RecordHeader{Key: "brolga-origin-offset", Value: []byte(strconv.FormatInt(r.Offset, 10))})
	}
	return copied
}

// flush produces the current batch, and then waits for the rate limit.
func (j *copyJob) flush(producer *records.Producer, scan *records.Scan) error {
	if len(j.batch) == 0 {
		return nil
	}

	failed, err := producer.Write(j.c, j.batch, &records.Produced{})
	j.written += jsontype.Int64(len(j.batch) - len(failed))
	if err != nil {
		j.batch = nil    // the final flush must not produce it again
		j.refusedAt = "" // an earlier record has failed
		return err
	}

	var wait time.Duration
	if j.limiter != nil {
		wait = j.limiter.Take(len(j.batch))
	}
	j.batch = j.batch[:0]

	if err := scan.CheckBudget(); err != nil {
		return err
	}
	return sched.Sleep(j.c, wait)
}

// estimateInRange returns the number of offsets left before the end time, assuming that timestamps are in order.
func (c *call) estimateInRange(p *records.Plan, t *records.TimeRange) (n jsontype.Int64) {
	for at, listed := range p.OffsetsForTime(c, t.Until) {
		next, stop := p.Cursor.At[at.Partition], p.Cursor.Stop[at.Partition]
		end := max(next, stop)
		if listed.Err == nil && listed.Offset >= 0 {
			end = min(end, listed.Offset)
		}
		n += jsontype.Int64(max(0, end-min(next, stop)))
	}
	return n
}
