package console

import (
	"cmp"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"mime"
	"net/http"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// exportMessages downloads all records that match a query, without truncating them.
func (c *call) exportMessages(query view.ExportQuery) error {
	asCSV := query.Format == "csv"
	query.Isolation = cmp.Or(query.Isolation, records.ReadCommitted)
	query.Control = query.Control && asCSV // brolga produce would write a transaction marker as an ordinary record
	plan, err := c.cluster.Records.Plan(c, c.pathValue("topic"), query.MessageQuery)
	if err != nil {
		return err
	}

	plan.Strict = true // once the headers are sent, the file cannot be marked as partial
	plan.Decoder.Schemas.Wait = codec.ExportWait
	if !asCSV && !plan.Cursor.Forward {
		if err := c.turnOldestFirst(plan); err != nil {
			return err
		}
	}

	name := plan.Topic.Name
	if len(plan.Unavailable) > 0 {
		name += "-partial"
		c.w.Header().Set("Brolga-Warning", plan.Unavailable.Summary().Warning)
	}

	extension, contentType := ".ndjson", "application/x-ndjson; charset=utf-8"
	if asCSV {
		extension, contentType = ".csv", "text/csv; charset=utf-8"
	}
	c.w.Header().Set("Content-Type", contentType)
	c.w.Header().Set("Content-Disposition", attachment(name+extension))

	out := &exporter{control: http.NewResponseController(c.w), w: c.w, table: csv.NewWriter(c.w), csv: asCSV}
	if out.csv {
		// The CSV writer buffers, and returns an error of the connection from a later Write.
		_ = out.table.Write(csvColumns)
	}

	_, err = c.scanExport(plan, func(r *kgo.Record) error {
		decoded := plan.Decoder.Decode(r)
		if query.Raw {
			stored := records.RawRecord(r)
			if plan.Filter != nil { // mark the records that are included only because they might match
				stored.Key.Problem, stored.Value.Problem = decoded.Key.Problem, decoded.Value.Problem
			}
			decoded = stored
		}

		encoded := exportMemory(decoded)
		if err := c.memory.add(encoded); err != nil {
			return err
		}
		defer c.memory.release(encoded)
		return out.write(decoded)
	})

	_ = out.control.SetWriteDeadline(time.Now().Add(responseTimeout)) // if this fails, so does the write
	// If nothing has been sent yet, the client can still get an ordinary error response.
	if err != nil && out.written == 0 {
		c.w.Header().Del("Content-Disposition")
		return err
	}

	out.table.Flush()
	if err != nil {
		// An incomplete file must not look complete. Aborting before the final chunk makes the browser report a failed
		// download.
		c.server.log.Warn("Export aborted", "topic", plan.Topic.Name, "err", err)
		return ignoreDisconnect(out.control.SetWriteDeadline(time.Unix(1, 0))) // a deadline in the past
	}
	return nil
}

// turnOldestFirst makes a plan that reads backward read the same records forward, in which order a copy has to be written.
func (c *call) turnOldestFirst(plan *records.Plan) error {
	starts := plan.Cursor.Stop
	if plan.Query.Limit > 0 { // the limit selects the newest records, so find where those start
		rest, err := c.scanExport(plan, func(*kgo.Record) error { return nil })
		if err != nil {
			return err
		}
		starts = rest.At
	}

	plan.Cursor = records.Cursor{Forward: true, At: starts, Stop: plan.Cursor.At}
	return nil
}

// scanExport calls each for the selected records, up to the query's limit, and returns where it has stopped. It fails if it may have
// missed any.
func (c *call) scanExport(plan *records.Plan, each func(*kgo.Record) error) (records.Cursor, error) {
	scan := plan.Scan(records.LongBudget)
	scan.KeepUndecodable = true
	if scan.Times != nil {
		scan.Times.Exhaustive = true // a file cannot name the offsets that were not read
	}

	count := 0
	err := scan.Run(c, func(r *kgo.Record) error {
		if plan.Query.Limit > 0 && count == plan.Query.Limit {
			return records.ErrStopScan
		}
		count++
		return each(r)
	})

	err = cmp.Or(err, scan.CheckFinished())
	if err == nil && scan.Deleted.Count > 0 {
		err = &failure.Error{Status: http.StatusConflict, Code: failure.CodeNotAvailable, Message: scan.Progress.Warning}
	}
	rest, _ := scan.Cursor()
	return rest, err
}

// exportMemory estimates the memory for writing a record. Escapes make the encoder's buffer grow repeatedly, which leaves several
// copies of it. That surcharge is limited, so that it prevents concurrent exports of such a record but not a single one.
func exportMemory(decoded records.DecodedRecord) int64 {
	const bytesPerEscape, exclusive = 12, requestMemory * 3 / 4
	var escapes int64
	count := func(part codec.Part) {
		if !utf8.Valid(part.Text) {
			return // it is written in base64
		}
		for _, b := range part.Text {
			if b < ' ' {
				escapes++
			}
		}
	}

	count(decoded.Key)
	count(decoded.Value)
	for _, header := range decoded.Headers {
		count(header)
	}

	usual := escapedFactor * int64(decoded.Size()+16*len(decoded.Record.Headers))
	return max(usual, min(usual+bytesPerEscape*escapes, exclusive))
}

// exporter writes records as CSV, or as NDJSON in the format of brolga consume --json.
type exporter struct {
	control  *http.ResponseController
	w        http.ResponseWriter
	table    *csv.Writer
	csv      bool
	written  int
	extended time.Time // when the write deadline was last set
}

func (e *exporter) write(d records.DecodedRecord) error {
	// A slow store or a quota can make the wait for a record longer than the timeout for writing it.
	if time.Since(e.extended) > time.Second {
		e.extended = time.Now()
		if err := e.control.SetWriteDeadline(time.Now().Add(responseTimeout)); err != nil {
			return err
		}
	}

	e.written++
	if e.csv {
		return writeRow(e.table, d)
	}
	out := json.NewEncoder(e.w) // encode would make a second copy of a large record
	out.SetEscapeHTML(false)
	return out.Encode(records.NewJSONRecord(d.Record, records.DecodedOf(d.Key), records.DecodedOf(d.Value), records.NestNone))
}

// text formats a value, such as a number, for a CSV cell, a command line or a message.
func text(v any) string { return fmt.Sprint(v) }

// attachment returns a Content-Disposition value that makes a browser save the response as a file.
func attachment(name string) string {
	clean := strings.Map(func(r rune) rune {
		if (r >= 'a' && r <= 'z') || (r >= 'A' && r <= 'Z') || (r >= '0' && r <= '9') || strings.ContainsRune("._-", r) {
			return r
		}
		return '_'
	}, wording.Clip(name, 200))
	return mime.FormatMediaType("attachment", map[string]string{"filename": clean})
}
