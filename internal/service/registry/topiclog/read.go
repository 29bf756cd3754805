package topiclog

import (
	"context"
	"encoding/binary"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/client/records/rangeread"
)

// The timestamps with which ListOffsets returns the high watermark and the log start offset.
const (
	latestOffset   = -1
	earliestOffset = -2
)

var (
	errReloading  = errors.New("the topic must be read again")
	errNoProgress = errors.New("the broker returned no records below the high watermark")
)

// readToEnd makes one attempt to apply all committed records. The caller holds reading.
func (l *Log) readToEnd(ctx context.Context) error {
	client, err := l.connect()
	if err != nil {
		return err
	}

	if !l.snapshot().located {
		if err := l.locate(ctx, client); err != nil {
			return err
		}
	}

	state := l.snapshot()
	if !state.exists {
		return nil
	}
	l.startWatcher()

	// Unlike Fetch, ListOffsets fails while a new leader's high watermark is behind that of its predecessor (KIP-207).
	end, err := l.listOffset(ctx, client, &state.location, latestOffset)
	if err != nil {
		return err
	}

	if state.orphaned && end > 0 {
		l.reset("was recreated")
		return errReloading
	}
	if end < state.position {
		// ListOffsets identifies the topic by name, so this may be the end of its successor.
		if err := l.locate(ctx, client); err != nil {
			return err
		}
		if now := l.snapshot(); now.exists && now.position == state.position {
			l.reset("was truncated")
		}
		return errReloading
	}

	for ; state.position < end; state = l.snapshot() {
		if err := l.readNext(ctx, client, &state); err != nil {
			return err
		}
	}

	if state.claimedAt > 0 { // a take-over may have accepted a loss that this node has not noticed yet
		return errReloading
	}
	l.settle()
	return nil
}

// readNext fetches and applies the records at the current position.
func (l *Log) readNext(ctx context.Context, client *kgo.Client, v *view) error {
	fetched := l.fetch(ctx, client, v, remoteWait, fetchBytes)
	switch {
	case errors.Is(fetched.Err, rangeread.ErrDeleted):
		// The log now starts later. The deleted records may have included another program's, so ownership is no longer known.
		l.change(func(v *view) { v.position, v.epoch, v.owned = fetched.Next, -1, false })
		return nil
	case errors.Is(fetched.Err, kerr.OffsetOutOfRange):
		return errReloading
	case errors.Is(fetched.Err, rangeread.ErrDiverged):
		l.reset("was truncated")
		return errReloading
	case fetched.Err != nil:
		return fetched.Err
	case fetched.Next == v.position:
		return errNoProgress
	}

	l.machine.Apply(fetched.Records)
	l.change(func(v *view) {
		for _, r := range fetched.Records {
			l.observeLocked(r)
		}
		v.position = fetched.Next
		// Markers, such as the one that ends a restored log, are not returned, and may have a later epoch than the last record.
		if n := len(fetched.Records); n == 0 || fetched.Records[n-1].Offset+1 < fetched.Next {
			v.epoch = -1
		}
	})
	return nil
}

// reset discards everything that has been read. The caller holds reading.
func (l *Log) reset(why string) {
	l.o.Log.Error("The schema registry's topic "+why+", so schemas may have been lost; reading it again", "topic", l.o.Topic)
	l.loaded.Store(false)
	l.change(func(v *view) {
		v.position = 0
		v.epoch = -1
		v.owned = false
		v.wasOwned = false
		v.orphaned = false
		v.trimmed = false
	})
	l.machine.Reset()
}

func (l *Log) listOffset(ctx context.Context, client *kgo.Client, at *location, timestamp int64) (int64, error) {
	partition := kmsg.NewListOffsetsRequestTopicPartition()
	partition.CurrentLeaderEpoch, partition.Timestamp = at.leaderEpoch, timestamp
	req := kmsg.NewPtrListOffsetsRequest()
	req.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: l.o.Topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{partition}}}

	resp, err := request[*kmsg.ListOffsetsResponse](ctx, client.Broker(int(at.leader)), req)
	if err != nil {
		return 0, err
	}
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return 0, errMalformed
	}

	p := resp.Topics[0].Partitions[0]
	return p.Offset, kerr.ErrorForCode(p.ErrorCode)
}

// fetch makes one attempt to read at the position of v. Retrying is left to the caller, because a new leader may also mean a
// new topic.
func (l *Log) fetch(ctx context.Context, client *kgo.Client, v *view, wait time.Duration, maxBytes int32) rangeread.Result {
	ctx, cancel := context.WithTimeout(ctx, wait+fetchTimeout)
	defer cancel()
	r := ReaderAt(client, v.leader, l.o.Topic, v.id)
	r.MaxBytes, r.MaxWait = maxBytes, wait
	from := rangeread.Position{Offset: v.position, Epochs: &rangeread.Epochs{Leader: v.leaderEpoch, LastRecord: v.epoch}}
	return r.Poll(ctx, []rangeread.Position{from})[0]
}

// ReaderAt returns a reader of a registry's topic at the leader of its partition, which bounds the memory of what it decodes.
func ReaderAt(client *kgo.Client, leader int32, topic string, id [16]byte) rangeread.Reader {
	return rangeread.Reader{Topic: fixedLeader{client, leader}, Name: topic, ID: id, MaxBytes: 1 << 20, Decode: decodeSome}
}

// maxDecodedBytes limits the records that are decoded at once. A response can decompress to a thousand times its size, and may be
// full of records that have since been replaced, which the registry's capacity does not limit.
const maxDecodedBytes = 16 << 20

// decodeSome decodes the batches of a response until they exceed maxDecodedBytes.
func decodeSome(opts kgo.ProcessFetchPartitionOpts, resp *kmsg.FetchResponseTopicPartition) (all kgo.FetchPartition, next int64) {
	// A batch starts with its base offset and the length of what follows. The last batch of a response may be cut off.
	const lengthAt, lengthEnd = 8, 12
	one := *resp // the response with a single batch
	decompressor := kgo.DefaultDecompressor()
	decoded := 0

	for rest := resp.RecordBatches; len(rest) >= lengthEnd && decoded < maxDecodedBytes && all.Err == nil; {
		size := min(lengthEnd+int(binary.BigEndian.Uint32(rest[lengthAt:])), len(rest))
		one.RecordBatches, rest = rest[:size], rest[size:]
		var part kgo.FetchPartition
		part, opts.Offset = kgo.ProcessFetchPartition(opts, &one, decompressor, nil)
		for _, r := range part.Records {
			decoded += len(r.Key) + len(r.Value)
		}
		part.Records = append(all.Records, part.Records...)
		all = part
	}
	return all, opts.Offset
}

// fixedLeader is a rangeread.Topic whose leader has already been located.
type fixedLeader struct {
	client *kgo.Client
	id     int32
}

func (f fixedLeader) Leader(int32) int32             { return f.id }
func (f fixedLeader) Broker(id int32) kmsg.Requestor { return f.client.Broker(int(id)) }
func (f fixedLeader) Refresh(context.Context) error  { return nil }

func (l *Log) startWatcher() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.watching || l.ctx.Err() != nil {
		return
	}

	// The watcher has its own client, because its waiting request would block other fetches on the same connection.
	if client, err := l.newClient(); err == nil {
		l.watching = true
		l.watcher.Go(func() { l.watch(client) })
		l.watcher.Go(l.keepCheckpoint)
	}
}

// watch catches up whenever records arrive, so that deletions and foreign writes take effect without a request. When the
// topic is idle, it checks the configuration.
func (l *Log) watch(client *kgo.Client) {
	defer client.Close()
	for l.ctx.Err() == nil {
		catchUp := l.Refresh
		if l.awaitRecords(client) {
			catchUp = l.CatchUp
		}
		if err := catchUp(l.ctx); err != nil && sched.SleepUnless(l.ctx.Done(), watchWait) {
			l.o.Log.Warn("The schema registry cannot follow its topic", "err", err)
		}
	}
}

// awaitRecords reports whether records have arrived within watchWait. It pauses after an error.
func (l *Log) awaitRecords(client *kgo.Client) bool {
	state := l.snapshot()
	if !state.exists {
		sched.SleepUnless(l.ctx.Done(), watchWait)
		return false
	}

	// The records are discarded, so the smallest response will do. Catching up reads them again.
	fetched := l.fetch(l.ctx, client, &state, watchWait, 1)
	switch diverged := errors.Is(fetched.Err, rangeread.ErrDiverged); {
	case fetched.Err != nil && !diverged:
		sched.SleepUnless(l.ctx.Done(), maxBackoff)
		return false
	case diverged && l.reading.lock(l.ctx) == nil:
		// Catching up would not notice this if the topic has grown back to the same length.
		defer l.reading.unlock()
		if now := l.snapshot(); now.position == state.position && now.epoch == state.epoch {
			l.reset("was truncated")
		}
	}
	return fetched.Next > state.position
}
