package console

import (
	"maps"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// listMessages returns one page of records.
func (c *call) listMessages(query records.MessageQuery) (view.MessagePage, error) {
	plan, err := c.cluster.Records.Plan(c, c.pathValue("topic"), query)
	if err != nil {
		return view.MessagePage{}, err
	}

	limit := query.Limit
	if limit <= 0 || limit > pageSize {
		limit = min(50, pageSize)
	}

	scan := plan.Scan(records.ShortBudget)
	page := view.MessagePage{Ranges: plan.Ranges()}
	txnOutcomes := newOutcomes(c.cluster, plan.Topic)
	err = scan.Run(c, func(r *kgo.Record) error {
		if len(page.Messages) == limit {
			return records.ErrStopScan
		}
		m := plan.Message(r)
		m.Outcome = txnOutcomes.outcome(c, r)
		page.Messages = append(page.Messages, m)
		return c.memory.add(messageBytes(&m))
	})
	if err != nil {
		return view.MessagePage{}, err
	}

	page.Progress = scan.Progress
	page.Progress.Matched = jsontype.Int64(len(page.Messages))
	if scan.Times != nil {
		page.Progress.Total = max(c.estimateInRange(plan, scan.Times), page.Progress.Matched)
	}
	addCursors(&page, plan, scan)
	return page, nil
}

// addCursors adds the cursors of the next and previous page.
func addCursors(page *view.MessagePage, plan *records.Plan, scan *records.Scan) {
	if next, left := scan.Cursor(); left {
		// The next cursor remembers where this page and the earlier ones began, so that it can lead back to them.
		next.Back = append(append([]map[int32]int64{}, plan.Cursor.Back...), maps.Clone(plan.Cursor.At))
		if len(next.Back) > records.MaxBack {
			next.Back = next.Back[1:]
		}
		page.Next = next.Encode()
	}
	if n := len(plan.Cursor.Back); n > 0 {
		page.Previous = records.Cursor{Forward: plan.Cursor.Forward, At: plan.Cursor.Back[n-1],
			Stop: plan.Cursor.Stop, Back: plan.Cursor.Back[:n-1]}.Encode()
	}
}

// scanMessages searches a topic, streaming matching records and progress events.
func (c *call) scanMessages(query records.MessageQuery, write func(view.ScanEvent) error) error {
	plan, err := c.cluster.Records.Plan(c, c.pathValue("topic"), query)
	if err != nil {
		return err
	}

	scan := plan.Scan(records.LongBudget)
	scan.Report = func(progress records.Progress) error { return write(view.ScanEvent{Progress: &progress}) }
	sent, txnOutcomes := 0, newOutcomes(c.cluster, plan.Topic)
	err = scan.Run(c, func(r *kgo.Record) error {
		if query.Limit > 0 && sent == query.Limit {
			return records.ErrStopScan
		}
		sent++
		m := plan.Message(r)
		m.Outcome = txnOutcomes.outcome(c, r)
		return write(view.ScanEvent{Message: &m})
	})
	if err != nil {
		return err
	}

	end := view.ScanEnd{Progress: scan.Progress}
	end.Progress.Matched = jsontype.Int64(sent)
	if next, left := scan.Cursor(); left {
		end.Next = next.Encode()
	}
	return write(view.ScanEvent{End: &end})
}

// countMatches counts the records that match a query, as Progress.Matched.
func (c *call) countMatches(query records.MessageQuery, write func(view.ScanEvent) error) error {
	plan, err := c.cluster.Records.StrictPlan(c, c.pathValue("topic"), query)
	if err != nil {
		return err
	}

	scan := plan.Scan(records.LongBudget)
	scan.Report = func(progress records.Progress) error { return write(view.ScanEvent{Progress: &progress}) }
	if err := scan.Run(c, func(*kgo.Record) error { return nil }); err != nil {
		return err
	}
	return write(view.ScanEvent{End: &view.ScanEnd{Progress: scan.Progress, Range: plan.Cursor.Encode()}})
}

// findMessage fetches the record identified by the request path.
func (c *call) findMessage() (*kgo.Record, error) {
	cluster, _, t, err := c.findTopic()
	if err != nil {
		return nil, err
	}

	number, err := strconv.ParseInt(c.pathValue("partition"), 10, 32)
	if err != nil {
		return nil, failure.NotFound("Partition not found.")
	}
	offset, err := strconv.ParseInt(c.pathValue("offset"), 10, 64)
	if err != nil || offset < 0 {
		return nil, failure.NotFound("Invalid offset.")
	}

	return cluster.Records.ReadRecord(c, t, int32(number), offset)
}

// escapedFactor estimates the memory needed per record byte for JSON encoding, where an escape expands one byte to six.
const escapedFactor = 8

// Default and maximum size, in bytes, for displaying a single record.
const (
	fullBytes    = 1 << 20
	maxFullBytes = 8 << 20
)

func (c *call) fullMessage(q view.FullMessage) (records.Message, error) {
	cluster, _, topic, err := c.findTopic()
	if err != nil {
		return records.Message{}, err
	}

	decoder, err := records.NewDecoder(c, cluster.Records, topic.Name, q.Deserializers)
	if err != nil {
		return records.Message{}, err
	}
	record, err := c.findMessage()
	if err != nil {
		return records.Message{}, err
	}

	maxBytes := q.MaxBytes
	if maxBytes <= 0 {
		maxBytes = fullBytes
	}
	maxBytes = min(maxBytes, maxFullBytes)

	decoded := decoder.Decode(record)
	if err := c.memory.add(escapedFactor * int64(min(decoded.Size(), 4*maxBytes))); err != nil {
		return records.Message{}, err
	}

	m := records.MessageOf(decoded, maxBytes)
	m.Key.Editable, m.Value.Editable = editable(decoded.Key, maxBytes), editable(decoded.Value, maxBytes)
	m.Outcome = newOutcomes(cluster, topic).outcome(c, record)
	return m, nil
}

// editable returns the JSON from which a part can be produced again with its schema, or "" if the part has no schema or
// the JSON is longer than n bytes.
func editable(p codec.Part, n int) string {
	if p.Framed == nil || len(p.Text) > n {
		return ""
	}
	if text := p.Framed.Editable(); len(text) <= n {
		return string(text)
	}
	return ""
}

// downloadPayload sends the raw bytes of a key, value or header as a file attachment.
func (c *call) downloadPayload(struct{}) error {
	record, err := c.findMessage()
	if err != nil {
		return err
	}

	part := c.pathValue("part")
	var b []byte
	switch {
	case part == "key":
		b = record.Key
	case part == "value":
		b = record.Value
	default:
		n, err := strconv.Atoi(strings.TrimPrefix(part, "header-"))
		if err != nil || n < 0 || n >= len(record.Headers) {
			return failure.NotFound("Unknown record part. Use key, value or header-<n>.")
		}
		b = record.Headers[n].Value
	}

	h := c.w.Header()
	h.Set("Content-Type", "application/octet-stream")
	h.Set("Content-Disposition", attachment(record.Topic+"-"+c.pathValue("partition")+"-"+c.pathValue("offset")+"-"+part+".bin"))
	h.Set("Content-Length", strconv.Itoa(len(b)))
	return ignoreDisconnect(writeAll(c.w, b))
}

// messageBytes estimates the memory used by m.
func messageBytes(m *records.Message) int64 {
	const overhead = 128
	n := 3*overhead + len(m.Key.Data) + len(m.Value.Data) + len(m.Key.Text) + len(m.Value.Text) + len(m.Fields)*records.PreviewBytes
	n += len(m.Key.Error) + len(m.Value.Error)
	for _, h := range m.Headers {
		n += overhead + len(h.Name) + len(h.Value.Data) + len(h.Value.Text)
	}
	return int64(n)
}
