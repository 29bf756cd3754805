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
	if n, exact := k.Distinct(); exact || n < distinct*9/10 || n > distinct*11/10 {
		t.Errorf("%d distinct keys, exact %v", n, exact)
	}
	if len(k.at) > maxCounted || len(k.hashes) > maxHashes {
		t.Errorf("%d counters, %d hashes", len(k.at), len(k.hashes))
	}
}

func TestSizes(t *testing.T) {
	var s Sizes
	for i := range int64(10_000) {
		s.Add(i)
		if b := bucketOf(i); upperBound(b) < i || (b > 0 && upperBound(b-1) >= i) {
			t.Fatalf("%d is in bucket %d, up to %d", i, b, upperBound(b))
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
	if times.StepMs() != time.Hour.Milliseconds() || len(at) < 50 || len(at) > 52 || counts[10] != 60 {
		t.Errorf("%d ms, %d buckets: %v", times.StepMs(), len(at), counts)
	}
	for _, far := range []int64{-1 << 62, 1<<63 - 1, -1} {
		times.Add(far)
	}
	if at, _ = times.Series(); len(at) > 3*maxBuckets {
		t.Errorf("%d buckets", len(at))
	}
}
