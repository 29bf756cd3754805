package group

import (
	"testing"

	"github.com/brolga-io/brolga/internal/wire"
)

// A broker that may be fenced must not serve group requests, because another broker may have acknowledged newer
// commits.
func TestFencedBrokerRejectsGroupRequests(t *testing.T) {
	alive := true
	withEnv(t, func(o *Options) { o.Alive = func() bool { return alive } }, func(w *testEnv) {
		wantCode(t, "commit", w.commit("g", "t", 0, 1).code(), wire.None)
		alive = false
		wantCode(t, "commit while not alive", w.commit("g", "t", 0, 2).code(), wire.NotCoordinator)
		alive = true
	})
}
