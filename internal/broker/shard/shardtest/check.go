package shardtest

import (
	"reflect"
	"testing"

	"github.com/brolga-io/brolga/internal/broker/shard"
)

// Snapshotter is a machine whose replicated state can be compared in tests. Snapshot must return a deep copy without
// soft state, such that equal states are equal under reflect.DeepEqual.
type Snapshotter interface {
	shard.Machine
	Snapshot() any
}

// CheckReplay replays the whole log into fresh and fails the test if its replicated state differs from that of live.
// The shard must be leading, and nothing else may append to the log concurrently.
func CheckReplay(t testing.TB, s *shard.Shard, log shard.Log, live, fresh Snapshotter) {
	t.Helper()

	// The comparison runs as a decision, so that the live machine does not change meanwhile.
	type pair struct{ live, fresh any }
	got, err := shard.Call(s, func(int64) ([]shard.Record, pair, error) {
		if _, err := log.Read(0, fresh.Replay); err != nil {
			return nil, pair{}, err
		}
		return nil, pair{live.Snapshot(), fresh.Snapshot()}, nil
	})
	if err != nil {
		t.Fatalf("failed to compare the live state with the log: %v", err)
	}

	if !reflect.DeepEqual(got.live, got.fresh) {
		t.Fatalf("the live state differs from the replayed log:\nlive %+v\nlog  %+v", got.live, got.fresh)
	}
}
