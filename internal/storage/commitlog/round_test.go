package commitlog

import "testing"

// Env.Truncating has discarded the journal's batches before the log removes its own, so a copy in between would bring them back.
func TestTailIsNotCopiedDuringATruncation(t *testing.T) {
	t.Parallel()
	w := newTestEnv(t)
	l := w.open()
	w.append(l, 0, records(1, 10, w.nowMs))
	if err := l.Sync(); err != nil {
		t.Fatal(err)
	}
	for range 3 {
		w.append(l, 0, records(1, 10, w.nowMs))
	}

	accept := func(Tail) bool { return true }
	before, _ := l.CopyTail(accept)
	w.env.Truncating = func(string, int64) error {
		if _, copied := l.CopyTail(accept); copied {
			t.Error("the tail was copied during the truncation")
		}
		if l.MarkJournaled(before) {
			t.Error("an earlier copy counted during the truncation")
		}
		return nil
	}
	if err := l.TruncateTo(2); err != nil {
		t.Fatal(err)
	}

	if l.MarkJournaled(before) {
		t.Error("an earlier copy counted after the truncation")
	}
	if tail, copied := l.CopyTail(accept); !copied || tail.End != 2 {
		t.Errorf("after the truncation, the tail ends at %d and was copied: %v; want a copy up to 2", tail.End, copied)
	}
}

func TestStableOffsetHintDoesNotWaitForTheLog(t *testing.T) {
	t.Parallel()
	w := newTestEnv(t)
	l := w.open()
	w.append(l, 0, records(1, 10, w.nowMs))
	w.append(l, 0, transactionalBatch(0, w.nowMs))
	if !l.MayBeStableBeyond(0, 2) {
		t.Error("the record before the open transaction is not stable")
	}
	if l.MayBeStableBeyond(1, 2) {
		t.Error("the open transaction is stable")
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.MayBeStableBeyond(1, 2) {
		t.Error("a busy log rules out that the transaction has ended")
	}
}
