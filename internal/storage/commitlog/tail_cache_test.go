package commitlog

import (
	"bytes"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/batch"
)

func TestReadersOfTheTailDoNotReadTheFile(t *testing.T) {
	mem, reads := vfstest.NewMem(), 0
	fsys := vfstest.NewErrorFS(mem, func(op vfstest.Op, _ string) error {
		if op == vfstest.OpRead {
			reads++
		}
		return nil
	})
	if err := mem.MkdirAll("t-0", 0o755); err != nil {
		t.Fatal(err)
	}
	l, err := Open("t-0", Options{Env: &Env{FS: fsys, Now: func() int64 { return 1 }, FDs: NewFDCache(8)}, Config: new(DefaultConfig())})
	if err != nil {
		t.Fatal(err)
	}
	for i := range 200 {
		if i == 100 {
			if err := l.TruncateTo(99); err != nil {
				t.Fatal(err)
			}
		}
		b := batch.NewBuilder(batch.NoProducer())
		b.Append(1, nil, []byte{byte(i)})
		offset, raw := l.EndOffset(), b.Build(nil)
		if _, err := l.Append(0, raw, AppendCheck{}); err != nil {
			t.Fatal(err)
		}
		reads = 0
		for range 3 {
			s, err := l.Read(offset, 1<<20, offset+1, true)
			got, copyErr := s.Bytes()
			s.Release()
			if err != nil {
				t.Fatalf("batch %d: read: %v", i, err)
			}
			if copyErr != nil {
				t.Fatalf("batch %d: copy: %v", i, copyErr)
			}
			if !bytes.Equal(got, raw) {
				t.Fatalf("batch %d: the %d bytes read differ from the %d written", i, len(got), len(raw))
			}
		}
		if reads > 0 && i%100 > 1 {
			t.Fatalf("batch %d took %d reads", i, reads)
		}
	}
}
