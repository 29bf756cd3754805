package group

import (
	"testing"

	"github.com/brolga-io/brolga/internal/wire"
)

// TestNobodyIsCoordinatedByAFencedBroker: another broker may have acknowledged commits that
// this one does not know (I12 in docs/testing.md).
func TestNobodyIsCoordinatedByAFencedBroker(t *testing.T) {
	alive := true
	inWorld(t, func(o *Options) { o.Alive = func() bool { return alive } }, func(w *world) {
		wantCode(t, "commit", w.commit("g", "t", 0, 1).code(), wire.None)
		alive = false
		wantCode(t, "commit while not alive", w.commit("g", "t", 0, 2).code(), wire.NotCoordinator)
		alive = true
	})
}
