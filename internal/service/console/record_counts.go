package console

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
)

// The number of records in a topic is computed from offsets. It is only an upper bound if the topic is compacted or contains
// transaction markers, each of which takes an offset.

const (
	// producerMemory is how long brokers remember a producer by default (producer.id.expiration.ms).
	producerMemory = 24 * time.Hour
	// Limits for one check, and for the cached results.
	maxMarkerPartitions = 1000
	markerCheckTimeout  = 500 * time.Millisecond
	maxMarkerResults    = 20_000
	// markerRetryDelay is the time before a topic that may contain markers is checked again.
	markerRetryDelay = 30 * time.Second
)

// markerCache remembers which topics are free of transaction markers.
type markerCache struct {
	mu      sync.Mutex
	results map[string]markerResult
}

// markerResult is the outcome of the last check of a topic.
type markerResult struct {
	topicID [16]byte
	records jsontype.Int64 // the topic's record count at that time
	at      time.Time
	absent  bool // the topic is known to contain no markers
}

// markExactCounts sets Exact in rows whose cleanup policy has been filled in.
func (k *cluster) markExactCounts(ctx context.Context, rows []manage.TopicRow) {
	meta := k.Meta.Newest.Load()
	var candidates []*manage.TopicRow
	for i := range rows {
		row := &rows[i]
		row.Exact = row.Records == 0
		if row.Records > 0 && row.CleanupPolicy == "delete" && meta != nil && meta.Topics[row.Name] != nil {
			// A restore adds markers, and makes the brokers forget the earlier producers.
			if meta.Topics[row.Name].Partitions[0].Epoch >= adminapi.RestoreEpochGap {
				continue
			}
			row.Exact = true
			candidates = append(candidates, row)
		}
	}

	// Without __transaction_state, the cluster has never had a transaction. An authorizer could be hiding that topic.
	if len(candidates) == 0 || (k.Unrestricted && meta.Topics["__transaction_state"] == nil) {
		return
	}

	cache, now := &k.markers, k.Now()
	cache.mu.Lock()
	defer cache.mu.Unlock()
	if cache.results == nil || len(cache.results) > maxMarkerResults {
		cache.results = map[string]markerResult{}
	}

	var due []*clusterinfo.Topic
	partitions := 0
	for _, row := range candidates {
		topic := meta.Topics[row.Name]
		last, known := cache.results[row.Name]
		maxAge := markerRetryDelay
		if last.absent {
			maxAge = sampler.LiveAge
		}
		// A topic without markers need not be checked again while its record count is unchanged.
		unchanged := last.absent && last.records == row.Records
		if known && last.topicID == topic.ID && (now.Sub(last.at) < maxAge || unchanged) {
			continue
		}

		// A topic that no longer fits within the limit is not checked, and its count stays inexact until the retry.
		cache.results[row.Name] = markerResult{topicID: topic.ID, records: row.Records, at: now}
		if partitions+len(topic.Partitions) <= maxMarkerPartitions {
			due = append(due, topic)
			partitions += len(topic.Partitions)
		}
	}

	for _, name := range k.topicsWithoutMarkers(ctx, due) {
		result := cache.results[name]
		result.absent = true
		cache.results[name] = result
	}

	for _, row := range candidates {
		row.Exact = cache.results[row.Name].absent
	}
}

// topicsWithoutMarkers returns the topics in which no producer has used a transaction, and whose records are recent enough
// for the brokers to remember all producers.
func (k *cluster) topicsWithoutMarkers(ctx context.Context, topics []*clusterinfo.Topic) []string {
	if len(topics) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, markerCheckTimeout)
	defer cancel()

	names := make([]string, len(topics))
	for i, t := range topics {
		names[i] = t.Name
	}
	permitted := k.TopicOperations(ctx, names...)

	req := kmsg.NewPtrDescribeProducersRequest()
	// unchecked counts the partitions of each topic that have not been shown to be free of markers.
	unchecked, since := map[string]int{}, map[clusterinfo.TopicPartition]int64{}
	for _, t := range topics {
		if ops, ok := permitted[t.Name]; !ok || ops.Denies(auth.Read) {
			continue
		}
		topic := kmsg.DescribeProducersRequestTopic{Topic: t.Name}
		for p := range int32(len(t.Partitions)) {
			topic.Partitions = append(topic.Partitions, p)
			since[clusterinfo.TopicPartition{Topic: t.Name, Partition: p}] = k.Now().Add(-producerMemory).UnixMilli()
		}
		req.Topics = append(req.Topics, topic)
		unchecked[t.Name] = len(t.Partitions)
	}
	if len(req.Topics) == 0 {
		return nil
	}

	recent, ends := k.ListOffsets(ctx, 0, since), k.Ends.Newest.Load()
	// A producer has a coordinator epoch once a marker has been written for it.
	transactional := func(p kmsg.DescribeProducersResponseTopicPartitionActiveProducer) bool {
		return p.CoordinatorEpoch >= 0 || p.CurrentTxnStartOffset >= 0
	}
	for _, shard := range k.Client.RequestSharded(ctx, req) {
		if shard.Err != nil {
			continue
		}
		for _, t := range shard.Resp.(*kmsg.DescribeProducersResponse).Topics {
			for _, p := range t.Partitions {
				first, e := recent[clusterinfo.TopicPartition{Topic: t.Topic, Partition: p.Partition}], ends.Get(t.Topic, p.Partition)
				allRecent := e.Start == e.End || (first.Err == nil && first.Offset == e.Start)
				if p.ErrorCode == 0 && allRecent && !slices.ContainsFunc(p.ActiveProducers, transactional) {
					unchecked[t.Topic]--
				}
			}
		}
	}

	maps.DeleteFunc(unchecked, func(_ string, n int) bool { return n != 0 })
	return slices.Collect(maps.Keys(unchecked))
}

// allCountsExact reports whether the record counts of some topics are exact. It does not check more than a page of them.
func (k *cluster) allCountsExact(ctx context.Context, rows []manage.TopicRow) bool {
	if len(rows) > pageSize {
		return false
	}
	k.addPolicies(ctx, rows)
	return !slices.ContainsFunc(rows, func(r manage.TopicRow) bool { return !r.Exact })
}
