package topiclog

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/sched"
)

// Timestamps with a special meaning in ListOffsets.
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
	v := l.snapshot()
	if !v.exists {
		return nil
	}
	l.startWatcher()
	// Unlike Fetch, ListOffsets fails while a new leader's high watermark is behind that of its predecessor (KIP-207).
	end, err := l.listOffset(ctx, client, &v, latestOffset)
	if err != nil {
		return err
	}
	if v.orphaned && end > 0 {
		l.reset("was recreated")
		return errReloading
	}
	if end < v.position {
		// ListOffsets identifies the topic by name, so this may be the end of its successor.
		if err := l.locate(ctx, client); err != nil {
			return err
		}
		if now := l.snapshot(); now.exists && now.position == v.position {
			l.reset("was truncated")
		}
		return errReloading
	}
	for ; v.position < end; v = l.snapshot() {
		if err := l.readNext(ctx, client, &v); err != nil {
			return err
		}
	}
	return nil
}

// readNext fetches and applies the records at the current position.
func (l *Log) readNext(ctx context.Context, client *kgo.Client, v *view) error {
	p, err := l.fetch(ctx, client, v, 0, fetchBytes)
	if errors.Is(err, kerr.OffsetOutOfRange) {
		start, err := l.listOffset(ctx, client, v, earliestOffset)
		if err != nil {
			return err
		}
		if start <= v.position {
			return errReloading
		}
		l.change(func(v *view) { v.position, v.epoch, v.owned = start, -1, false })
		return nil
	}
	if err != nil {
		return err
	}
	if p.DivergingEpoch.EndOffset >= 0 {
		l.reset("was truncated")
		return errReloading
	}
	fetched, next := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{Offset: v.position, Topic: l.o.Topic}, p,
		kgo.DefaultDecompressor(), nil)
	if fetched.Err != nil {
		return fetched.Err
	}
	if next <= v.position {
		return errNoProgress
	}
	l.machine.Apply(fetched.Records)
	l.change(func(v *view) {
		for _, r := range fetched.Records {
			l.observeLocked(r)
		}
		v.position = next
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
	})
	l.machine.Reset()
}

func (l *Log) listOffset(ctx context.Context, client *kgo.Client, v *view, timestamp int64) (int64, error) {
	partition := kmsg.NewListOffsetsRequestTopicPartition()
	partition.CurrentLeaderEpoch, partition.Timestamp = v.leaderEpoch, timestamp
	req := kmsg.NewPtrListOffsetsRequest()
	req.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: l.o.Topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{partition}}}
	resp, err := request[*kmsg.ListOffsetsResponse](ctx, client.Broker(int(v.leader)), req)
	if err != nil {
		return 0, err
	}
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return 0, errMalformed
	}
	p := resp.Topics[0].Partitions[0]
	return p.Offset, kerr.ErrorForCode(p.ErrorCode)
}

func (l *Log) fetch(
	ctx context.Context, client *kgo.Client, v *view, wait time.Duration, maxBytes int32,
) (*kmsg.FetchResponseTopicPartition, error) {
	partition := kmsg.NewFetchRequestTopicPartition()
	partition.CurrentLeaderEpoch, partition.FetchOffset, partition.LastFetchedEpoch = v.leaderEpoch, v.position, v.epoch
	partition.PartitionMaxBytes = maxBytes
	req := kmsg.NewPtrFetchRequest()
	req.MaxWaitMillis, req.MinBytes, req.MaxBytes = int32(wait.Milliseconds()), 1, maxBytes
	req.Topics = []kmsg.FetchRequestTopic{{Topic: l.o.Topic, TopicID: v.id, Partitions: []kmsg.FetchRequestTopicPartition{partition}}}
	ctx, cancel := context.WithTimeout(ctx, wait+fetchTimeout)
	defer cancel()
	resp, err := req.RequestWith(ctx, client.Broker(int(v.leader)))
	if err != nil {
		return nil, err
	}
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return nil, errMalformed
	}
	p := &resp.Topics[0].Partitions[0]
	return p, kerr.ErrorForCode(p.ErrorCode)
}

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
	v := l.snapshot()
	if !v.exists {
		sched.SleepUnless(l.ctx.Done(), watchWait)
		return false
	}
	p, err := l.fetch(l.ctx, client, &v, watchWait, 1)
	switch {
	case err != nil:
		sched.SleepUnless(l.ctx.Done(), maxBackoff)
		return false
	case p.DivergingEpoch.EndOffset >= 0 && l.reading.lock(l.ctx) == nil:
		// Catching up would not notice this if the topic has grown back to the same length.
		defer l.reading.unlock()
		if now := l.snapshot(); now.position == v.position && now.epoch == v.epoch {
			l.reset("was truncated")
		}
	}
	return len(p.RecordBatches) > 0
}
