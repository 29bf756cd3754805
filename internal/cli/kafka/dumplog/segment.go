package dumplog

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// dumpSegment prints the batches of a segment or of a metadata snapshot.
func (d *dump) dumpSegment(file string) error {
	err := d.parseSegmentOptions()
	if err == nil {
		err = d.printSegmentTitle(file)
	}
	if err != nil {
		return err
	}

	segment, err := openSegment(file)
	if err != nil {
		return err
	}
	defer segment.Close()

	scan := segment.scan(0, d.maxBytes)
	printer := &recordPrinter{dump: d, file: java.AbsolutePath(file), last: -1}
	for {
		b, err := scan.next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return err
		}
		if err := printer.batch(b); err != nil {
			return err
		}
	}

	// With --max-bytes, the remaining bytes may simply not have been read.
	if left := segment.size - scan.position; left > 0 && !d.limited() {
		d.env.Outf("Found %d invalid bytes at the end of %s\n", left, filepath.Base(file))
	}
	return nil
}

// printSegmentTitle prints what the name of a file says: the base offset of a segment, or the end offset and epoch of a snapshot.
func (d *dump) printSegmentTitle(file string) error {
	name := filepath.Base(file)
	if strings.HasSuffix(name, ".log") {
		base, err := baseOffset(file)
		if err == nil {
			d.env.Outf("Log starting offset: %d\n", base)
		}
		return err
	}

	if name == "bootstrap.checkpoint" {
		d.env.Outln("KRaft bootstrap snapshot")
		return nil
	}

	// A snapshot is named OFFSET-EPOCH.checkpoint. The padding makes a name that is too short fail to parse, instead of causing a panic.
	const offsetDigits, epochDigits = 20, 10
	padded := name + strings.Repeat(" ", offsetDigits+1+epochDigits)
	offsetText, epochText := padded[:offsetDigits], padded[offsetDigits+1:offsetDigits+1+epochDigits]
	offset, err := strconv.ParseInt(offsetText, 10, 64)
	if err != nil {
		return java.NumberFormat(offsetText)
	}
	epoch, err := java.ParseInt32(epochText)
	if err == nil {
		d.env.Outf("Snapshot end offset: %d, epoch: %d\n", offset, epoch)
	}
	return err
}

// recordPrinter prints the batches of a file.
type recordPrinter struct {
	*dump
	file   string
	last   int64 // offset of the previous record, or -1
	reader batch.Reader
}

func (p *recordPrinter) batch(stored *storedBatch) error {
	if stored.magic() < batch.Magic {
		return p.legacyBatch(stored)
	}

	header, err := batch.ParseHeader(stored.raw)
	if err != nil {
		return corruptRecord(stored, err)
	}

	p.env.Outf("baseOffset: %d lastOffset: %d count: %d baseSequence: %d lastSequence: %d producerId: %d producerEpoch: %d"+
		" partitionLeaderEpoch: %d isTransactional: %t isControl: %t deleteHorizonMs: %s",
		header.BaseOffset, header.LastOffset(), header.Count, header.BaseSequence, header.LastSequence(), header.ProducerID, header.ProducerEpoch,
		header.PartitionLeaderEpoch, header.IsTransactional(), header.IsControl(), optionalLong(header.BaseTimestamp, header.HasDeleteHorizon()))
	p.env.Outf(" position: %d %s: %d size: %d magic: %d compresscodec: %s crc: %d isvalid: %t\n",
		stored.position, timestampType(&header), header.MaxTimestamp, len(stored.raw), header.Magic,
		header.Codec(), header.CRC, batch.CheckCRC(stored.raw))

	if !p.records {
		return nil
	}
	return p.batchRecords(&header, stored)
}

func corruptRecord(b *storedBatch, err error) error {
	return &java.Exception{
		Class: java.ErrorsPackage + "CorruptRecordException",
		Text:  fmt.Sprintf("The batch at position %d is corrupt: %v", b.position, err), Cause: err,
	}
}

// optionalLong formats a number like Java's OptionalLong.
func optionalLong(v int64, present bool) string {
	if !present {
		return "OptionalLong.empty"
	}
	return fmt.Sprintf("OptionalLong[%d]", v)
}

func timestampType(h *batch.Header) string {
	if h.LogAppendTime() {
		return "LogAppendTime"
	}
	return "CreateTime"
}
