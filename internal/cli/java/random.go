package java

// Random implements java.util.Random, a linear congruential generator whose output for a given seed is specified by its
// documentation.
type Random struct{ state int64 }

const (
	randomMultiplier = 0x5DEECE66D
	randomMask       = 1<<48 - 1
)

// NewRandom returns a generator with the same sequence as java.util.Random for this seed.
func NewRandom(seed int64) *Random {
	return &Random{(seed ^ randomMultiplier) & randomMask}
}

func (r *Random) next(bits uint) int32 {
	r.state = (r.state*randomMultiplier + 0xB) & randomMask
	return int32(r.state >> (48 - bits))
}

// Intn returns a number in [0, n).
func (r *Random) Intn(n int32) int32 {
	v := r.next(31)
	if n&(n-1) == 0 { // a power of two
		return int32(int64(n) * int64(v) >> 31)
	}

	for {
		rest := v % n
		// Reject values in the last, incomplete multiple of n, which would bias the result toward small numbers. They
		// are detected by overflow.
		if v-rest+(n-1) >= 0 {
			return rest
		}
		v = r.next(31)
	}
}
