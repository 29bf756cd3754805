package metadata

import "testing"

func TestOnlyUnknownLevelsAreRejected(t *testing.T) {
	for version := range LatestBrolgaLevel + 2 {
		for storage := range int16(4) {
			image := &Image{features: map[string]int16{BrolgaVersion: version, RetiredStorageVersion: storage}}
			known := version <= LatestBrolgaLevel && storage <= 2
			if err := image.CheckBrolgaFeatures(); (err == nil) != known {
				t.Errorf("levels %d and %d: %v", version, storage, err)
			}
			if got := image.HasOwnFormats(); got != (version+storage > 0) {
				t.Errorf("levels %d and %d: HasOwnFormats is %v", version, storage, got)
			}
		}
	}
}
