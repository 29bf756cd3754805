package dumplog

import (
	"strings"

	"github.com/brolga-io/brolga/internal/model/batch"
)

// recordText is the decoded text of a record. A nil part is not printed.
type recordText struct{ key, value *string }

// recordParser converts the key and value of a record to text.
type recordParser func(r *batch.Record) (recordText, error)

// batchRecords prints a line for each record of a batch.
func (p *recordPrinter) batchRecords(h *batch.Header, b *storedBatch) error {
	if err := p.reader.Reset(b.raw, batch.OutputCap(len(b.raw))); err != nil {
		return corruptRecord(b, err)
	}

	for p.reader.Next() {
		r := p.reader.Record()
		if h.LogAppendTime() {
			r.Timestamp = h.MaxTimestamp
		}
		if err := p.record(h, &r); err != nil {
			return err
		}
	}

	if err := p.reader.Err(); err != nil {
		return corruptRecord(b, err)
	}
	return nil
}

// follow records a gap if offset is not consecutive with the previous offset.
func (p *recordPrinter) follow(offset int64) {
	if offset != p.last+1 {
		p.gaps.add(p.file, p.last, offset)
	}
	p.last = offset
}

// record prints the line for one record.
func (p *recordPrinter) record(h *batch.Header, r *batch.Record) error {
	p.follow(r.Offset)

	prefix := " "
	if p.skipMetadata {
		prefix = "| "
	} else if err := p.recordMetadata(h, r); err != nil {
		return err
	}

	if p.contents && !h.IsControl() {
		if err := p.recordContents(r, prefix); err != nil {
			return err
		}
	}
	p.env.Outln("")
	return nil
}

func (p *recordPrinter) recordMetadata(h *batch.Header, r *batch.Record) error {
	sequence := int32(-1) // for a batch without sequence numbers
	if h.BaseSequence >= 0 {
		sequence = batch.IncrementSequence(h.BaseSequence, int32(r.Offset-h.BaseOffset))
	}

	keys := make([]string, len(r.Headers))
	for i, header := range r.Headers {
		keys[i] = string(header.Key)
	}
	p.env.Outf("| offset: %d %s: %d keySize: %d valueSize: %d sequence: %d headerKeys: [%s]", r.Offset, timestampType(h), r.Timestamp,
		sizeOrMinusOne(r.Key), sizeOrMinusOne(r.Value), sequence, strings.Join(keys, ","))

	if !h.IsControl() {
		return nil
	}
	text, err := controlText(r)
	p.env.Outf("%s", text)
	return err
}

// sizeOrMinusOne returns the size of a key or value, or -1 if it is null.
func sizeOrMinusOne(b []byte) int {
	if b == nil {
		return -1
	}
	return len(b)
}

// recordContents prints the decoded key and value. prefix goes before the first of them that is printed.
func (p *recordPrinter) recordContents(r *batch.Record, prefix string) error {
	text, err := p.parser(r)
	if err != nil {
		return err
	}

	if text.key != nil {
		p.env.Outf("%skey: %s", prefix, *text.key)
		prefix = " "
	}
	if text.value != nil {
		p.env.Outf("%spayload: %s", prefix, *text.value)
	}
	return nil
}
