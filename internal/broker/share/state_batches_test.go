package share

import (
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// TestStateBatchesMerge compares state batches with a table of single records.
func TestStateBatchesMerge(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var rs stateBatches
		records := map[int64]stateBatch{}
		for range rapid.IntRange(1, 30).Draw(t, "steps") {
			if start := rapid.Int64Range(-1, 60).Draw(t, "start"); start < 10 {
				rs = rs.from(start)
				for offset := range records {
					if offset < start {
						delete(records, offset)
					}
				}
				continue
			}
			first := rapid.Int64Range(0, 50).Draw(t, "first")
			r := stateBatch{
				first, first + rapid.Int64Range(0, 12).Draw(t, "more"), rapid.SampledFrom([]int8{0, 2, 4}).Draw(t, "state"),
				rapid.Int16Range(1, 3).Draw(t, "count"),
			}
			rs = rs.merge(r)
			for offset := r.first; offset <= r.last; offset++ {
				if old, ok := records[offset]; !ok || !old.outranks(&r) {
					records[offset] = r
				}
			}
			checkRuns(t, rs, records)
		}
	})
}

func checkRuns(t *rapid.T, rs stateBatches, records map[int64]stateBatch) {
	n := 0
	for i, r := range rs {
		if i > 0 && (r.first <= rs[i-1].last || (r.first == rs[i-1].last+1 && r.state == rs[i-1].state && r.count == rs[i-1].count)) {
			t.Fatalf("runs overlap or are not joined: %v", rs)
		}
		for offset := r.first; offset <= r.last; offset++ {
			n++
			want, ok := records[offset]
			if !ok {
				t.Fatalf("offset %d is in the run %v, want it in none: %v", offset, r, rs)
			}
			if want.state != r.state || want.count != r.count {
				t.Fatalf("offset %d has state %v and count %d, want %v and %d: %v", offset, r.state, r.count, want.state, want.count, rs)
			}
		}
	}
	if n != len(records) {
		t.Fatalf("%d records, want %d: %v", n, len(records), rs)
	}
}

func TestPendingBatchesMergeLikeSingleOnes(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		var want stateBatches
		stored := partitionState{start: rapid.Int64Range(-1, 20).Draw(t, "start")}
		for range rapid.IntRange(1, 60).Draw(t, "steps") {
			added := stateBatch{first: rapid.Int64Range(0, 100).Draw(t, "first"), count: rapid.Int16Range(1, 3).Draw(t, "count")}
			added.last = added.first + rapid.Int64Range(0, 8).Draw(t, "more")
			want, stored.pending = want.merge(added).from(stored.start), append(stored.pending, added)
			if got := stored.merged(); !slices.Equal(got, want) {
				t.Fatalf("got %v, want %v", got, want)
			}
			if rapid.IntRange(0, 9).Draw(t, "merge") == 0 {
				stored.batches, stored.pending = stored.merged(), nil
			}
		}
	})
}
