package logdir

import (
	"errors"
	"testing"

	"github.com/brolga-io/brolga/internal/vfs"
)

// TestPlace verifies how the metadata determines the placement of a partition that is not in any online directory.
func TestPlace(t *testing.T) {
	unknown := UUID{0xdd}
	for name, c := range map[string]struct {
		home     func(d *Dirs) Home
		offline  bool // directory one is unusable at startup
		cordoned []string
		want     string // "" for ErrOffline
	}{
		"no assignment":                           {func(*Dirs) Home { return Home{} }, false, nil, "one"},
		"new replica, one directory offline":      {func(*Dirs) Home { return Home{Dir: UUID{15: 1}} }, true, nil, "two"},
		"existing replica, one directory offline": {func(*Dirs) Home { return Home{Dir: UUID{15: 1}, Old: true} }, true, nil, ""},
		"existing replica from before KIP-858":    {func(*Dirs) Home { return Home{Old: true} }, true, nil, ""},
		"existing replica, all directories " +
			"online": {func(*Dirs) Home { return Home{Dir: UUID{15: 1}, Old: true} }, false, nil, "one"},
		"assigned directory":                      {func(d *Dirs) Home { return Home{Dir: d.dirs[2].id} }, false, nil, "three"},
		"assigned directory, one offline":         {func(d *Dirs) Home { return Home{Dir: d.dirs[2].id, Old: true} }, true, nil, "three"},
		"unknown directory assigned, one offline": {func(*Dirs) Home { return Home{Dir: unknown} }, true, nil, ""},
		"unknown directory assigned, all online":  {func(*Dirs) Home { return Home{Dir: unknown} }, false, nil, "one"},
		"lost":                                    {func(*Dirs) Home { return Home{Dir: lostDir} }, false, nil, "one"},
		"lost directory, one offline":             {func(*Dirs) Home { return Home{Dir: lostDir} }, true, nil, ""},
		"some are cordoned":                       {func(*Dirs) Home { return Home{} }, false, []string{"one", "two"}, "three"},
		"all are cordoned":                        {func(*Dirs) Home { return Home{} }, false, []string{"*"}, "one"},
		"assigned directory is " +
			"cordoned": {func(d *Dirs) Home { return Home{Dir: d.dirs[1].id} }, false, []string{"*"}, "two"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newTestEnv(t, "one", "two", "three")
			w.close(w.open(), true)
			w.failUnder("one", vfs.OpReadDir, &c.offline)
			d := w.open()
			d.SetCordoned(c.cordoned)
			_, err := d.Create(tp("a", 0), id(1), c.home(d), nil)
			info, here := d.Describe(tp("a", 0))
			switch {
			case c.want == "" && (!errors.Is(err, ErrOffline) || here):
				t.Errorf("%v, in %q", err, info.Dir)
			case c.want != "" && (err != nil || info.Dir != c.want):
				t.Errorf("%v, in %q", err, info.Dir)
			}
			d.Close(true)
		})
	}
}

// TestCordonedDirectoryTakesNoMoves verifies that a cordoned directory rejects moves and is reported as cordoned.
func TestCordonedDirectoryTakesNoMoves(t *testing.T) {
	w := newTestEnv(t, "one", "two")
	d := w.open()
	w.create(d, tp("a", 0), id(1))
	if !d.SetCordoned([]string{"two"}) || d.SetCordoned([]string{"two"}) || d.Dirs()[0].Cordoned || !d.Dirs()[1].Cordoned {
		t.Errorf("%+v", d.Dirs())
	}
	if err := d.MoveTo(tp("a", 0), "two"); !errors.Is(err, ErrCordoned) {
		t.Error(err)
	}
	w.close(d, true)
}
