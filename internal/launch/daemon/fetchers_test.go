package daemon

import (
	"testing"

	"github.com/brolga-io/brolga/internal/config"
)

func TestFetchersScaleWithTheCores(t *testing.T) {
	for cores, want := range map[int][2]string{
		1: {}, 2: {}, 4: {"2", "5242880"}, 8: {"4", "2621440"}, 32: {"16", "1048576"}, 512: {"16", "1048576"},
	} {
		unset, count, size := config.Properties{}, config.Properties{fetchersKey: "1"}, config.Properties{responseKey: "7"}
		for _, props := range []config.Properties{unset, count, size} {
			scaleFetchers(props, cores)
		}
		if got := [2]string{unset[fetchersKey], unset[responseKey]}; got != want {
			t.Errorf("%d cores: got %v, want %v", cores, got, want)
		}
		if len(count) != 1 || count[fetchersKey] != "1" || size[responseKey] != "7" || size[fetchersKey] != want[0] {
			t.Errorf("%d cores: configured values became %v and %v", cores, count, size)
		}
	}
}
