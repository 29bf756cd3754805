package group

import (
	"testing"

	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestOffsetCommitVersionFollowsMetadataVersion(t *testing.T) {
	for level, want := range map[int16]int16{8: 3, 9: 4} {
		withEnv(t, func(o *Options) { o.MetadataVersion = func() int16 { return level } }, func(w *testEnv) {
			wantCode(t, "commit", w.stableGroup("g", 1)[0].commit("t", 0, 7), wire.None)
			batches := w.log.Batches()
			if got := wire.NewReader(batches[len(batches)-1][0].Value).Int16(); got != want {
				t.Errorf("metadata.version %d: got version %d, want %d", level, got, want)
			}
		})
	}
}
