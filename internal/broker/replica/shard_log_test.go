package replica

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

func shardNow() int64 { return testNowMs }

func record(key, value string) shard.Record {
	return shard.Record{Key: []byte(key), Value: []byte(value)}
}

// readAll reads a shard's log from an offset.
func readAll(t *testing.T, l shard.Log, from int64) (got []string, next int64) {
	t.Helper()
	next, err := l.Read(from, func(offset int64, r shard.Record) error {
		value := string(r.Value)
		if r.Value == nil {
			value = "gone"
		}
		got = append(got, fmt.Sprintf("%d %s=%s", offset, r.Key, value))
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return got, next
}

func TestShardLog(t *testing.T) {
	w := newTestEnv(t)
	p := w.topic("__consumer_offsets", 1)
	w.config("__consumer_offsets", "internal.segment.bytes", "200")
	l := p.ShardLog(ShardLogOptions{NowMs: shardNow})
	moved := 0
	l.OnCommit(func() {
		moved++
		if l.Committed(0) == 0 {
			t.Error("notified before the change was visible")
		}
	})
	for i := range 20 {
		end, err := l.Append(0, []shard.Record{record("k", fmt.Sprint(i)), {Key: []byte("d")}})
		if want := int64(2*i + 2); err != nil || end != want {
			t.Fatalf("append %d ends at %d, %v; want %d", i, end, err, want)
		}
		if got := l.Committed(0); got != end {
			t.Fatalf("append %d: committed up to %d, want %d", i, got, end)
		}
	}
	if moved != 20 {
		t.Errorf("notified %d times, want 20", moved)
	}
	got, next := readAll(t, l, 0)
	if next != 40 {
		t.Errorf("read up to %d, want 40", next)
	}
	if len(got) != 40 {
		t.Errorf("read %d records, want 40: %v", len(got), got)
	} else if got[0] != "0 k=0" || got[39] != "39 d=gone" {
		t.Errorf(`read from %q to %q, want from "0 k=0" to "39 d=gone"`, got[0], got[39])
	}
	if got, _ := readAll(t, l, 37); len(got) != 3 || got[0] != "37 d=gone" {
		t.Errorf("from 37: %v", got)
	}
	if _, err := p.DeleteRecords(30); err != nil {
		t.Fatal(err)
	}
	if got, next := readAll(t, l, 0); len(got) != 10 || next != 40 {
		t.Errorf("after the start moved to 30: %v up to %d", got, next)
	}
	stop := errors.New("stop")
	if _, err := l.Read(0, func(int64, shard.Record) error { return stop }); !errors.Is(err, stop) {
		t.Errorf("callback error was returned as %v", err)
	}
}

func TestShardLogAndLeadership(t *testing.T) {
	w := newTestEnv(t)
	p := w.topic("__consumer_offsets", 1, 2)
	l := p.ShardLog(ShardLogOptions{NowMs: shardNow})
	if _, err := l.Append(0, []shard.Record{record("a", "1")}); err != nil {
		t.Fatal(err)
	}
	if c := l.Committed(0); c != 0 {
		t.Errorf("committed %d before the other replica has it", c)
	}
	p.followerHas(2, 1)
	if c := l.Committed(0); c != 1 {
		t.Errorf("committed %d", c)
	}
	if _, err := l.Append(5, []shard.Record{record("a", "2")}); !errors.Is(err, shard.ErrStaleEpoch) {
		t.Errorf("append in another epoch: %v", err)
	}
	w.change("__consumer_offsets", 2, 1, 2)
	if _, err := l.Append(0, []shard.Record{record("a", "2")}); !errors.Is(err, shard.ErrNotLeader) {
		t.Errorf("append after the leadership moved: %v", err)
	}
	if c := l.Committed(0); c != 1 {
		t.Errorf("committed offset changed to %d", c)
	}
	w.change("__consumer_offsets", 1, 1, 2)
	if c := l.Committed(0); c != 1 {
		t.Errorf("offset committed in epoch 0 changed to %d in epoch 2", c)
	}
	if _, err := l.Append(2, []shard.Record{record("a", "3")}); err != nil {
		t.Fatal(err)
	}
	p.followerHas(2, 2)
	if c := l.Committed(2); c != 2 {
		t.Errorf("committed %d in epoch 2", c)
	}
	w.config("__consumer_offsets", "min.insync.replicas", "2")
	w.change("__consumer_offsets", keepLeader, 1)
	if _, err := l.Append(2, []shard.Record{record("a", "4")}); !errors.Is(err, ErrNotEnoughReplicas) {
		t.Errorf("append with too few in-sync replicas: %v", err)
	}
}

// TestLargeCoordinatorBatch verifies that a coordinator's batch may exceed max.message.bytes, up to a separate limit.
func TestLargeCoordinatorBatch(t *testing.T) {
	w := newTestEnv(t)
	l := w.topic("__consumer_offsets", 1).ShardLog(ShardLogOptions{NowMs: shardNow})
	w.config("__consumer_offsets", "max.message.bytes", "1000")
	large := record("large", strings.Repeat("x", 3<<20))
	if _, err := l.Append(0, []shard.Record{large}); err != nil {
		t.Fatal(err)
	}
	switch got, next := readAll(t, l, 0); {
	case len(got) != 1:
		t.Errorf("read %d records, want 1", len(got))
	case next != 1:
		t.Errorf("read up to %d, want 1", next)
	case len(got[0]) < 3<<20:
		t.Errorf("the record has %d bytes, want at least 3 MiB", len(got[0]))
	}
	if _, err := l.Append(0, slices.Repeat([]shard.Record{large}, 6)); !errors.Is(err, shard.ErrTooLarge) {
		t.Errorf("an append of 18 MiB: %v", err)
	}
	if _, err := l.Append(0, []shard.Record{record("small", "1")}); err != nil {
		t.Errorf("the next append: %v", err)
	}
}

func TestShardLogOnAFailingDisk(t *testing.T) {
	w := newTestEnv(t)
	fail := false
	w.logs.env.FS = vfstest.NewErrorFS(vfstest.NewMem(), func(op vfstest.Op, _ string) error {
		if fail && op == vfstest.OpWrite {
			return errors.New("disk gone")
		}
		return nil
	})
	l := w.topic("__consumer_offsets", 1).ShardLog(ShardLogOptions{NowMs: shardNow})
	if _, err := l.Append(0, []shard.Record{record("a", "1")}); err != nil {
		t.Fatal(err)
	}
	fail = true
	if _, err := l.Append(0, []shard.Record{record("a", "2")}); !errors.Is(err, shard.ErrStorage) {
		t.Errorf("append: %v", err)
	}
	if len(w.logs.reports) == 0 {
		t.Error("data directories were not notified")
	}
}

// A shard does not retry a failed load, so its partition needs another leader.
func TestShardLogReportsReadErrors(t *testing.T) {
	w := newTestEnv(t)
	reads, failAt := 0, 0
	w.logs.env.FS = vfstest.NewErrorFS(vfstest.NewMem(), func(op vfstest.Op, _ string) error {
		if op == vfstest.OpRead {
			if reads++; reads == failAt {
				return errors.New("unreadable sector")
			}
		}
		return nil
	})
	l := w.topic("__consumer_offsets", 1).ShardLog(ShardLogOptions{NowMs: shardNow})
	if _, err := l.Append(0, []shard.Record{record("a", "1")}); err != nil {
		t.Fatal(err)
	}
	// Fail each file read in turn. The last one reads the records.
	for failAt = 1; ; failAt++ {
		reads, w.logs.reports = 0, nil
		_, err := l.Read(0, func(int64, shard.Record) error { return nil })
		if reads < failAt && failAt > 1 {
			break
		}
		if len(w.logs.reports) == 0 || !errors.Is(w.logs.reports[0], commitlog.ErrStorage) {
			t.Fatalf("read %d: got %v, and the data directories were notified of %v", failAt, err, w.logs.reports)
		}
	}
}
