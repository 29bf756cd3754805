package serde

import (
	"bytes"
	"strings"
	"testing"
)

func TestIsTextChecksEveryByteAtEveryPosition(t *testing.T) {
	t.Parallel()
	for _, filler := range []string{" ", "a", "\n", "\x7f", "é"} {
		for before := range 20 {
			for after := range 20 {
				for c := range byte(0x81) {
					data := append(bytes.Repeat([]byte(filler), before), c)
					data = append(data, strings.Repeat(filler, after)...)
					want := (c >= ' ' && c < 0x80) || strings.ContainsRune("\n\r\t\x1b", rune(c))
					if got := IsText(data); got != want {
						t.Fatalf("IsText(%q) = %t", data, got)
					}
				}
			}
		}
	}
}
