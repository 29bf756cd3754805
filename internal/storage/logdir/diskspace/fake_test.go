package diskspace

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs"
)

func TestSpaceIsFakedOnlyForTheNamedVolumeAndWithAWarning(t *testing.T) {
	dir := t.TempDir()
	fake, err := Fake(dir)
	if err != nil {
		t.Fatal(err)
	}
	for value, want := range map[string]struct{ faked, warned bool }{
		"": {}, "1": {}, ".": {}, dir + "/missing": {},
		"/proc": {warned: true},
		dir:     {faked: true, warned: true},
	} {
		warned := false
		u, err := FromEnv(func(string) string { return value }, func(string) { warned = true })(dir)
		if err != nil {
			t.Errorf("%q: %v", value, err)
		}
		if faked := u == fake; faked != want.faked {
			t.Errorf("%q: the usage %+v is faked: %t, want %t", value, u, faked, want.faked)
		}
		if warned != want.warned {
			t.Errorf("%q: warned is %t, want %t", value, warned, want.warned)
		}
	}
}

func TestFakeVolumeGetsASmallBallast(t *testing.T) {
	dir := t.TempDir()
	g := New(Options{FS: vfs.OS, Space: Fake, Dirs: []string{dir}, Log: slog.New(slog.DiscardHandler)})
	g.Start([]string{dir})
	g.Close()
	if data, err := os.ReadFile(filepath.Join(dir, ballastName)); len(data) != fakeBallast {
		t.Errorf("got %d bytes, %v; want %d", len(data), err, fakeBallast)
	}
}
