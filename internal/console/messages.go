package console

import (
	"context"
	"errors"
	"maps"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/clusterinfo"
	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/failure"
	"github.com/brolga-io/brolga/internal/jsontype"
	"github.com/brolga-io/brolga/internal/records/rangeread"
	"github.com/brolga-io/brolga/internal/records/schemas"
)

// listMessages returns one page of records.
func (c *call) listMessages(q view.MessageQuery) (view.MessagePage, error) {
	p, err := c.k.Records.planQuery(c, c.pathValue("topic"), q)
	if err != nil {
		return view.MessagePage{}, err
	}
	limit := q.Limit
	if limit <= 0 || limit > pageSize {
		limit = min(50, pageSize)
	}
	s := p.scan(pageBudget)
	page := view.MessagePage{Ranges: p.ranges()}
	txnOutcomes := newOutcomes(c.k, p.topic)
	err = s.run(c, func(r *kgo.Record) error {
		if len(page.Messages) == limit {
			return errStopScan
		}
		m := p.message(r)
		m.Outcome = txnOutcomes.outcome(c, r)
		page.Messages = append(page.Messages, m)
		return c.memory.add(messageBytes(&m))
	})
	if err != nil {
		return view.MessagePage{}, err
	}
	page.Progress = s.progress
	page.Progress.Matched = jsontype.Int64(len(page.Messages))
	if s.times != nil {
		page.Progress.Total = max(c.estimateInRange(p, s.times), page.Progress.Matched)
	}
	addCursors(&page, p, s)
	return page, nil
}

// addCursors adds the cursors of the next and previous page.
func addCursors(page *view.MessagePage, p *queryPlan, s *scan) {
	if next, left := s.cursor(); left {
		next.Back = append(append([]map[int32]int64{}, p.cursor.Back...), maps.Clone(p.cursor.At))
		if len(next.Back) > maxBack {
			next.Back = next.Back[1:]
		}
		page.Next = next.encode()
	}
	if n := len(p.cursor.Back); n > 0 {
		page.Previous = cursor{Forward: p.cursor.Forward, At: p.cursor.Back[n-1], Stop: p.cursor.Stop, Back: p.cursor.Back[:n-1]}.encode()
	}
}

// scanMessages searches a topic, streaming matching records and progress events.
func (c *call) scanMessages(q view.MessageQuery, write func(view.ScanEvent) error) error {
	p, err := c.k.Records.planQuery(c, c.pathValue("topic"), q)
	if err != nil {
		return err
	}
	s := p.scan(longBudget)
	s.report = func(progress view.Progress) error { return write(view.ScanEvent{Progress: &progress}) }
	sent, txnOutcomes := 0, newOutcomes(c.k, p.topic)
	err = s.run(c, func(r *kgo.Record) error {
		if q.Limit > 0 && sent == q.Limit {
			return errStopScan
		}
		sent++
		m := p.message(r)
		m.Outcome = txnOutcomes.outcome(c, r)
		return write(view.ScanEvent{Message: &m})
	})
	if err != nil {
		return err
	}
	end := view.ScanEnd{Progress: s.progress}
	end.Progress.Matched = jsontype.Int64(sent)
	if next, left := s.cursor(); left {
		end.Next = next.encode()
	}
	return write(view.ScanEvent{End: &end})
}

// findMessage fetches the record identified by the request path.
func (c *call) findMessage() (*kgo.Record, error) {
	k, _, t, err := c.findTopic()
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
	return k.Records.readRecord(c, t, int32(number), offset)
}

// readRecord fetches the record at an offset, which may be a control record.
func (k *source) readRecord(ctx context.Context, t *clusterinfo.Topic, partition int32, offset int64) (*kgo.Record, error) {
	if partition < 0 || int(partition) >= len(t.Partitions) {
		return nil, failure.NotFound("Partition not found.")
	}
	f := k.Reader(t, 1)
	f.Control = true
	got := f.Read(ctx, []rangeread.Position{{Partition: partition, Offset: offset}})[partition]
	if got.Err != nil && !errors.Is(got.Err, kerr.OffsetOutOfRange) && !errors.Is(got.Err, rangeread.ErrDeleted) {
		return nil, failure.OfPartition(t.Name, partition, got.Err)
	}
	for _, r := range got.Records {
		if r.Offset == offset {
			return r, nil
		}
	}
	return nil, failure.NotFound("No record at offset " + strconv.FormatInt(offset, 10) +
		". It was deleted, removed by compaction, or has not been written yet.")
}

// escapedFactor estimates the memory needed per record byte for JSON encoding, where an escape expands one byte to six.
const escapedFactor = 8

// Default and maximum size, in bytes, for displaying a single record.
const (
	fullBytes    = 1 << 20
	maxFullBytes = 8 << 20
)

func (c *call) fullMessage(q view.FullMessage) (view.Message, error) {
	k, _, t, err := c.findTopic()
	if err != nil {
		return view.Message{}, err
	}
	decoder, err := newRecordDecoder(k.Records, t.Name, q.Deserializers)
	if err != nil {
		return view.Message{}, err
	}
	r, err := c.findMessage()
	if err != nil {
		return view.Message{}, err
	}
	n := q.MaxBytes
	if n <= 0 {
		n = fullBytes
	}
	n = min(n, maxFullBytes)
	decoded := decoder.decode(r)
	if err := c.memory.add(escapedFactor * int64(min(decoded.size(), 4*n))); err != nil {
		return view.Message{}, err
	}
	m := message(decoded, n)
	m.Key.Editable, m.Value.Editable = editable(decoded.key, n), editable(decoded.value, n)
	m.Outcome = newOutcomes(k, t).outcome(c, r)
	return m, nil
}

// editable returns the JSON from which a part can be produced again with its schema, or "" if the part has no schema or
// the JSON is longer than n bytes.
func editable(p schemas.Part, n int) string {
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
	r, err := c.findMessage()
	if err != nil {
		return err
	}
	part := c.pathValue("part")
	var b []byte
	switch {
	case part == "key":
		b = r.Key
	case part == "value":
		b = r.Value
	default:
		n, err := strconv.Atoi(strings.TrimPrefix(part, "header-"))
		if err != nil || n < 0 || n >= len(r.Headers) {
			return failure.NotFound("Unknown record part. Use key, value or header-<n>.")
		}
		b = r.Headers[n].Value
	}
	h := c.w.Header()
	h.Set("Content-Type", "application/octet-stream")
	h.Set("Content-Disposition", attachment(r.Topic+"-"+c.pathValue("partition")+"-"+c.pathValue("offset")+"-"+part+".bin"))
	h.Set("Content-Length", strconv.Itoa(len(b)))
	return ignoreDisconnect(writeAll(c.w, b))
}
