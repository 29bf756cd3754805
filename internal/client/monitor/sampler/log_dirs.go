package sampler

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/model/health"
)

// LogDirs is an immutable snapshot of the log directories of all brokers.
type LogDirs struct {
	at      time.Time
	Brokers map[int32]BrokerDirs
	Sizes   map[clusterinfo.TopicPartition]map[int32]ReplicaSize // by broker
}

// BrokerDirs holds the log directories of a broker, or the error that the request returned.
type BrokerDirs struct {
	Dirs []LogDir
	Err  error
}

// LogDir describes a log directory. Logs is sorted by size, largest first.
type LogDir struct {
	Path        string
	Err         error
	Free, Total int64 // bytes, or -1 if unknown
	Logs        []ReplicaLog
}

// ReplicaLog describes the log of a replica. Future is true while the replica is being moved to this directory
// (KIP-113).
type ReplicaLog struct {
	clusterinfo.TopicPartition
	Bytes, Lag int64
	Future     bool
}

// ReplicaSize holds a replica's size in bytes and its offset lag.
type ReplicaSize struct{ Bytes, Lag int64 }

// fetchLogDirs requests the log directories of all brokers.
func (s *Sampler) fetchLogDirs(ctx context.Context, prev *LogDirs) (*LogDirs, error) {
	key := failure.DenialKey{Request: "DescribeLogDirs"}
	meta := s.Meta.Newest.Load()
	if prev != nil && len(prev.Sizes) == 0 && s.Denials.Recent(key, s.Now()) != nil {
		return prev, nil
	}

	dirs := &LogDirs{
		at: s.Now(), Brokers: map[int32]BrokerDirs{}, Sizes: map[clusterinfo.TopicPartition]map[int32]ReplicaSize{},
	}
	var failed error
	for _, shard := range s.RequestOptional(ctx, kmsg.NewPtrDescribeLogDirsRequest()) {
		broker := BrokerDirs{Err: shard.Err}
		if shard.Err == nil {
			resp := shard.Resp.(*kmsg.DescribeLogDirsResponse)
			broker = BrokerDirs{Err: kerr.ErrorForCode(resp.ErrorCode), Dirs: dirs.addBroker(shard.Meta.NodeID, resp)}
		} else if !failure.Hidden(shard.Err) {
			failed = shard.Err
		}
		if failure.Denied(broker.Err) || (meta != nil && meta.Partitions > 0) { // without partitions, an empty response proves nothing
			s.Denials.Record(key, s.Now(), broker.Err)
		}
		dirs.Brokers[shard.Meta.NodeID] = broker
	}

	if len(dirs.Sizes) == 0 && failed != nil {
		return nil, failed
	}
	return dirs, nil
}

// addBroker adds the sizes of a broker's replicas to d.Sizes, except for future logs, and returns its log directories.
func (d *LogDirs) addBroker(broker int32, resp *kmsg.DescribeLogDirsResponse) []LogDir {
	var dirs []LogDir
	for _, described := range resp.Dirs {
		dir := LogDir{Path: described.Dir, Err: kerr.ErrorForCode(described.ErrorCode), Free: described.UsableBytes, Total: described.TotalBytes}
		for _, t := range described.Topics {
			for _, p := range t.Partitions {
				replica := ReplicaLog{
					TopicPartition: clusterinfo.TopicPartition{Topic: t.Topic, Partition: p.Partition},
					Bytes:          p.Size, Lag: p.OffsetLag, Future: p.IsFuture,
				}
				dir.Logs = append(dir.Logs, replica)
				if replica.Future {
					continue
				}
				if d.Sizes[replica.TopicPartition] == nil {
					d.Sizes[replica.TopicPartition] = map[int32]ReplicaSize{}
				}
				d.Sizes[replica.TopicPartition][broker] = ReplicaSize{p.Size, p.OffsetLag}
			}
		}

		slices.SortFunc(dir.Logs, func(a, b ReplicaLog) int {
			if a.Bytes != b.Bytes {
				return cmp.Compare(b.Bytes, a.Bytes)
			}
			return clusterinfo.ComparePartitions(a.TopicPartition, b.TopicPartition)
		})
		dirs = append(dirs, dir)
	}
	return dirs
}

// largest returns the size in bytes of the largest replica, or -1 if there is none.
func largest(sizes map[int32]ReplicaSize) int64 {
	highest := int64(-1)
	for _, s := range sizes {
		highest = max(highest, s.Bytes)
	}
	return highest
}

// Largest returns the size in bytes of a partition's largest replica, or -1 if it is unknown.
func (d *LogDirs) Largest(p clusterinfo.TopicPartition) int64 {
	if d == nil {
		return -1
	}
	return largest(d.Sizes[p])
}

// Replica returns the size and lag of a replica, or -1 for both if they are unknown.
func (d *LogDirs) Replica(p clusterinfo.TopicPartition, broker int32) ReplicaSize {
	if d != nil {
		if s, ok := d.Sizes[p][broker]; ok {
			return s
		}
	}
	return ReplicaSize{-1, -1}
}

// TopicBytes returns the total size of a topic's replicas, or -1 if it is unknown.
func (d *LogDirs) TopicBytes(topic string, partitions int) int64 {
	if d == nil {
		return -1
	}
	sum, known := int64(0), false
	for p := range partitions {
		for _, s := range d.Sizes[clusterinfo.TopicPartition{Topic: topic, Partition: int32(p)}] {
			sum += s.Bytes
			known = true
		}
	}
	if !known {
		return -1
	}
	return sum
}

// BrokerBytes returns the total size of the replicas on a broker, or -1 if it is unknown.
func (d *LogDirs) BrokerBytes(id int32) int64 {
	if d == nil {
		return -1
	}
	b, ok := d.Brokers[id]
	if !ok || b.Err != nil {
		return -1
	}
	sum := int64(0)
	for _, dir := range b.Dirs {
		for _, l := range dir.Logs {
			sum += l.Bytes
		}
	}
	return sum
}

func lacksSpace(dir health.LogDir) bool {
	return dir.Problem() == health.DiskFull || dir.Problem() == health.DiskLow
}

// addLargestTopics sets the largest topic of each directory that lacks space. d may be nil.
func (d *LogDirs) addLargestTopics(dirs []health.LogDir) {
	for i := range dirs {
		dir := &dirs[i]
		if d == nil || !lacksSpace(*dir) {
			continue
		}

		sizes := map[string]int64{}
		for _, described := range d.Brokers[dir.Broker].Dirs {
			if described.Path != dir.Path {
				continue
			}
			for _, log := range described.Logs {
				if sizes[log.Topic] += log.Bytes; sizes[log.Topic] > dir.LargestBytes {
					dir.Largest, dir.LargestBytes = log.Topic, sizes[log.Topic]
				}
			}
		}
	}
}
