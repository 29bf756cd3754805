package records

import (
	"context"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/failure"
	"github.com/brolga-io/brolga/internal/jsontype"
)

// maxListedRecords is the maximum number of records that a response lists individually.
const maxListedRecords = 1000

// AddProduced adds the result for a record.
func AddProduced(p *Produced, r *kgo.Record, err error, written bool) {
	at := RecordAt{Partition: r.Partition, Offset: -1, Timestamp: jsontype.Int64(r.Timestamp.UnixMilli())}
	if err != nil {
		f, _ := failure.Explain(ExplainProduceError(err))
		at.Problem = f.Message
		p.Failed++
	} else {
		if written {
			at.Offset = jsontype.Int64(r.Offset)
			p.Written++
		}
		addToRange(p, at)
	}
	if len(p.Records) < maxListedRecords {
		p.Records = append(p.Records, at)
	}
}

func addToRange(p *Produced, at RecordAt) {
	i, found := slices.BinarySearchFunc(p.Partitions, at.Partition, func(w WrittenRange, n int32) int { return int(w.Partition - n) })
	if !found {
		p.Partitions = slices.Insert(p.Partitions, i, WrittenRange{Partition: at.Partition, First: at.Offset, Last: at.Offset})
	}
	w := &p.Partitions[i]
	w.Count++
	w.First, w.Last = min(w.First, at.Offset), max(w.Last, at.Offset)
}

// ExplainProduceError converts common produce errors to user-facing errors with a hint.
func ExplainProduceError(err error) error {
	switch {
	case errors.Is(err, kerr.MessageTooLarge):
		return &failure.Error{Status: 413, Code: kerr.MessageTooLarge.Message,
			Message: "The record exceeds the topic's maximum size.",
			Hint:    "The limit is the topic config max.message.bytes, which defaults to the broker config message.max.bytes."}
	case errors.Is(err, kerr.InvalidRecord): // the client does not pass on the broker's reason
		return &failure.Error{Status: 400, Code: kerr.InvalidRecord.Message, Message: "The broker rejected the record as invalid.",
			Hint: "A compacted topic requires a key. A topic with schema validation requires a registered schema, " +
				"which brolga produce uses with --value-schema or --key-schema."}
	case lostSequence(err):
		return &failure.Error{Status: 502, Code: kerr.OutOfOrderSequenceNumber.Message,
			Message: "The broker has lost track of this producer. " + unknownOutcome}
	case errors.Is(err, kgo.ErrRecordTimeout), errors.Is(err, kgo.ErrRecordRetries), errors.Is(err, context.DeadlineExceeded):
		return &failure.Error{Status: 504, Code: failure.CodeTimedOut, Message: "The produce request timed out. " + unknownOutcome,
			Hint: "Check the topic for partitions that have no leader or too few in-sync replicas, and run brolga doctor " +
				"to check that every broker is reachable from here."}
	}
	return err
}

const unknownOutcome = "Unacknowledged records may have been written; check the topic before you send them again."

// lostSequence reports whether the broker can no longer tell a retry from new records.
func lostSequence(err error) bool {
	return errors.Is(err, kerr.OutOfOrderSequenceNumber) || errors.Is(err, kerr.UnknownProducerID)
}
