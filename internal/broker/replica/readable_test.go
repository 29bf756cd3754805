package replica

import (
	"errors"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
)

// TestReadableOfABrokenLog verifies that Readable returns an epoch along with an error only if the leader has lost
// contact with the controller.
func TestReadableOfABrokenLog(t *testing.T) {
	w := newTestEnv(t)
	broken := false
	w.logs.env.FS = vfstest.NewErrorFS(w.logs.env.FS, func(op vfstest.Op, _ string) error {
		if broken && op != vfstest.OpClose {
			return errors.New("input/output error")
		}
		return nil
	})
	w.append(w.topic("t", 1), "a")
	w.restart()
	p := w.partition("t")
	if err := p.Log().Load(); err != nil {
		t.Fatal(err)
	}
	broken = true
	if epoch, _, _, err := p.Readable(true); err == nil || epoch != -1 {
		t.Errorf("epoch %d, error %v", epoch, err)
	}
}
