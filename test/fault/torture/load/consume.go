package load

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/test/framework/history"
)

// startAt returns an assignment of all partitions of the topic, each starting at offset.
func (l *Load) startAt(offset kgo.Offset) map[string]map[int32]kgo.Offset {
	offsets := map[int32]kgo.Offset{}
	for p := range l.Partitions {
		offsets[p] = offset
	}
	return map[string]map[int32]kgo.Offset{l.Topic: offsets}
}

// runRereader starts over every few seconds, so that it reads records that are no longer on the brokers' disks.
func (l *Load) runRereader() {
	for session := 1; l.ctx.Err() == nil; session++ {
		ctx, cancel := context.WithTimeout(l.ctx, 6*time.Second)
		l.runReader(ctx, "rereader", session)
		cancel()
	}
}

// runReader consumes the topic from its start, until ctx is canceled.
func (l *Load) runReader(ctx context.Context, name string, session int) {
	client := l.client(kgo.ConsumePartitions(l.startAt(kgo.NewOffset().At(0))), kgo.FetchMaxWait(500*time.Millisecond),
		kgo.ConsumeResetOffset(kgo.NoResetOffset()), kgo.KeepRetryableFetchErrors())
	defer client.Close()
	next := map[int32]int64{}
	for ctx.Err() == nil {
		fetches := client.PollFetches(ctx)
		at := l.now()
		if l.recordPoll(name, session, fetches, at, next); name == reader {
			l.recordPosition(reader, next)
		}
		fetches.EachError(func(_ string, p int32, err error) {
			if errors.Is(err, kerr.OffsetOutOfRange) {
				one := history.OutOfRange{Partition: l.partitionOf(p), Offset: next[p], Invoked: at}
				l.H.Record(func(h *history.History) { h.OutOfRanges = append(h.OutOfRanges, one) })
			}
			if isCRCError(err) {
				one := history.BadRead{Partition: l.partitionOf(p), Consumer: name, Offset: next[p], At: at}
				l.H.Record(func(h *history.History) { h.BadReads = append(h.BadReads, one) })
			}
		})
	}
}

// reader is the name of the consumer that reads records as they are produced.
const reader = "reader"

// isCRCError reports whether err indicates a batch with an invalid CRC.
func isCRCError(err error) bool { return strings.Contains(err.Error(), "crc") }

// recordPoll records what a consumer received and advances its offsets. See history.Poll for
// session.
func (l *Load) recordPoll(consumer string, session int, fetches kgo.Fetches, at time.Duration, next map[int32]int64) {
	l.H.Record(func(h *history.History) {
		fetches.EachRecord(func(r *kgo.Record) {
			next[r.Partition] = r.Offset + 1
			h.Polls = append(h.Polls, history.Poll{
				Partition: l.partitionOf(r.Partition), Consumer: consumer, Offset: r.Offset, Epoch: r.LeaderEpoch,
				Value: string(r.Value), At: at, Session: session,
			})
		})
	})
}

// pollOffsets periodically fetches the end offset of every partition and the groups' committed offsets.
func (l *Load) pollOffsets() {
	client := l.client(kgo.RequestRetries(1))
	defer client.Close()
	admin := kadm.NewClient(client)
	for pause(l.ctx, 400*time.Millisecond) {
		l.requestEndOffsets(admin)
		l.requestStartOffsets(admin)
		for _, group := range l.committing() {
			l.requestCommitted(admin, group)
		}
		if l.Members {
			_, _ = l.fetchShareOffsets(admin) // retried on the next iteration
		}
	}
}

func (l *Load) requestStartOffsets(admin *kadm.Client) {
	ctx, cancel := context.WithTimeout(l.ctx, 3*time.Second)
	defer cancel()
	invoked := l.now()
	starts, err := admin.ListStartOffsets(ctx, l.Topic)
	if err != nil && len(starts) == 0 {
		return
	}
	ended := l.now()
	l.H.Record(func(h *history.History) {
		starts.Each(func(o kadm.ListedOffset) {
			if o.Err == nil && o.Offset >= 0 {
				h.Starts = append(h.Starts, history.Start{Partition: l.partitionOf(o.Partition), Invoked: invoked, Ended: ended, Offset: o.Offset})
			}
		})
	})
}

func (l *Load) requestEndOffsets(admin *kadm.Client) {
	ctx, cancel := context.WithTimeout(l.ctx, 3*time.Second)
	defer cancel()
	invoked := l.now()
	ends, err := admin.ListEndOffsets(ctx, l.Topic)
	if err != nil && len(ends) == 0 {
		return
	}
	ended := l.now()
	l.H.Record(func(h *history.History) {
		ends.Each(func(o kadm.ListedOffset) {
			if o.Err == nil && o.Offset >= 0 {
				h.Ends = append(h.Ends, history.End{Partition: l.partitionOf(o.Partition), Invoked: invoked, Ended: ended, Offset: o.Offset})
			}
		})
	})
}
