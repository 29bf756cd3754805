package sampler

import (
	"context"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/records/rangeread"
)

// timestampCache caches the timestamps of the records at the groups' committed offsets.
type timestampCache struct {
	mu    sync.Mutex
	known map[recordPosition]int64
}

type recordPosition struct {
	clusterinfo.TopicPartition
	offset int64
}

const maxAges = 5000

// RecordAges returns the age of the record at the given offset of each partition. It omits those that cannot be fetched
// within a second.
func (k *Sampler) RecordAges(
	ctx context.Context, want map[clusterinfo.TopicPartition]int64,
) map[clusterinfo.TopicPartition]jsontype.Millis {
	found := map[clusterinfo.TopicPartition]jsontype.Millis{}
	now := k.Now().UnixMilli()
	byTopic := map[string][]rangeread.Position{}

	k.timestampCache.mu.Lock()
	if len(k.timestampCache.known) > maxAges {
		k.timestampCache.known = nil
	}
	for p, offset := range want {
		if at, ok := k.timestampCache.known[recordPosition{p, offset}]; ok {
			found[p] = jsontype.Millis(max(0, now-at))
			continue
		}
		byTopic[p.Topic] = append(byTopic[p.Topic], rangeread.Position{Partition: p.Partition, Offset: offset})
	}
	k.timestampCache.mu.Unlock()

	m := k.Meta.Newest.Load()
	if m == nil || len(byTopic) == 0 {
		return found
	}

	const timeout = time.Second
	requestCtx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for topic, positions := range byTopic {
		t := m.Topics[topic]
		if t == nil {
			continue
		}

		f := k.Reader(t, 1)
		f.Control = true // the record at a committed offset may be a transaction marker
		for number, got := range f.Poll(requestCtx, positions) {
			if got.Err != nil || len(got.Records) == 0 {
				continue
			}
			at := got.Records[0].Timestamp.UnixMilli()
			p := clusterinfo.TopicPartition{Topic: topic, Partition: number}
			found[p] = jsontype.Millis(max(0, now-at))
			k.timestampCache.put(recordPosition{p, want[p]}, at)
		}
	}
	return found
}

func (a *timestampCache) put(p recordPosition, at int64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.known == nil {
		a.known = map[recordPosition]int64{}
	}
	a.known[p] = at
}
