package commitlog

import (
	"errors"
	"slices"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
)

func TestWrongEpochCheckpointIsCorrectedAfterAReadError(t *testing.T) {
	t.Parallel()
	for nth, injected := 1, true; injected; nth++ {
		w := newCompactEnv(t)
		l := w.open()
		for _, epoch := range []int32{1, 1, 2, 2, 2} {
			w.append(l, epoch, keyed(w.nowMs, put("key", "value")))
		}
		w.must(l.Close(true))
		w.put(epochCheckpointName, []byte("0\n2\n1 0\n2 3\n"))

		remaining := 0
		w.env.FS = vfstest.NewErrorFS(w.mem, func(op vfstest.Op, _ string) error {
			if op != vfstest.OpRead {
				return nil
			}
			if remaining--; remaining == 0 {
				return errDisk
			}
			return nil
		})
		l = w.open(cleanAt(5))
		w.must(l.Load())

		remaining = nth
		epochs, err := l.Epochs()
		injected, remaining = remaining <= 0, 0
		if errors.Is(err, errDisk) {
			epochs, err = l.Epochs()
		}
		w.must(err)
		if want := []EpochEntry{{1, 0}, {2, 2}}; !slices.Equal(epochs, want) {
			t.Errorf("after read %d failed, the epochs are %v, want %v", nth, epochs, want)
		}
	}
}
