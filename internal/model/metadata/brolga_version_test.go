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
		if err := image.CheckBrolgaFeatures(); (err != nil) != c.newer {
			t.Errorf("%+v: CheckBrolgaFeatures() = %v, want an error: %t", c, err, c.newer)
		}
		if got := image.HasOwnFormats(); got != c.ownFormats {
			t.Errorf("%+v: HasOwnFormats() = %t, want %t", c, got, c.ownFormats)
		}
		if got := image.IsFromDevelopmentBuild(); got != c.development {
			t.Errorf("%+v: IsFromDevelopmentBuild() = %t, want %t", c, got, c.development)
		}
	}
}
