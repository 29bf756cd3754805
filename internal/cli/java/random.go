package java

// Random is java.util.Random, a linear congruential generator. Its documentation specifies the
// numbers that follow from a seed.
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
	if n&(n-1) == 0 {
		return int32(int64(n) * int64(v) >> 31)
	}
	for {
		rest := v % n
		// Reject numbers from the last, incomplete range of n, which would make small results more
		// likely. They are recognised by an overflow.
		if v-rest+(n-1) >= 0 {
			return rest
		}
		v = r.next(31)
	}
}
