package textfile

import (
	"io"
	"strings"
	"testing"
	"testing/iotest"
)

func TestOnlyAMarkChangesTheBytes(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ saved, want string }{
		"empty":        {"", ""},
		"one byte":     {"a", "a"},
		"only a mark":  {"\ufeff", ""},
		"UTF-8":        {"\ufeffé\r\n", "é\r\n"},
		"UTF-16LE":     {"\xff\xfe\xe9\x00\x3d\xd8\x00\xde", "é😀"},
		"UTF-16BE":     {"\xfe\xff\x00\xe9\xd8\x3d\xde\x00", "é😀"},
		"a later mark": {"a\ufeff", "a\ufeff"},
		"ISO-8859-1":   {"caf\xe9=\xff\xfe", "caf\xe9=\xff\xfe"},
		"JKS":          {"\xfe\xed\xfe\xed\x00", "\xfe\xed\xfe\xed\x00"},
		"PKCS12":       {"\x30\x82\xff\xfe", "\x30\x82\xff\xfe"},
	} {
		got, err := io.ReadAll(NewReader(iotest.OneByteReader(strings.NewReader(c.saved))))
		if err != nil || string(got) != c.want {
			t.Errorf("%s: got %q and %v, want %q", name, got, err, c.want)
		}
	}
}

func TestALineArrivesBeforeThePipeEnds(t *testing.T) {
	t.Parallel()
	rest := strings.NewReader("later\n")
	got := make([]byte, 100)
	n, err := NewReader(io.MultiReader(strings.NewReader("ab\n"), rest)).Read(got)
	if err != nil || string(got[:n]) != "ab\n" {
		t.Errorf("got %q and %v", got[:n], err)
	}
	if rest.Len() == 0 {
		t.Error("the reader waited for the second line")
	}
}
