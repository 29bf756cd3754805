package sampler

import (
	"context"
	"errors"
	"maps"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/console/failure"
)

// FetchFrom is a fetch position.
type FetchFrom struct {
	Partition int32
	Offset    int64
}

// Fetched is the result of fetching from one position.
type Fetched struct {
	Records []*kgo.Record
	Next    int64 // next offset to fetch
	Err     error
	end     int64 // high watermark or last stable offset
}

// Fetcher fetches partitions of a topic from their leaders. It uses no fetch session and waits at most 100 ms for new
// records.
type Fetcher struct {
	Cluster   *Cluster
	Topic     *Topic
	Committed bool
	Control   bool
	MaxBytes  int32 // per partition
	NoWait    bool  // return immediately at the end of the log
}

// maxFetchBytes is the maximum size of a Fetch response.
const maxFetchBytes = 8 << 20

// PartitionMemory returns the per-partition limit, in bytes, on the decoded records that a reader of the topic may
// hold.
func (t *Topic) PartitionMemory() int {
	const total, minimum, limit = 32 << 20, 16 << 10, 4 << 20
	return min(max(total/max(1, len(t.Partitions)), minimum), limit)
}

// Fetch fetches from several positions in parallel, with one request per leader. It retries after a leader change.
func (f *Fetcher) Fetch(ctx context.Context, positions []FetchFrom) map[int32]Fetched {
	all := map[int32]Fetched{}
	const tries = 4
	for range tries {
		var again []FetchFrom
		for p, got := range f.fetchOnce(ctx, positions) {
			all[p] = got
			if isStaleMetadataError(got.Err) && ctx.Err() == nil {
				for _, a := range positions {
					if a.Partition == p {
						again = append(again, a)
					}
				}
			}
		}
		if len(again) == 0 {
			break
		}
		positions = again
		f.Cluster.AwaitRefresh(ctx, f.Cluster.Meta)
		if m := f.Cluster.Meta.Newest.Load(); m != nil && m.Topics[f.Topic.Name] != nil {
			f.Topic = m.Topics[f.Topic.Name]
		}
	}
	return all
}

// isStaleMetadataError reports whether refreshing the metadata may resolve the error.
func isStaleMetadataError(err error) bool {
	return errors.Is(err, kerr.NotLeaderForPartition) || errors.Is(err, kerr.UnknownLeaderEpoch) || errors.Is(err, kerr.FencedLeaderEpoch) ||
		errors.Is(err, kerr.LeaderNotAvailable) || errors.Is(err, kerr.UnknownTopicID) || err != nil && failure.Unreachable(err)
}

func (f *Fetcher) fetchOnce(ctx context.Context, positions []FetchFrom) map[int32]Fetched {
	byLeader := map[int32][]FetchFrom{}
	all := map[int32]Fetched{}
	for _, a := range positions {
		if int(a.Partition) >= len(f.Topic.Partitions) || f.Topic.Partitions[a.Partition].Leader < 0 {
			all[a.Partition] = Fetched{Next: a.Offset, Err: kerr.LeaderNotAvailable}
			continue
		}
		leader := f.Topic.Partitions[a.Partition].Leader
		byLeader[leader] = append(byLeader[leader], a)
	}
	var mu sync.Mutex
	var running sync.WaitGroup
	for leader, part := range byLeader {
		running.Go(func() {
			got := f.fetchFromLeader(ctx, leader, part)
			mu.Lock()
			defer mu.Unlock()
			maps.Copy(all, got)
		})
	}
	running.Wait()
	return all
}

// fetchFromLeader fetches from one leader. Partitions that did not fit into the response are fetched again
// individually.
func (f *Fetcher) fetchFromLeader(ctx context.Context, leader int32, positions []FetchFrom) map[int32]Fetched {
	all := f.send(ctx, leader, positions)
	if len(positions) > 1 {
		for _, a := range positions {
			if g := all[a.Partition]; g.Err == nil && g.Next == a.Offset && a.Offset < g.end {
				all[a.Partition] = f.send(ctx, leader, []FetchFrom{a})[a.Partition]
			}
		}
	}
	return all
}

// send sends one Fetch request and decodes the response. It waits if the console has reached its limit of concurrent
// fetches.
func (f *Fetcher) send(ctx context.Context, leader int32, positions []FetchFrom) map[int32]Fetched {
	all := map[int32]Fetched{}
	fail := func(err error) map[int32]Fetched {
		for _, a := range positions {
			all[a.Partition] = Fetched{Next: a.Offset, Err: err}
		}
		return all
	}
	select {
	case f.Cluster.Reads.fetches <- struct{}{}:
		defer func() { <-f.Cluster.Reads.fetches }()
	case <-ctx.Done():
		return fail(ctx.Err())
	}
	resp, err := f.Cluster.Client.Broker(int(leader)).RetriableRequest(ctx, f.request(positions))
	if err != nil {
		return fail(err)
	}
	response := resp.(*kmsg.FetchResponse)
	if err := kerr.ErrorForCode(response.ErrorCode); err != nil {
		return fail(err)
	}
	fail(kerr.UnknownTopicOrPartition) // the default for partitions missing from the response
	for i := range response.Topics {
		for j := range response.Topics[i].Partitions {
			p := &response.Topics[i].Partitions[j]
			for _, a := range positions {
				if a.Partition == p.Partition && ctx.Err() == nil {
					all[p.Partition] = f.decode(a, p)
				}
			}
		}
	}
	if err := ctx.Err(); err != nil {
		return fail(err)
	}
	return all
}

func (f *Fetcher) request(positions []FetchFrom) *kmsg.FetchRequest {
	req := kmsg.NewPtrFetchRequest()
	req.MaxWaitMillis, req.MinBytes, req.MaxBytes = 100, 1, maxFetchBytes
	if f.NoWait {
		req.MaxWaitMillis = 0
	}
	if f.Committed {
		req.IsolationLevel = 1
	}
	t := kmsg.NewFetchRequestTopic()
	t.Topic, t.TopicID = f.Topic.Name, f.Topic.ID
	for _, a := range positions {
		p := kmsg.NewFetchRequestTopicPartition()
		p.Partition, p.FetchOffset, p.PartitionMaxBytes = a.Partition, a.Offset, min(f.MaxBytes, int32(f.Topic.PartitionMemory()))
		t.Partitions = append(t.Partitions, p)
	}
	req.Topics = append(req.Topics, t)
	return req
}

func (f *Fetcher) decode(a FetchFrom, p *kmsg.FetchResponseTopicPartition) Fetched {
	if p.ErrorCode == kerr.TopicAuthorizationFailed.Code {
		return Fetched{Next: a.Offset, Err: failure.NeedOnTopic("READ", f.Topic.Name)}
	}
	if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
		return Fetched{Next: a.Offset, Err: err}
	}
	o := kgo.ProcessFetchPartitionOpts{KeepControlRecords: f.Control, Offset: a.Offset, Topic: f.Topic.Name, Partition: a.Partition}
	end := p.HighWatermark
	if f.Committed {
		o.IsolationLevel, end = kgo.ReadCommitted(), p.LastStableOffset
	}
	part, last := f.Cluster.Reads.decodeRecords(o, p, min(4*int64(f.MaxBytes), int64(f.Topic.PartitionMemory())))
	if part.Err != nil && len(part.Records) == 0 {
		return Fetched{Next: a.Offset, Err: part.Err}
	}
	next := max(a.Offset, last)
	if n := len(part.Records); n > 0 {
		next = max(next, part.Records[n-1].Offset+1)
	}
	return Fetched{Records: part.Records, Next: next, end: end}
}
