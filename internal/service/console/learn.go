package console

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// partitioner computes the partition for a key, step by step.
func (c *call) partitioner(query view.PartitionerQuery) (view.Partitioner, error) {
	const maxKeyBytes, maxPartitionCount = 4096, 1_000_000
	key, err := bytesOf(&query.Key, query.Encoding)
	if err != nil {
		return view.Partitioner{}, failure.Invalid("key", err.Error())
	}
	if len(key) > maxKeyBytes {
		return view.Partitioner{}, failure.Invalid("key", "The key is too long to display.")
	}

	partitions := query.Partitions
	if partitions == 0 && query.Topic != "" {
		cluster := c.find(query.Cluster)
		if cluster == nil {
			return view.Partitioner{}, failure.NotFound("Cluster not found.")
		}
		_, t, err := cluster.FindTopic(c, query.Topic)
		if err != nil {
			return view.Partitioner{}, err
		}
		partitions = int32(len(t.Partitions))
	}
	if partitions < 1 || partitions > maxPartitionCount {
		return view.Partitioner{}, failure.Invalid("partitions", "Specify a partition count or a topic.")
	}

	return explainPartition(key, partitions), nil
}

// Default names used by the guided tour.
const (
	tourTopic = "mytopic"
	tourGroup = "Pizza"
	tourKey   = "my key"
)

// tourMessages is the number of recent records that the tour examines.
const tourMessages = 1000

// learnFacts returns the cluster state that the UI uses to mark the steps of the tour as completed.
func (c *call) learnFacts(query view.LearnQuery) (view.LearnFacts, error) {
	cluster := c.cluster
	meta, err := cluster.Metadata(c)
	if err != nil {
		return view.LearnFacts{}, err
	}

	query.Topic = cmp.Or(query.Topic, tourTopic)
	query.Group = cmp.Or(query.Group, tourGroup)
	query.Key = cmp.Or(query.Key, tourKey)

	facts := view.LearnFacts{Brokers: meta.Online(), BrokersOffline: len(meta.Brokers) - meta.Online(), GroupLag: -1,
		AsOf: jsontype.Millis(meta.At.UnixMilli())}

	ends := cluster.Ends.Fresh(c, cluster.Now, sampler.LiveAge)
	topic := meta.Topics[query.Topic]
	if topic != nil && len(topic.Partitions) > 0 {
		facts.TopicExists = true
		facts.Partitions = len(topic.Partitions)
		facts.ReplicationFactor = topic.ReplicationFactor
		facts.UnderReplicated = topic.UnderReplicated
		records, _, _ := ends.Records(topic.Name, len(topic.Partitions))
		facts.Records = jsontype.Int64(records)
		facts.Partitioner = explainPartition([]byte(query.Key), int32(len(topic.Partitions)))
		if err := c.addCounts(cluster, topic, ends, query.Key, &facts); err != nil {
			return view.LearnFacts{}, err
		}
	} else {
		facts.Partitioner = explainPartition([]byte(query.Key), 5)
	}

	groups := cluster.Groups.Fresh(c, cluster.Now, sampler.LiveAge)
	if s := groups.Get(query.Group); s != nil {
		facts.GroupExists, facts.GroupState, facts.GroupMembers = true, s.State, len(s.Members)
		facts.GroupLag = jsontype.Int64(s.Lag(ends, sampler.Scope{Topic: query.Topic}))
		for p, commit := range s.Commits {
			if p.Topic == query.Topic {
				facts.GroupCommitted += jsontype.Int64(commit.Offset)
			}
		}
	}

	facts.Readers = groups.Readers(query.Topic)
	// The peak includes the current lag, and is at least 0 even if no lag is known.
	lags := c.groupCharts(cluster, 10*time.Minute, query.Group)[query.Group].Lag.Values
	facts.LagWas = jsontype.Int64(slices.Max(append(lags, 0, float64(facts.GroupLag))))
	return facts, nil
}

// countCache caches a topic's record counts until its end offsets change.
type countCache struct {
	mu     sync.Mutex
	byName map[string]cachedCounts
}

type cachedCounts struct {
	ends       []int64
	partitions []view.PartitionTally
}

const maxCachedCounts = 100

// addCounts counts the recent records of a topic by partition and key.
func (c *call) addCounts(cluster *cluster, topic *clusterinfo.Topic, sampled *sampler.Ends, key string, facts *view.LearnFacts) error {
	ends := make([]int64, len(topic.Partitions))
	for p := range ends {
		ends[p] = sampled.Get(topic.Name, int32(p)).End
	}

	cacheKey := topic.Name + "\x00" + key
	cluster.messageCounts.mu.Lock()
	cached, ok := cluster.messageCounts.byName[cacheKey]
	cluster.messageCounts.mu.Unlock()

	if !ok || !slices.Equal(cached.ends, ends) {
		counts, err := c.countMessages(topic, key)
		if err != nil {
			return err
		}
		cached = cachedCounts{ends: ends, partitions: counts}
		cluster.messageCounts.mu.Lock()
		if cluster.messageCounts.byName == nil || len(cluster.messageCounts.byName) >= maxCachedCounts {
			cluster.messageCounts.byName = map[string]cachedCounts{}
		}
		cluster.messageCounts.byName[cacheKey] = cached
		cluster.messageCounts.mu.Unlock()
	}

	for i, f := range cached.partitions {
		p := topic.Partitions[i]
		f.Leader, f.InSync, f.Replicas = p.Leader, len(p.ISR), len(p.Replicas)
		facts.PerPartition = append(facts.PerPartition, f)
		facts.Keyless += f.Keyless
		facts.Keyed += f.Keyed
		facts.WithKey += f.WithKey
		if f.WithKey > 0 {
			facts.KeyPartitions = append(facts.KeyPartitions, f.Partition)
		}
	}
	return nil
}

// countMessages counts up to tourMessages of the topic's newest records by partition, and how many of them have no key, a key, or
// the given key.
func (c *call) countMessages(t *clusterinfo.Topic, key string) ([]view.PartitionTally, error) {
	plan, err := c.cluster.Records.Plan(c, t.Name, records.MessageQuery{})
	if err != nil {
		return nil, err
	}

	counts := make([]view.PartitionTally, len(t.Partitions))
	for i := range counts {
		counts[i].Partition = int32(i)
	}

	seen := 0
	err = plan.Scan(records.ShortBudget).Run(c, func(r *kgo.Record) error {
		if seen++; seen > tourMessages {
			return records.ErrStopScan
		}
		if int(r.Partition) >= len(counts) {
			return nil
		}

		count := &counts[r.Partition]
		count.Records++
		switch {
		case r.Key == nil:
			count.Keyless++
		case string(r.Key) == key:
			count.Keyed++
			count.WithKey++
		default:
			count.Keyed++
		}
		return nil
	})
	return counts, err
}

// explainPartition computes the partition for a key and records each step of the computation.
func explainPartition(key []byte, partitions int32) view.Partitioner {
	const maxSteps = 16
	result := view.Partitioner{
		Key: records.ValidUTF8(string(key)), Bytes: hex.EncodeToString(key[:min(len(key), 1024)]), Length: len(key), Partitions: partitions,
	}
	result.Seed = fmt.Sprintf("0x%08x ^ %d = 0x%08x", records.MurmurSeed, len(key), records.MurmurSeed^uint32(len(key)))

	result.Hash = records.Murmur2(key, func(part []byte, k, h uint32) {
		s := view.Murmur2Step{What: hex.EncodeToString(part), H: fmt.Sprintf("0x%08x", h)}
		if len(part) == 4 {
			s.K = fmt.Sprintf("0x%08x", k)
		}

		if len(result.Steps) == maxSteps-1 {
			result.Steps[maxSteps-2] = s // keep only the latest step once the list is full
			return
		}
		result.Steps = append(result.Steps, s)
	})
	result.Steps = append(result.Steps,
		view.Murmur2Step{What: "h ^= h>>>13, h *= m, h ^= h>>>15", H: fmt.Sprintf("0x%08x", uint32(result.Hash))})

	result.Positive = result.Hash & 0x7fffffff
	result.Partition = result.Positive % partitions
	result.Formula = fmt.Sprintf("murmur2(%q) = %d; %d & 0x7fffffff = %d; %d %% %d = %d",
		wording.Clip(records.ValidUTF8(string(key)), 60),
		result.Hash, result.Hash, result.Positive, result.Positive, partitions, result.Partition)
	return result
}
