package metadata

import "testing"

func TestBrolgaLevels(t *testing.T) {
	for _, c := range []struct {
		version, storage               int16
		ownFormats, development, newer bool
	}{
		{version: 0},
		{version: 0, storage: 1, development: true},
		{version: 1, development: true},
		{version: 5, storage: 2, development: true},
		{version: OwnFormatsLevel, ownFormats: true},
		{version: LatestBrolgaLevel + 1, ownFormats: true, newer: true},
	} {
		image := &Image{features: map[string]int16{BrolgaVersion: c.version, developmentStorageVersion: c.storage}}
		err := image.CheckBrolgaFeatures()
		if image.HasOwnFormats() != c.ownFormats || image.IsFromDevelopmentBuild() != c.development || (err != nil) != c.newer {
			t.Errorf("%+v: got %v, %v and %v", c, image.HasOwnFormats(), image.IsFromDevelopmentBuild(), err)
		}
	}
}
