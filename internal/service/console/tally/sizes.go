package tally

import "math/bits"

// Sizes is a histogram of sizes in bytes, with four buckets per power of two.
type Sizes struct {
	Count, Sum, Max int64
	buckets         [4 * 64]int64
}

// bucketOf returns the bucket for a size, based on its three most significant bits.
func bucketOf(size int64) int {
	if size < 4 {
		return int(size)
	}
	// The length selects the power of two, and the two bits after the leading one select the quarter.
	n := bits.Len64(uint64(size))
	return 4*(n-2) + int(size>>(n-3))&3
}

// upperBound returns the largest size in a bucket.
func upperBound(bucket int) int64 {
	if bucket < 4 {
		return int64(bucket)
	}
	n := bucket/4 + 2
	return int64(4+bucket%4+1)<<(n-3) - 1
}

// Add counts a size.
func (s *Sizes) Add(size int64) {
	s.Count++
	s.Sum += size
	s.Max = max(s.Max, size)
	s.buckets[bucketOf(size)]++
}

// Quantile returns the size at the given quantile, between 0 and 1. It overestimates by at most 25%.
func (s *Sizes) Quantile(part float64) int64 {
	rank := int64(part * float64(s.Count))
	for b, n := range s.buckets {
		if rank -= n; rank < 0 {
			return min(s.Max, upperBound(b))
		}
	}
	return s.Max
}

// Bar counts the sizes that are less than Below, a power of two, and at least the previous power of two.
type Bar struct{ Below, Count int64 }

// Bars returns the histogram by powers of two, omitting leading empty bars. It ends with the bar of the largest size, but
// not before that of the sizes 2 and 3.
func (s *Sizes) Bars() []Bar {
	var bars []Bar
	for b, n := range s.buckets {
		below := int64(1) << bits.Len64(uint64(upperBound(b)))
		if last := len(bars) - 1; last >= 0 && bars[last].Below == below {
			bars[last].Count += n
		} else if n > 0 || last >= 0 {
			bars = append(bars, Bar{Below: below, Count: n})
		}

		// Stop after the group of four buckets that holds the largest size.
		if below > s.Max && b%4 == 3 {
			break
		}
	}
	return bars
}
