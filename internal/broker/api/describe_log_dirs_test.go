package api

import (
	"testing"
	"testing/synctest"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// someLogDirs returns one online and one offline log directory.
func someLogDirs(wanted func(string, int32) bool) []LogDir {
	good := LogDir{Path: "/good", TotalBytes: 1000, UsableBytes: 400}
	for _, r := range []LogDirReplica{{"b", 1, 20, 0, true}, {"a", 0, 10, 3, false}, {"b", 0, 30, 0, false}} {
		if wanted(r.Topic, r.Partition) {
			good.Replicas = append(good.Replicas, r)
		}
	}
	return []LogDir{good, {Path: "/failed", Offline: true, TotalBytes: -1, UsableBytes: -1}}
}

func TestDescribeLogDirs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newDataBroker(t)
		b.api.LogDirs = someLogDirs
		c := b.client()
		for version := int16(1); version <= 5; version++ {
			var resp wire.DescribeLogDirsResponse
			c.roundTrip(&wire.DescribeLogDirsRequest{}, version, &resp)
			if resp.ErrorCode != wire.None || len(resp.Results) != 2 {
				t.Fatalf("version %d: %+v", version, resp)
			}
			good, failed := resp.Results[0], resp.Results[1]
			if expectEqual(t, len(good.Topics), 2, "version %d: topics", version) {
				expectEqual(t, good.Topics[0].Name, "a", "version %d: first topic", version)
				expectEqual(t, good.Topics[0].Partitions[0].OffsetLag, 3, "version %d: lag of the first topic", version)
				second := good.Topics[1].Partitions
				if expectEqual(t, len(second), 2, "version %d: logs of the second topic", version) {
					expectEqual(t, second[1].PartitionSize, 20, "version %d: size of its second log", version)
					expectEqual(t, second[0].IsFutureKey, false, "version %d: IsFutureKey of its first log", version)
					expectEqual(t, second[1].IsFutureKey, true, "version %d: IsFutureKey of its second log", version)
				}
			}
			if want := map[bool]int64{true: 1000, false: -1}[version >= 4]; good.TotalBytes != want {
				t.Errorf("version %d: %d bytes in all", version, good.TotalBytes)
			}
			expectEqual(t, failed.ErrorCode, wire.KafkaStorageError, "version %d: error of the failed directory", version)
			expectEqual(t, failed.LogDir, "/failed", "version %d: path of the failed directory", version)
			expectEqual(t, len(failed.Topics), 0, "version %d: topics in the failed directory", version)
		}
	})
}

func TestDescribeLogDirsOfSomePartitions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newDataBroker(t)
		b.api.LogDirs = someLogDirs
		c := b.client()
		type topic = wire.DescribeLogDirsRequestDescribableLogDirTopic
		for _, tc := range []struct {
			topics []topic
			want   int // number of partitions
		}{
			{[]topic{}, 0},
			{[]topic{{Topic: "nope", Partitions: []int32{0}}}, 0},
			{[]topic{{Topic: "b", Partitions: []int32{1, 1, 7}}}, 1},
			{[]topic{{Topic: "b", Partitions: []int32{1}}, {Topic: "b", Partitions: []int32{0}}, {Topic: "a"}}, 2},
		} {
			var resp wire.DescribeLogDirsResponse
			c.roundTrip(&wire.DescribeLogDirsRequest{Topics: tc.topics}, 5, &resp)
			got := 0
			for _, topic := range resp.Results[0].Topics {
				got += len(topic.Partitions)
			}
			if got != tc.want {
				t.Errorf("%+v: %d partitions, want %d", tc.topics, got, tc.want)
			}
		}
	})
}
