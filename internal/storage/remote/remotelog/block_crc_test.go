package remotelog

import "testing"

// A merge joins blocks, whose CRCs must then cover the batches of several segments.
func TestJoinedBlocksHaveValidCRCs(t *testing.T) {
	p := newPartition(t)
	for range mergeRun {
		p.produce(0, 20_000, 1, 2)
		var err error
		p.pointer, err = p.on(p.leader).UploadMerging(t.Context(), p.src, p.next, 0)
		must(t, err)
	}
	if n := len(p.segments()); n != 1 {
		t.Fatalf("got %d segments", n)
	}
	if d, err := p.cold().FindDamage(t.Context(), p.next, 1<<30); d != nil || err != nil {
		t.Fatalf("the merged segment is unreadable: %v, %v", d, err)
	}
	p.checkRead(p.cold(), query(0))
}
