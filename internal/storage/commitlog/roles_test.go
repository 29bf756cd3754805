package commitlog

import (
	"errors"
	"slices"
	"testing"
)

// TestRolesFenceEachOther verifies that once a new epoch has started, appends and truncations from an older epoch have
// no effect.
func TestRolesFenceEachOther(t *testing.T) {
	w := newTestEnv(t)
	l := w.open()
	if start, err := l.BeginLeading(3); start != 0 || err != nil {
		t.Fatal(start, err)
	}
	w.append(l, 3, records(1, 10, 0))
	sent := readAll(t, l, 0, 1<<20)
	if _, err := l.BeginLeading(2); !errors.Is(err, ErrStaleEpoch) {
		t.Errorf("leading in an older epoch: %v", err)
	}
	end, epoch, err := l.BeginFollowing(5)
	if err != nil {
		t.Errorf("following: %v", err)
	} else if end != 1 || epoch != 3 {
		t.Errorf("following: the log ends at %d in epoch %d, want 1 in epoch 3", end, epoch)
	}
	for what, do := range map[string]func() (int64, int32, error){
		"replicate": func() (int64, int32, error) { return l.Replicate(4, sent, 0) },
		"truncate":  func() (int64, int32, error) { return l.TruncateForLeader(4, 0) },
		"restart":   func() (int64, int32, error) { return l.RestartForLeader(4, LogStart{9, -1}) },
	} {
		if end, epoch, err := do(); !errors.Is(err, ErrStaleEpoch) {
			t.Errorf("%s for an older leader: got %v, want ErrStaleEpoch", what, err)
		} else if end != 1 || epoch != 3 {
			t.Errorf("%s for an older leader: the log ends at %d in epoch %d, want 1 in epoch 3", what, end, epoch)
		}
	}
	if end, epoch, err := l.TruncateForLeader(5, 0); err != nil {
		t.Errorf("truncate: %v", err)
	} else if end != 0 || epoch != -1 {
		t.Errorf("truncate: the log ends at %d in epoch %d, want 0 in epoch -1", end, epoch)
	}
	if end, epoch, err := l.Replicate(5, sent, 0); err != nil {
		t.Errorf("replicate: %v", err)
	} else if end != 1 || epoch != 3 {
		t.Errorf("replicate: the log ends at %d in epoch %d, want 1 in epoch 3", end, epoch)
	}
	if end, epoch, err := l.RestartForLeader(5, LogStart{9, -1}); err != nil {
		t.Errorf("restart: %v", err)
	} else if end != 9 || epoch != -1 {
		t.Errorf("restart: the log ends at %d in epoch %d, want 9 in epoch -1", end, epoch)
	}
	if err := l.Check(); err != nil {
		t.Error(err)
	}
}

// TestEpochWithoutBatches verifies that an epoch in which the broker led without appending is not used to compare logs,
// because other replicas have not seen it.
func TestEpochWithoutBatches(t *testing.T) {
	w := newTestEnv(t)
	l := w.open()
	w.append(l, 1, records(1, 10, 0))
	if _, err := l.BeginLeading(4); err != nil {
		t.Fatal(err)
	}
	if got := epochsOf(t, l); !slices.Equal(got, []EpochEntry{{1, 0}, {4, 1}}) {
		t.Errorf("leading: %v", got)
	}
	if epoch, end := l.EndOffsetForEpoch(2); epoch != 1 || end != 1 {
		t.Errorf("end of epoch 2: got epoch %d, offset %d", epoch, end)
	}
	if _, epoch, err := l.BeginFollowing(5); epoch != 1 || err != nil {
		t.Errorf("following: epoch %d %v", epoch, err)
	}
	if _, err := l.BeginLeading(6); err != nil {
		t.Fatal(err)
	}
	if err := l.TruncateTo(1); err != nil { // removes only the epoch
		t.Fatal(err)
	}
	if got := epochsOf(t, l); !slices.Equal(got, []EpochEntry{{1, 0}}) {
		t.Errorf("truncated at its end: %v", got)
	}
}

func TestReplicatedGapCountsAsPurge(t *testing.T) {
	w := newTestEnv(t)
	leader, follower := w.open(), newTestEnv(t).open()
	for range 3 {
		w.append(leader, 3, records(1, 10, 0))
	}
	all := readAll(t, leader, 0, 1<<20)
	size := len(all) / 3
	if _, _, err := follower.Replicate(3, slices.Concat(all[:size], all[2*size:]), 0); err != nil {
		t.Fatal(err)
	}
	s, purges, err := follower.ReadForReplica(0, 1<<20, 3, true)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Release()
	if purges.End != 3 {
		t.Errorf("purged up to offset %d, want 3", purges.End)
	}
}
