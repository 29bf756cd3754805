package daemon

import (
	"testing"

	"github.com/brolga-io/brolga/internal/config"
)

func TestFetchersScaleWithTheCores(t *testing.T) {
	const key = "num.replica.fetchers"
	for cores, want := range map[int]string{8: "", 32: "8", 512: "16"} {
		unset, set := config.Properties{}, config.Properties{key: "1"}
		scaleFetchers(unset, cores)
		scaleFetchers(set, cores)
		if unset[key] != want || set[key] != "1" {
			t.Errorf("%d cores: got %v and %v", cores, unset, set)
		}
	}
}
