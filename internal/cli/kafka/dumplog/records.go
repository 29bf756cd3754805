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
func (p *recordPrinter) batchRecords(header *batch.Header, stored *storedBatch) error {
	if err := p.reader.Reset(stored.raw, batch.OutputCap(len(stored.raw))); err != nil {
		return corruptRecord(stored, err)
	}

	for p.reader.Next() {
		r := p.reader.Record()
		if header.LogAppendTime() {
			r.Timestamp = header.MaxTimestamp
		}
		if err := p.record(header, &r); err != nil {
			return err
		}
	}

	if err := p.reader.Err(); err != nil {
		return corruptRecord(stored, err)
	}
	return nil
}

// trackOffset records a gap if offset is not consecutive with the previous offset. The first record of a file also counts as a gap
// unless its offset is 0.
func (p *recordPrinter) trackOffset(offset int64) {
	if offset != p.last+1 {
		p.gaps.add(p.file, p.last, offset)
	}
	p.last = offset
}

// record prints the line for one record.
func (p *recordPrinter) record(header *batch.Header, record *batch.Record) error {
	p.trackOffset(record.Offset)

	prefix := " "
	if p.skipMetadata {
		prefix = "| "
	} else if err := p.recordMetadata(header, record); err != nil {
		return err
	}

	if p.contents && !header.IsControl() {
		if err := p.recordContents(record, prefix); err != nil {
			return err
		}
	}
	p.env.Outln("")
	return nil
}

func (p *recordPrinter) recordMetadata(header *batch.Header, record *batch.Record) error {
	sequence := int32(-1) // for a batch without sequence numbers
	if header.BaseSequence >= 0 {
		sequence = batch.IncrementSequence(header.BaseSequence, int32(record.Offset-header.BaseOffset))
	}

	keys := make([]string, len(record.Headers))
	for i, recordHeader := range record.Headers {
		keys[i] = string(recordHeader.Key)
	}
	p.env.Outf("| offset: %d %s: %d keySize: %d valueSize: %d sequence: %d headerKeys: [%s]",
		record.Offset, timestampType(header), record.Timestamp,
		sizeOrMinusOne(record.Key), sizeOrMinusOne(record.Value), sequence, strings.Join(keys, ","))

	if !header.IsControl() {
		return nil
	}
	text, err := controlText(record)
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
