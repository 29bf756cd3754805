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

const maxCachedTimestamps = 5000

// RecordAges returns the age of the record at the given offset of each partition. It omits those that cannot be fetched
// within a second.
func (s *Sampler) RecordAges(
	ctx context.Context, want map[clusterinfo.TopicPartition]int64,
) map[clusterinfo.TopicPartition]jsontype.Millis {
	found := map[clusterinfo.TopicPartition]jsontype.Millis{}
	now := s.Now().UnixMilli()
	byTopic := map[string][]rangeread.Position{}

	s.timestampCache.mu.Lock()
	if len(s.timestampCache.known) > maxCachedTimestamps {
		s.timestampCache.known = nil
	}
	for p, offset := range want {
		if at, ok := s.timestampCache.known[recordPosition{p, offset}]; ok {
			found[p] = jsontype.Millis(max(0, now-at))
			continue
		}
		byTopic[p.Topic] = append(byTopic[p.Topic], rangeread.Position{Partition: p.Partition, Offset: offset})
	}
	s.timestampCache.mu.Unlock()

	meta := s.Meta.Newest.Load()
	if meta == nil || len(byTopic) == 0 {
		return found
	}

	const timeout = time.Second
	requestCtx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for topic, positions := range byTopic {
		t := meta.Topics[topic]
		if t == nil {
			continue
		}

		reader := s.Reader(t, 1)
		reader.Control = true // the record at a committed offset may be a transaction marker
		for number, fetched := range reader.Poll(requestCtx, positions) {
			if fetched.Err != nil || len(fetched.Records) == 0 {
				continue
			}
			at := fetched.Records[0].Timestamp.UnixMilli()
			p := clusterinfo.TopicPartition{Topic: topic, Partition: number}
			found[p] = jsontype.Millis(max(0, now-at))
			s.timestampCache.put(recordPosition{p, want[p]}, at)
		}
	}
	return found
}

func (c *timestampCache) put(p recordPosition, at int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.known == nil {
		c.known = map[recordPosition]int64{}
	}
	c.known[p] = at
}
