package group

import (
	"fmt"
	"runtime"
	"testing"

	"github.com/brolga-io/brolga/internal/broker/shard/shardtest"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func heapBytes() uint64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}

// A consumer group with one member must use at most 2 KiB, including timers but excluding offsets.
func TestConsumerGroupsAreSmall(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		const groups = 2000
		for i := range groups {
			wantCode(t, "join", w.newConsumer(fmt.Sprint("group-", i), wire.UUID{1, byte(i >> 8), byte(i)}.String(), "t").heartbeat(), wire.None)
		}
		w.c.Close()
		before := heapBytes()
		w.c = New(w.opts)
		w.elect()
		if per := (heapBytes() - before) / groups; len(w.machine().sessions) != groups || per > 2048 {
			t.Errorf("%d groups need %d bytes each", len(w.machine().sessions), per)
		} else {
			t.Logf("%d bytes each", per)
		}
	})
}

// BenchmarkConsumersJoin measures the coordinator's work until a group of 999 members is stable.
func BenchmarkConsumersJoin(b *testing.B) {
	for b.Loop() {
		w := newTestEnv(b, func(o *Options) {
			o.ConsumerGroup = func(string) ConsumerGroupConfig {
				return ConsumerGroupConfig{SessionTimeoutMs: 45_000, HeartbeatIntervalMs: 5_000, AssignmentIntervalMs: 10}
			}
		})
		w.topics.put("t", 1, 1000)
		w.log = shardtest.NewLog()
		w.log.Elect(1)
		w.c.Elected(0, 1, w.log)
		members := make([]*consumer, 999)
		for i := range members {
			members[i] = w.newConsumer("g", fmt.Sprintf("%036d", i), "t")
		}
		for rest := 0; rest < len(members); {
			rest = 0
			for _, m := range members {
				resp := w.c.ConsumerGroupHeartbeat(Client{ID: "client", Host: "127.0.0.1"}, 1, m.request(), func(string) bool { return true })
				m.epoch = resp.MemberEpoch
				if resp.Assignment != nil {
					clear(m.owned)
					for _, topic := range resp.Assignment.TopicPartitions {
						m.owned[topic.TopicId] = topic.Partitions
					}
				}
				if len(m.owned) > 0 {
					rest++
				}
			}
		}
		w.close()
	}
}
