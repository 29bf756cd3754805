package tally

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"
)

func TestKeysFindsFrequentKeys(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	k := NewKeys()
	const records, distinct = 300_000, 50_000
	for i := range records {
		switch {
		case i%10 == 0:
			k.Add([]byte("hot"))
		case i%50 == 1:
			k.Add([]byte("warm"))
		default:
			k.Add(fmt.Appendf(nil, "key-%d", random.IntN(distinct)))
		}
	}
	top := k.Top(2)
	if top[0].Key != "hot" || top[1].Key != "warm" {
		t.Fatalf("top %+v", top)
	}
	for i, want := range []int64{records / 10, records / 50} {
		if got := top[i]; got.Count < want || got.Count-got.Over > want {
			t.Errorf("%s: %d, at most %d too high, not %d", got.Key, got.Count, got.Over, want)
		}
	}
	n, exact := k.Distinct()
	if exact {
		t.Error("the number of distinct keys is reported as exact, want an estimate")
	}
	if n < distinct*9/10 || n > distinct*11/10 {
		t.Errorf("got %d distinct keys, want within a tenth of %d", n, distinct)
	}
	if len(k.at) > maxCounted || len(k.hashes) > maxHashes {
		t.Errorf("%d counters, %d hashes", len(k.at), len(k.hashes))
	}
}

func TestSizes(t *testing.T) {
	var s Sizes
	for i := range int64(10_000) {
		s.Add(i)
		if b := bucketOf(i); upperBound(b) < i {
			t.Fatalf("%d is in bucket %d, which ends at %d", i, b, upperBound(b))
		} else if b > 0 && upperBound(b-1) >= i {
			t.Fatalf("%d is in bucket %d, but the previous one reaches %d", i, b, upperBound(b-1))
		}
	}
	for _, part := range []float64{0.5, 0.9, 0.99} {
		if want, got := int64(part*10_000), s.Quantile(part); got < want || got > want*5/4+1 {
			t.Errorf("quantile %v is %d", part, got)
		}
	}
	sum := int64(0)
	for _, b := range s.Bars() {
		sum += b.Count
	}
	if bars := s.Bars(); sum != 10_000 || bars[len(bars)-1].Below != 16_384 {
		t.Errorf("bars %v", s.Bars())
	}
}

func TestTimesGrow(t *testing.T) {
	times := NewTimes()
	for i := range int64(3000) {
		times.Add(1_700_000_000_000 + i*time.Minute.Milliseconds())
	}
	at, counts := times.Series()
	if times.StepMs() != time.Hour.Milliseconds() {
		t.Errorf("step is %d ms, want an hour", times.StepMs())
	}
	if len(at) < 50 || len(at) > 52 {
		t.Errorf("got %d buckets, want 50 to 52", len(at))
	} else if counts[10] != 60 {
		t.Errorf("the count of bucket 10 is %v, want 60", counts[10])
	}
	for _, far := range []int64{-1 << 62, 1<<63 - 1, -1} {
		times.Add(far)
	}
	if at, _ = times.Series(); len(at) > 3*maxBuckets {
		t.Errorf("%d buckets", len(at))
	}
}
