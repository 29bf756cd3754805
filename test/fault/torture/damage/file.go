package damage

import (
	"bytes"
	"fmt"
	"os"
)

// fileDamage is a kind of damage that applies to any file.
type fileDamage struct {
	name  string // used to build Kind names
	apply func(d *directory, name string) (string, error)
}

func fileDamages() []fileDamage {
	return []fileDamage{{"deleted", remove}, {"truncated", truncate}, {"zeroed", zero}, {"corrupt", corrupt}}
}

func remove(d *directory, name string) (string, error) {
	return "removed " + d.relative(name), os.Remove(name)
}

// truncate shortens a file by at least one byte, possibly to zero length.
func truncate(d *directory, name string) (string, error) {
	st, err := os.Stat(name)
	if err != nil {
		return "", err
	}
	if st.Size() == 0 {
		return "", ErrNothing
	}
	left := d.rng.Int64N(st.Size())
	return fmt.Sprintf("truncated %s from %d to %d bytes", d.relative(name), st.Size(), left), os.Truncate(name, left)
}

func zero(d *directory, name string) (string, error) {
	b, err := os.ReadFile(name)
	if err != nil {
		return "", err
	}
	zeros := make([]byte, len(b))
	if bytes.Equal(b, zeros) {
		return "", ErrNothing
	}
	return fmt.Sprintf("zeroed all %d bytes of %s", len(b), d.relative(name)), rewrite(name, zeros, 0)
}

// corrupt overwrites part of a file with random bytes.
func corrupt(d *directory, name string) (string, error) {
	b, err := os.ReadFile(name)
	if err != nil {
		return "", err
	}
	if len(b) == 0 {
		return "", ErrNothing
	}
	from := d.rng.IntN(len(b))
	junk := d.random(min(1+d.rng.IntN(64), len(b)-from))
	if bytes.Equal(junk, b[from:from+len(junk)]) {
		junk[0] ^= 0xff
	}
	return fmt.Sprintf("overwrote %d bytes of %s at position %d with random data",
		len(junk), d.relative(name), from), rewrite(name, junk, int64(from))
}
