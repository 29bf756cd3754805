package console

import (
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/client/records/deadletter"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

func (t *routeTable) deadLetters() {
	t.tag = "dead letters"
	const c = "/clusters/{cluster}/topics/{topic}"
	t.get(c+"/dead-letters", "listDeadLetters", "List dead letters with their origin, error and redrive status.",
		withQuery((*call).listDeadLetters))
	t.post(c+"/redrive", "redrive", "Redrive dead letters to their original topics. Streams progress events and a final result.",
		ndjson[records.Redrive, view.RedriveEvent](true, (*call).redrive))
}

func (c *call) listDeadLetters(query view.DeadLetterQuery) (view.DeadLetterPage, error) {
	plan, err := c.cluster.Records.Plan(c, c.pathValue("topic"), records.MessageQuery{
		Position: records.PositionNewest, Search: query.Search, Cursor: query.Cursor, Deserializers: query.Deserializers,
	})
	if err != nil {
		return view.DeadLetterPage{}, err
	}

	limit := query.Limit
	if limit <= 0 || limit > pageSize {
		limit = min(50, pageSize)
	}

	page := view.DeadLetterPage{Memory: records.RedriveGroup(plan.Topic.Name)}
	redriven, err := plan.LoadRedriveLog(c)
	if err != nil {
		f, _ := failure.Explain(err)
		page.Problem = f.Message
	}
	for partition, b := range plan.Bounds {
		page.Total += jsontype.Int64(b.End - b.Start)
		page.SentBack += jsontype.Int64(redriven.Count(partition, b.Start))
	}

	scan := plan.Scan(records.ShortBudget)
	err = scan.Run(c, func(r *kgo.Record) error {
		if len(page.Letters) == limit {
			return records.ErrStopScan
		}
		page.Letters = append(page.Letters, deadLetter(r, plan.Decoder, redriven))
		return c.memory.add(int64(min(records.RecordBytes(r), 20<<10))) // a dead letter can include a stack trace
	})
	if err != nil {
		return view.DeadLetterPage{}, err
	}

	// The cursors are those of a page of records.
	var cursors view.MessagePage
	addCursors(&cursors, plan, scan)
	page.Progress, page.Next, page.Previous = scan.Progress, cursors.Next, cursors.Previous
	return page, nil
}

func deadLetter(r *kgo.Record, d records.Decoder, redriven *records.RedriveLog) view.DeadLetter {
	v := view.DeadLetter{Partition: r.Partition, Offset: jsontype.Int64(r.Offset), Timestamp: jsontype.Int64(r.Timestamp.UnixMilli()),
		Key: records.PayloadOf(d.Part(r, true), records.PreviewBytes), Value: records.PayloadOf(d.Part(r, false), records.PreviewBytes),
		SentBack: redriven.Has(r.Partition, r.Offset)}
	if o := deadletter.Of(r.Headers); o != nil {
		text := func(s string, most int) string { return strings.ToValidUTF8(wording.Clip(s, most), "\uFFFD") }
		v.Origin = &view.Origin{By: view.OriginKind(o.By), Topic: text(o.Topic, 249), Partition: o.Partition,
			Offset: jsontype.Int64(o.Offset), Reader: text(o.Reader, 249),
			Error: text(o.Error, 500), Message: text(o.Message, 2000), Trace: text(o.Trace, 16<<10), Attempts: o.Attempts,
			LastAttempt: text(o.LastAttempt, 50)}
	}
	return v
}

// redrive produces dead letters back to their original topics.
func (c *call) redrive(in records.Redrive, write func(view.RedriveEvent) error) error {
	const maxRecords, maxSorted = 1000, 2_000_000
	if len(in.Records) > maxRecords {
		return failure.Invalid("records", fmt.Sprintf("At most %d records can be selected.", maxRecords))
	}

	plan, err := c.cluster.Records.StrictPlan(c, c.pathValue("topic"), records.MessageQuery{
		Position: records.PositionOldest, Search: in.Search, Isolation: records.ReadCommitted, Deserializers: in.Deserializers,
	})
	if err != nil {
		return err
	}

	ctx, release, err := c.stoppable()
	if err != nil {
		return err
	}
	defer release()

	report := func(now records.RedriveProgress) error { return write(view.RedriveEvent{Progress: &now}) }
	job := plan.NewRedrive(ctx, records.RedriveOptions{
		Redrive: in, DryRun: c.DryRun, MaxSorted: maxSorted, Subjects: c.findSubjects, Registry: c.cluster.Records.Registry, Progress: report,
	})
	err = job.Run()
	end := job.Result()
	if c.wasStopped(err) {
		end.Warnings = append(end.Warnings, "The redrive was stopped. Redrive again to send the rest.")
	} else if err != nil {
		if end.Sent > 0 {
			_ = report(end.RedriveProgress) // says exactly how far it got; err matters more than a closed connection
		}
		return err
	}

	end.Command = c.cluster.redriveCommand(plan.Topic.Name, in)
	if !c.DryRun && end.Sent > 0 {
		c.LogChange(history.Event{Topic: plan.Topic.Name, Sentence: end.Message})
		c.cluster.Ends.PollNow()
	}
	return write(view.RedriveEvent{End: &end})
}
