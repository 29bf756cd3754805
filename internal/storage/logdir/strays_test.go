package logdir

import (
	"strings"
	"testing"
)

func TestStrayIsListedUntilItIsRemoved(t *testing.T) {
	t.Parallel()
	w := newTestEnv(t)
	d := w.open()
	w.fill(w.create(d, tp("my.topic-1", 7), id(1)), 3)
	w.fill(w.create(d, tp("deleted", 0), id(2)), 3)
	if err := d.Delete(tp("deleted", 0), id(2)); err != nil {
		t.Fatal(err)
	}
	if err := d.MarkStray(tp("my.topic-1", 7)); err != nil {
		t.Fatal(err)
	}

	strays := d.Strays()
	if len(strays) != 1 {
		t.Fatalf("got the strays %+v, want one", strays)
	}
	stray := strays[0]
	if stray.Topic != "my.topic-1" {
		t.Errorf("got the topic %q", stray.Topic)
	}
	if segment := w.readFile(stray.Path + "/" + strings.Repeat("0", 20) + ".log"); stray.Bytes < int64(len(segment)) {
		t.Errorf("got %d bytes, but the segment alone has %d", stray.Bytes, len(segment))
	}

	w.close(d, true)
	d = w.open()
	if got := d.Strays(); len(got) != 1 || got[0] != stray {
		t.Errorf("got %+v after a restart, want %+v", got, stray)
	}

	if err := w.fs.RemoveAll(stray.Path); err != nil {
		t.Fatal(err)
	}
	if got := d.Strays(); len(got) != 0 {
		t.Errorf("got %+v after the removal", got)
	}
}
