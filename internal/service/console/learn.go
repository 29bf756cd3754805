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
func (c *call) partitioner(q view.PartitionerQuery) (view.Partitioner, error) {
	const maxKeyBytes, maxPartitionCount = 4096, 1_000_000
	key, err := bytesOf(&q.Key, q.Encoding)
	if err != nil {
		return view.Partitioner{}, failure.Invalid("key", err.Error())
	}
	if len(key) > maxKeyBytes {
		return view.Partitioner{}, failure.Invalid("key", "The key is too long to display.")
	}

	n := q.Partitions
	if n == 0 && q.Topic != "" {
		k := c.find(q.Cluster)
		if k == nil {
			return view.Partitioner{}, failure.NotFound("Cluster not found.")
		}
		m, err := k.Metadata(c)
		if err != nil {
			return view.Partitioner{}, err
		}
		t, err := m.Topic(q.Topic)
		if err != nil {
			return view.Partitioner{}, err
		}
		n = int32(len(t.Partitions))
	}
	if n < 1 || n > maxPartitionCount {
		return view.Partitioner{}, failure.Invalid("partitions", "Specify a partition count or a topic.")
	}

	return explainPartition(key, n), nil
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
func (c *call) learnFacts(q view.LearnQuery) (view.LearnFacts, error) {
	k := c.k
	m, err := k.Metadata(c)
	if err != nil {
		return view.LearnFacts{}, err
	}

	q.Topic = cmp.Or(q.Topic, tourTopic)
	q.Group = cmp.Or(q.Group, tourGroup)
	q.Key = cmp.Or(q.Key, tourKey)

	v := view.LearnFacts{Brokers: m.Online(), BrokersOffline: len(m.Brokers) - m.Online(), GroupLag: -1,
		AsOf: jsontype.Millis(m.At.UnixMilli())}

	e := k.Ends.Fresh(c, k.Now, sampler.LiveAge)
	t := m.Topics[q.Topic]
	if t != nil && len(t.Partitions) > 0 {
		v.TopicExists = true
		v.Partitions = len(t.Partitions)
		v.ReplicationFactor = t.ReplicationFactor
		v.UnderReplicated = t.UnderReplicated
		records, _, _ := e.Records(t.Name, len(t.Partitions))
		v.Records = jsontype.Int64(records)
		v.Partitioner = explainPartition([]byte(q.Key), int32(len(t.Partitions)))
		if err := c.addCounts(k, t, e, q.Key, &v); err != nil {
			return view.LearnFacts{}, err
		}
	} else {
		v.Partitioner = explainPartition([]byte(q.Key), 5)
	}

	g := k.Groups.Fresh(c, k.Now, sampler.LiveAge)
	if s := g.Get(q.Group); s != nil {
		v.GroupExists, v.GroupState, v.GroupMembers = true, s.State, len(s.Members)
		v.GroupLag = jsontype.Int64(s.Lag(e, q.Topic))
		for p, commit := range s.Commits {
			if p.Topic == q.Topic {
				v.GroupCommitted += jsontype.Int64(commit.Offset)
			}
		}
	}

	v.Readers = g.Readers(q.Topic)
	// The appended values make the maximum at least 0 and the current lag.
	v.LagWas = jsontype.Int64(slices.Max(append(c.groupCharts(k, 10*time.Minute, q.Group)[q.Group].Lag.Values, 0, float64(v.GroupLag))))
	return v, nil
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
func (c *call) addCounts(k *cluster, t *clusterinfo.Topic, e *sampler.Ends, key string, v *view.LearnFacts) error {
	ends := make([]int64, len(t.Partitions))
	for p := range ends {
		ends[p] = e.Get(t.Name, int32(p)).End
	}

	name := t.Name + "\x00" + key
	k.messageCounts.mu.Lock()
	known, ok := k.messageCounts.byName[name]
	k.messageCounts.mu.Unlock()

	if !ok || !slices.Equal(known.ends, ends) {
		facts, err := c.countMessages(t, key)
		if err != nil {
			return err
		}
		known = cachedCounts{ends, facts}
		k.messageCounts.mu.Lock()
		if k.messageCounts.byName == nil || len(k.messageCounts.byName) >= maxCachedCounts {
			k.messageCounts.byName = map[string]cachedCounts{}
		}
		k.messageCounts.byName[name] = known
		k.messageCounts.mu.Unlock()
	}

	for i, f := range known.partitions {
		p := t.Partitions[i]
		f.Leader, f.InSync, f.Replicas = p.Leader, len(p.ISR), len(p.Replicas)
		v.PerPartition = append(v.PerPartition, f)
		v.Keyless += f.Keyless
		v.Keyed += f.Keyed
		v.WithKey += f.WithKey
		if f.WithKey > 0 {
			v.KeyPartitions = append(v.KeyPartitions, f.Partition)
		}
	}
	return nil
}

// countMessages counts the newest records of each partition, and how many of them have no key, a key, or the given key.
func (c *call) countMessages(t *clusterinfo.Topic, key string) ([]view.PartitionTally, error) {
	p, err := c.k.Records.Plan(c, t.Name, records.MessageQuery{})
	if err != nil {
		return nil, err
	}

	facts := make([]view.PartitionTally, len(t.Partitions))
	for i := range facts {
		facts[i].Partition = int32(i)
	}

	n := 0
	err = p.Scan(records.ShortBudget).Run(c, func(r *kgo.Record) error {
		if n++; n > tourMessages {
			return records.ErrStopScan
		}
		if int(r.Partition) >= len(facts) {
			return nil
		}

		f := &facts[r.Partition]
		f.Records++
		switch {
		case r.Key == nil:
			f.Keyless++
		case string(r.Key) == key:
			f.Keyed++
			f.WithKey++
		default:
			f.Keyed++
		}
		return nil
	})
	return facts, err
}

// explainPartition computes the partition for a key and records each step of the computation.
func explainPartition(key []byte, partitions int32) view.Partitioner {
	const maxSteps = 16
	v := view.Partitioner{
		Key: records.ValidUTF8(string(key)), Bytes: hex.EncodeToString(key[:min(len(key), 1024)]), Length: len(key), Partitions: partitions,
	}
	v.Seed = fmt.Sprintf("0x%08x ^ %d = 0x%08x", records.MurmurSeed, len(key), records.MurmurSeed^uint32(len(key)))

	v.Hash = records.Murmur2(key, func(part []byte, k, h uint32) {
		s := view.Murmur2Step{What: hex.EncodeToString(part), H: fmt.Sprintf("0x%08x", h)}
		if len(part) == 4 {
			s.K = fmt.Sprintf("0x%08x", k)
		}

		if len(v.Steps) == maxSteps-1 {
			v.Steps[maxSteps-2] = s // keep only the latest step once the list is full
			return
		}
		v.Steps = append(v.Steps, s)
	})
	v.Steps = append(v.Steps, view.Murmur2Step{What: "h ^= h>>>13, h *= m, h ^= h>>>15", H: fmt.Sprintf("0x%08x", uint32(v.Hash))})

	v.Positive = v.Hash & 0x7fffffff
	v.Partition = v.Positive % partitions
	v.Formula = fmt.Sprintf("murmur2(%q) = %d; %d & 0x7fffffff = %d; %d %% %d = %d",
		wording.Clip(records.ValidUTF8(string(key)), 60), v.Hash, v.Hash, v.Positive, v.Positive, partitions, v.Partition)
	return v
}
