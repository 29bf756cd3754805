package metadata

import "testing"

func TestBrolgaLevels(t *testing.T) {
	for _, c := range []struct {
		version           int16
		ownFormats, newer bool
	}{
		{version: 0},
		{version: OwnFormatsLevel, ownFormats: true},
		{version: LatestBrolgaLevel + 1, ownFormats: true, newer: true},
	} {
		image := &Image{features: map[string]int16{BrolgaVersion: c.version}}
		if err := image.CheckBrolgaFeatures(); (err != nil) != c.newer {
			t.Errorf("%+v: CheckBrolgaFeatures() = %v, want an error: %t", c, err, c.newer)
		}
		if got := image.HasOwnFormats(); got != c.ownFormats {
			t.Errorf("%+v: HasOwnFormats() = %t, want %t", c, got, c.ownFormats)
		}
	}
}
