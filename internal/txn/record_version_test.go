package txn

import (
	"testing"

	"github.com/brolga-io/brolga/internal/metadata"
	"github.com/brolga-io/brolga/internal/wire"
)

func TestRecordVersionFollowsMetadataVersion(t *testing.T) {
	for level, want := range map[int16]int16{8: 0, 9: 1} {
		withEnv(t, func(w *testEnv) {
			image, _, err := w.image.Apply([]wire.Record{&wire.FeatureLevelRecord{Name: metadata.MetadataVersion, FeatureLevel: level}}, 2, 1)
			w.want("error", err, nil)
			w.mu.Lock()
			w.image = image
			w.mu.Unlock()
			w.init("id")
			w.want("version", wire.NewReader(w.log.Batches()[0][0].Value).Int16(), want)
		})
	}
}
