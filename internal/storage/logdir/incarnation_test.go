package logdir

import (
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
)

// TestPreviousBrokerEpochAfterAKill verifies the previous broker epoch for each combination of shutdown type and
// subsequent events.
func TestPreviousBrokerEpochAfterAKill(t *testing.T) {
	for name, tc := range map[string]struct {
		fsync     bool
		machine   string // machine identifier of the second process
		meanwhile func(w *testEnv)
		noSync    bool
		lost      int64 // number of records lost
		want      int64
	}{
		"killed":                   {machine: "m", want: 7},
		"killed, not synced since": {machine: "m", noSync: true, want: UnknownBrokerEpoch},
		"another machine":          {machine: "n", want: UnknownBrokerEpoch},
		"unknown machine":          {machine: "", want: UnknownBrokerEpoch},
		"another machine, fsync":   {machine: "n", fsync: true, want: 7},
		"power failure, fsync":     {machine: "n", fsync: true, noSync: true, meanwhile: (*testEnv).loseUnsynced, want: 7},
		"one directory is older": {machine: "m", want: UnknownBrokerEpoch, meanwhile: func(w *testEnv) {
			w.put("b/"+incarnationName, `{"version":1,"brokerEpoch":6,"machine":"m"}`)
		}},
		"one directory has no record": {machine: "m", want: UnknownBrokerEpoch, meanwhile: func(w *testEnv) {
			w.mem.Remove("b/" + incarnationName)
		}},
		"one directory has an invalid record": {machine: "m", want: UnknownBrokerEpoch, meanwhile: func(w *testEnv) {
			w.put("b/"+incarnationName, `{"vers`)
		}},
		"one record has a newer version": {machine: "m", want: UnknownBrokerEpoch, meanwhile: func(w *testEnv) {
			w.put("b/"+incarnationName, `{"version":2,"brokerEpoch":7,"machine":"m"}`)
		}},
		"a write was interrupted": {machine: "m", want: 7, meanwhile: func(w *testEnv) {
			b := w.readFile("a/t-0/" + firstLog)
			w.put("a/t-0/"+firstLog, b+b[:30])
		}},
		"a record is damaged": {machine: "m", lost: 1, want: UnknownBrokerEpoch, meanwhile: func(w *testEnv) {
			b := w.readFile("a/t-0/" + firstLog)
			w.put("a/t-0/"+firstLog, b[:len(b)-1]+"?")
		}},
		"a record is damaged, fsync": {machine: "m", fsync: true, lost: 1, want: UnknownBrokerEpoch, meanwhile: func(w *testEnv) {
			b := w.readFile("a/t-0/" + firstLog)
			w.put("a/t-0/"+firstLog, b[:len(b)-1]+"?")
		}},
		"log end below high watermark": {machine: "m", fsync: true, want: UnknownBrokerEpoch, meanwhile: func(w *testEnv) {
			w.put("a/replication-offset-checkpoint", "0\n1\nt 0 4\n")
		}},
		"directory failed while stopped": {machine: "m", want: UnknownBrokerEpoch, meanwhile: func(w *testEnv) { w.failOnce("b") }},
	} {
		t.Run(name, func(t *testing.T) {
			w := newTestEnv(t, "a", "b")
			w.cfg.Machine = func(string) string { return "m" }
			d := w.open()
			if err := d.Registered(7, tc.fsync); err != nil {
				t.Fatal(err)
			}
			l := w.create(d, tp("t", 0), id(1))
			w.fill(l, 3)
			if tc.fsync {
				if err := l.Sync(); err != nil {
					t.Fatal(err)
				}
			}
			w.abandon(d)
			if tc.meanwhile != nil {
				tc.meanwhile(w)
			}
			w.cfg.Machine = func(string) string { return tc.machine }
			d = w.open()
			if !tc.noSync {
				if err := d.SyncAll(); err != nil {
					t.Fatal(err)
				}
			}
			if got := d.PreviousBrokerEpoch(); got != tc.want {
				t.Errorf("previous broker epoch is %d, want %d", got, tc.want)
			}
			w.end(d, tp("t", 0), 3-tc.lost)
			w.close(d, true)
			if d = w.open(); d.PreviousBrokerEpoch() == 7 {
				t.Error("clean shutdown without a registration reported the earlier epoch")
			}
			w.abandon(d)
		})
	}
}

const firstLog = "00000000000000000000.log"

// failOnce starts a process whose directory fails and which is then killed.
func (w *testEnv) failOnce(dir string) {
	d := w.open()
	for _, dd := range d.dirs {
		if dd.path == dir {
			d.fail(dd, errDisk)
		}
	}
	w.abandon(d)
}

// TestRegisteredFails verifies that a directory goes offline if the broker epoch cannot be written to it.
func TestRegisteredFails(t *testing.T) {
	w := newTestEnv(t, "a", "b")
	w.close(w.open(), true)
	w.fs = vfstest.NewErrorFS(w.mem, func(op vfstest.Op, name string) error {
		if op == vfstest.OpSync && parentOf(name) == "b" {
			return errDisk
		}
		return nil
	})
	d := w.open()
	if d.Registered(7, false) == nil {
		t.Error("the registration was recorded although a sync failed")
	}
	if len(w.fails) != 1 || w.fails[0].Dir != "b" {
		t.Errorf("got the failures %+v, want only that of directory b", w.fails)
	}
	_ = d.Close(false) // one directory has failed
}

func TestRecentCrashes(t *testing.T) {
	t.Parallel()
	w := newTestEnv(t, "a", "b")
	start := func(when string, want int) *Dirs {
		t.Helper()
		d := w.open()
		w.registering(d, id(1))
		w.registered(d, 7)
		if got := d.RecentCrashes(); got != want {
			t.Errorf("%s: got %d crashes, want %d", when, got, want)
		}
		return d
	}

	w.abandon(start("at first", 0))
	w.abandon(start("after a kill", 1))
	w.close(start("after another kill", 2), true)
	w.abandon(start("after a clean shutdown", 2))
	w.nowMs.Add(CrashWindow.Milliseconds() + 1)
	w.close(start("after a much later kill", 1), true)
}
