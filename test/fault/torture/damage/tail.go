package damage

import (
	"bytes"
	"fmt"
	"os"
)

// tails returns the kinds that damage the end of an active segment. Recovery truncates the log at the first invalid
// batch, and any complete batches lost as a result are fetched from other replicas.
func tails() []kind {
	return []kind{
		{"tail-cut", Tail, Replicated, truncateTail},
		{"tail-overwritten", Tail, Replicated, overwriteTail},
		{"tail-garbage", Tail, Harmless, func(d *directory) (string, error) {
			return d.grow("random bytes", d.random(1+d.rng.IntN(9000)))
		}},
		{"tail-zeros", Tail, Harmless, func(d *directory) (string, error) {
			return d.grow("zeros", make([]byte, 4096*(1+d.rng.IntN(4))))
		}},
		{"tail-half-header", Tail, Harmless, halfHeader},
		{"tail-repeated", Tail, Harmless, repeatTail},
	}
}

// tail returns a random non-empty active segment and its last batch.
func (d *directory) tail() (name string, last locatedBatch, err error) {
	logs, err := d.files("*.log")
	if err != nil {
		return "", locatedBatch{}, err
	}
	some, batches, err := withBatches(active(logs))
	if err != nil {
		return "", locatedBatch{}, err
	}
	if name, err = d.pick(some); err != nil {
		return "", locatedBatch{}, err
	}
	all := batches[name]
	return name, all[len(all)-1], nil
}

func truncateTail(d *directory) (string, error) {
	name, last, err := d.tail()
	if err != nil {
		return "", err
	}
	at := last.pos + int64(d.rng.IntN(len(last.raw)))
	return fmt.Sprintf("truncated %s at position %d, %d bytes into %v", d.relative(name), at, at-last.pos, last), os.Truncate(name, at)
}

func overwriteTail(d *directory) (string, error) {
	name, last, err := d.tail()
	if err != nil {
		return "", err
	}
	from := d.rng.IntN(len(last.raw))
	junk := d.random(len(last.raw) - from)
	if bytes.Equal(junk, last.raw[from:]) {
		junk[0] ^= 0xff
	}
	return fmt.Sprintf("overwrote %s at position %d with %d random bytes, in %v", d.relative(name), last.pos+int64(from), len(junk), last),
		rewrite(name, junk, last.pos+int64(from))
}

// grow appends bytes to an active segment.
func (d *directory) grow(what string, b []byte) (string, error) {
	name, _, err := d.tail()
	if err != nil {
		return "", err
	}
	st, err := os.Stat(name)
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("appended %d bytes to %s at position %d: %s",
		len(b), d.relative(name), st.Size(), what), rewrite(name, b, st.Size())
}

// halfHeader appends part of a valid batch header, as after an interrupted append.
func halfHeader(d *directory) (string, error) {
	name, last, err := d.tail()
	if err != nil {
		return "", err
	}
	b := bytes.Clone(last.raw[:min(len(last.raw), 61)])
	next := uint64(last.header.NextOffset())
	for i := range 8 {
		b[i] = byte(next >> (56 - 8*i))
	}
	b = b[:1+d.rng.IntN(len(b)-1)]
	st, err := os.Stat(name)
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("appended the first %d bytes of a batch with base offset %d to %s",
		len(b), next, d.relative(name)), rewrite(name, b, st.Size())
}

// repeatTail appends a copy of the last batch, which has a valid CRC but a duplicate offset.
func repeatTail(d *directory) (string, error) {
	name, last, err := d.tail()
	if err != nil {
		return "", err
	}
	st, err := os.Stat(name)
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("appended a duplicate of %v to %s", last, d.relative(name)), rewrite(name, last.raw, st.Size())
}
