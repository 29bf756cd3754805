package logdir

import (
	"errors"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
)

// TestDirectoryAssignment verifies how the metadata determines the placement of a partition that is not in any online directory.
func TestDirectoryAssignment(t *testing.T) {
	unknown := UUID{0xdd}
	for name, c := range map[string]struct {
		home     func(d *Dirs) DirAssignment
		offline  bool // directory one is unusable at startup
		cordoned []string
		want     string // "" for ErrOffline
	}{
		"no assignment":                      {func(*Dirs) DirAssignment { return DirAssignment{} }, false, nil, "one"},
		"new replica, one directory offline": {func(*Dirs) DirAssignment { return DirAssignment{Dir: UUID{15: 1}} }, true, nil, "two"},
		"existing replica, one directory offline": {
			func(*Dirs) DirAssignment { return DirAssignment{Dir: UUID{15: 1}, MayHaveData: true} }, true, nil, "",
		},
		"existing replica from before KIP-858": {func(*Dirs) DirAssignment { return DirAssignment{MayHaveData: true} }, true, nil, ""},
		"existing replica, all directories " +
			"online": {func(*Dirs) DirAssignment { return DirAssignment{Dir: UUID{15: 1}, MayHaveData: true} }, false, nil, "one"},
		"assigned directory": {
			func(d *Dirs) DirAssignment { return DirAssignment{Dir: d.dirs[2].id} }, false, nil, "three",
		},
		"assigned directory, one offline": {
			func(d *Dirs) DirAssignment { return DirAssignment{Dir: d.dirs[2].id, MayHaveData: true} }, true, nil, "three",
		},
		"unknown directory assigned, one offline": {func(*Dirs) DirAssignment { return DirAssignment{Dir: unknown} }, true, nil, ""},
		"unknown directory assigned, all online":  {func(*Dirs) DirAssignment { return DirAssignment{Dir: unknown} }, false, nil, "one"},
		"lost":                                    {func(*Dirs) DirAssignment { return DirAssignment{Dir: lostDir} }, false, nil, "one"},
		"lost directory, one offline":             {func(*Dirs) DirAssignment { return DirAssignment{Dir: lostDir} }, true, nil, ""},
		"some are cordoned": {
			func(*Dirs) DirAssignment { return DirAssignment{} }, false, []string{"one", "two"}, "three",
		},
		"all are cordoned": {func(*Dirs) DirAssignment { return DirAssignment{} }, false, []string{"*"}, "one"},
		"assigned directory is " +
			"cordoned": {func(d *Dirs) DirAssignment { return DirAssignment{Dir: d.dirs[1].id} }, false, []string{"*"}, "two"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newTestEnv(t, "one", "two", "three")
			w.close(w.open(), true)
			w.failUnder("one", vfstest.OpReadDir, &c.offline)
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
	if !d.SetCordoned([]string{"two"}) {
		t.Error("cordoning a directory reported no change")
	}
	if d.SetCordoned([]string{"two"}) {
		t.Error("cordoning it again reported a change")
	}
	if dirs := d.Dirs(); dirs[0].Cordoned || !dirs[1].Cordoned {
		t.Errorf("got the directories %+v, want only the second to be cordoned", dirs)
	}
	if err := d.MoveTo(tp("a", 0), "two"); !errors.Is(err, ErrCordoned) {
		t.Error(err)
	}
	w.close(d, true)
}
