package daemon

import (
	"runtime"
	"testing"
)

func TestFetchersScaleWithTheCores(t *testing.T) {
	const key = "num.replica.fetchers"
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(4))
	cfg := must(Load(nil))(t)
	mustEqual(t, cfg.Int(key), 2)
	mustEqual(t, cfg.IsSet(key), false)
}
