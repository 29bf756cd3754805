package quorum

import (
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
)

// The entries of a failed sync stay readable, so the next process takes them over, and acknowledges later ones behind them.
func TestRestartAfterAFailedSyncKeepsTheLog(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		disk, failing := vfstest.NewMem(), new(atomic.Bool)
		o := aloneOptions(t, nil)
		o.FS = vfstest.NewErrorFS(disk, func(op vfstest.Op, name string) error {
			if failing.Load() && op == vfstest.OpSync && strings.HasSuffix(name, ".log") {
				return vfstest.ErrWriteback
			}
			return nil
		})

		var history voterHistory
		history.live(t, o, 2)
		failing.Store(true)
		history.live(t, o, 2)
		failing.Store(false)
		history.live(t, o, 2)
		if len(history.acked) != 4 {
			t.Fatalf("%d records were acknowledged, want 4", len(history.acked))
		}

		history.live(t, aloneOptions(t, disk.CrashClone(vfstest.CrashOptions{})), 1)
	})
}
