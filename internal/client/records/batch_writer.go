package records

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// maxRoundBytes keeps a batch below the default of max.message.bytes.
const maxRoundBytes = 900 << 10

// batchWriter produces any number of records in order, and reports the outcome of each. It sends them in rounds, with one batch
// per partition, and makes the rounds smaller if a topic rejects their size. It therefore needs no permission to read
// max.message.bytes. A broker rejects a whole batch for one invalid record, so the rounds also shrink until that record is alone.
// A record that is too large on its own is sent once more, compressed.
type batchWriter struct {
	client      *kgo.Client
	zstdClient  *kgo.Client     // connects only if a record needs it
	timeout     time.Duration   // for a round
	maxBytes    int             // bytes in a round with more than one record
	maxRecords  int             // records in a round
	knownTopics map[string]bool // topics that have acknowledged a record
	// stopsAtFailure makes the first rejected record the end of all writes.
	stopsAtFailure bool
	broken         error // why nothing more is sent
}

func newBatchWriter(rw *ReadWriter, options ProducerOptions, timeout time.Duration) (*batchWriter, error) {
	// Retries end shortly before the timeout, so that the error is the broker's.
	const backoff = 250 * time.Millisecond
	extra := []kgo.Opt{
		kgo.ManualFlushing(),
		kgo.MaxBufferedRecords(maxRoundBytes),
		kgo.RetryBackoffFn(func(int) time.Duration { return backoff }),
		kgo.RecordRetries(1 + int(timeout/backoff)*3/4),
	}
	client, err := NewProducerClient(rw.ClientOptions, options, extra...)
	if err != nil {
		return nil, err
	}

	options.Compression = "zstd"
	zstdClient, err := NewProducerClient(rw.ClientOptions, options, extra...)
	if err != nil {
		client.Close()
		return nil, err
	}

	return &batchWriter{
		client: client, zstdClient: zstdClient,
		timeout: timeout, maxBytes: maxRoundBytes, maxRecords: maxRoundBytes, knownTopics: map[string]bool{},
	}, nil
}

func (w *batchWriter) close() {
	w.client.Close()
	w.zstdClient.Close()
}

// mayFit reports whether a batch with just r can be within maxBytes. It errs toward true, and leaves the last few bytes to the broker.
func (w *batchWriter) mayFit(r *kgo.Record, maxBytes int64) bool {
	fits := func(size int) bool { return int64(batch.HeaderSize+size) <= maxBytes }
	return fits(RecordBytes(r)) || slices.ContainsFunc([]*kgo.Client{w.client, w.zstdClient}, func(client *kgo.Client) bool {
		data := slices.Concat(r.Key, r.Value)
		if compressor, ok := client.OptValue(kgo.WithCompressor).(kgo.Compressor); ok {
			data, _ = compressor.Compress(new(bytes.Buffer), data)
		}
		return fits(len(data))
	})
}

// write returns the errors of the records that were not acknowledged, and the first of those errors.
func (w *batchWriter) write(ctx context.Context, records []*kgo.Record) (failed map[*kgo.Record]error, firstErr error) {
	failed = map[*kgo.Record]error{}
	for len(records) > 0 && w.broken == nil {
		round, size := w.nextRound(records)
		var retry []*kgo.Record

		w.maxRecords = min(2*w.maxRecords, maxRoundBytes) // recovers from the halving below
		outcomes := w.send(ctx, w.client, round)
		if len(round) == 1 && errors.Is(outcomes[0], kerr.MessageTooLarge) {
			outcomes = w.send(ctx, w.zstdClient, round)
		}

		for i, err := range outcomes {
			record := round[i]
			if failure.Denied(err) {
				err = failure.NeedOnTopic("WRITE", record.Topic)
			}
			switch {
			case err == nil:
				w.knownTopics[record.Topic] = true
			case len(round) > 1 && (errors.Is(err, kerr.MessageTooLarge) || errors.Is(err, kerr.RecordListTooLarge)):
				retry = append(retry, record)
				w.maxBytes = size / 2
			case len(round) > 1 && (errors.Is(err, kerr.InvalidRecord) || errors.Is(err, kerr.InvalidTimestamp)):
				retry = append(retry, record)
				w.maxRecords = len(round) / 2
			default:
				failed[record] = err
				firstErr = cmp.Or(firstErr, err)
			}
		}

		records = records[len(round):]
		if len(retry) > 0 {
			records = append(retry, records...)
		}

		if w.stopsAtFailure {
			w.broken = cmp.Or(w.broken, firstErr)
		}
	}

	// Records remain only if the writer is broken.
	for _, r := range records {
		failed[r] = w.broken
	}
	return failed, cmp.Or(firstErr, w.broken)
}

// nextRound returns a prefix of records and its size. It ends with the first record for a new topic: while the client looks up a
// topic it may form several batches, and one of them could overtake another that is rejected.
func (w *batchWriter) nextRound(records []*kgo.Record) (round []*kgo.Record, size int) {
	for i, r := range records {
		if i > 0 {
			full := i == w.maxRecords || size+RecordBytes(r) > w.maxBytes
			afterNewTopic := !w.knownTopics[records[i-1].Topic]
			if full || afterNewTopic {
				return records[:i], size
			}
		}
		size += RecordBytes(r)
	}
	return records, size
}

// send produces a round and returns the outcome of each record, which is context.DeadlineExceeded for one that is still pending when the
// wait ends. It sets broken if the wait was cut short, if retries ran out, or if the broker has lost the producer's sequence.
func (w *batchWriter) send(ctx context.Context, client *kgo.Client, round []*kgo.Record) []error {
	var mu sync.Mutex
	outcomes := slices.Repeat([]error{context.DeadlineExceeded}, len(round))
	for i, r := range round {
		client.Produce(context.WithoutCancel(ctx), r, func(_ *kgo.Record, err error) {
			mu.Lock()
			defer mu.Unlock()
			outcomes[i] = err
		})
	}

	ctx, cancel := context.WithTimeout(ctx, w.timeout)
	defer cancel()
	w.broken = client.Flush(ctx)

	mu.Lock()
	defer mu.Unlock()
	for _, err := range outcomes {
		if errors.Is(err, kgo.ErrRecordRetries) || kerr.IsRetriable(err) || lostSequence(err) {
			w.broken = err // each further round would wait just as long
		}
	}

	return slices.Clone(outcomes) // the callbacks of pending records can still write to outcomes
}
