package damage

import (
	"fmt"
	"math/rand/v2"
)

// flips returns the kinds that flip bits in fully replicated batches.
func flips() []kind {
	return []kind{
		{"flip-bit", Flip, Replicated, func(d *directory) (string, error) { return d.flip(1, 0) }},
		{"flip-bits", Flip, Replicated, func(d *directory) (string, error) { return d.flip(16, 0) }},
		// The first 12 bytes, offset and length, are needed to find the next batch.
		{"flip-length", Flip, Replicated, func(d *directory) (string, error) { return d.flip(1, 12) }},
	}
}

// flip flips bits in a random batch of a random segment. If within is not 0, only the first within bytes of the batch
// are affected.
func (d *directory) flip(bits, within int) (string, error) {
	logs, err := d.files("*.log")
	if err != nil {
		return "", err
	}
	some, batches, err := withBatches(logs)
	if err != nil {
		return "", err
	}
	name, err := d.pick(some)
	if err != nil {
		return "", err
	}
	all := batches[name]
	b := all[d.rng.IntN(len(all))]
	limit := len(b.raw)
	if within > 0 {
		limit = min(limit, within)
	}
	at := flipIn(b.raw[:limit], bits, d.rng)
	return fmt.Sprintf("flipped %d bits of %s in %v, starting at position %d",
		bits, d.relative(name), b, b.pos+int64(at)), rewrite(name, b.raw, b.pos)
}

// flipIn flips distinct bits in b and returns the index of the first changed byte.
func flipIn(b []byte, bits int, rng *rand.Rand) (first int) {
	first = len(b)
	for _, bit := range rng.Perm(8 * len(b))[:min(bits, 8*len(b))] {
		b[bit/8] ^= 1 << (bit % 8)
		first = min(first, bit/8)
	}
	return first
}
