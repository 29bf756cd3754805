package logdir

import "testing"

// TestRegistering verifies which incarnation ID a process uses if the previous one crashed before saving its epoch.
func TestRegistering(t *testing.T) {
	for name, tc := range map[string]struct {
		clean     bool // the last process that saved its epoch shut down cleanly
		machine   string
		meanwhile func(w *testEnv)
		same      bool
		claims    int64
	}{
		"killed":                            {machine: "m", same: true, claims: 7},
		"killed after a clean shutdown":     {machine: "m", clean: true, same: true, claims: 7},
		"power loss after a clean shutdown": {machine: "n", clean: true, same: true, claims: 7},
		"power lost":                        {machine: "n", claims: UnknownBrokerEpoch},
		"one directory has no record": {machine: "m", claims: UnknownBrokerEpoch, meanwhile: func(w *testEnv) {
			w.mem.Remove("b/" + incarnationName)
		}},
		"directories disagree": {machine: "m", claims: 7, meanwhile: func(w *testEnv) {
			w.put("b/"+incarnationName, `{"version":1,"brokerEpoch":7,"machine":"m","registering":"`+FormatID(UUID{5})+`"}`)
		}},
		"one directory not yet updated": {machine: "m", claims: 7, meanwhile: func(w *testEnv) {
			w.put("b/"+incarnationName, `{"version":1,"brokerEpoch":7,"machine":"m"}`)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newTestEnv(t, "a", "b")
			w.cfg.Machine = func(string) string { return "m" }
			d := w.open()
			w.registered(d, 7)
			if tc.clean {
				w.close(d, true)
			} else {
				w.abandon(d)
			}
			d = w.reopenSynced()
			first := w.registering(d, UUID{1})
			if first != (UUID{1}) {
				t.Errorf("first process registers as %v", first)
			}
			w.abandon(d)
			if tc.meanwhile != nil {
				tc.meanwhile(w)
			}
			w.cfg.Machine = func(string) string { return tc.machine }
			d = w.reopenSynced()
			if got := d.PreviousBrokerEpoch(); got != tc.claims {
				t.Errorf("previous broker epoch is %d, want %d", got, tc.claims)
			}
			if second := w.registering(d, UUID{2}); (second == first) != tc.same {
				t.Errorf("second process registers as %v", second)
			}
			w.registered(d, 8)
			w.abandon(d)
			w.cfg.Machine = func(string) string { return tc.machine }
			d = w.reopenSynced()
			if third := w.registering(d, UUID{3}); third != (UUID{3}) {
				t.Errorf("third process, whose predecessor knew its epoch, registers as %v", third)
			}
			w.close(d, false)
		})
	}
}

// TestPreviousEpochIsDiscardedPermanently verifies that if a process may have lost records, its successor does not report a previous
// epoch, even though it finds repaired logs.
func TestPreviousEpochIsDiscardedPermanently(t *testing.T) {
	w := newTestEnv(t, "a")
	w.cfg.Machine = func(string) string { return "m" }
	d := w.open()
	w.registered(d, 7)
	l := w.create(d, tp("t", 0), id(1))
	w.fill(l, 3)
	w.abandon(d)
	b := w.readFile("a/t-0/" + firstLog)
	w.put("a/t-0/"+firstLog, b[:len(b)-1]+"?")
	for _, process := range []string{"that finds the damage", "after it"} {
		d = w.reopenSynced()
		if got := d.PreviousBrokerEpoch(); got != UnknownBrokerEpoch {
			t.Errorf("the process %s reports previous broker epoch %d", process, got)
		}
		w.registering(d, UUID{1})
		w.abandon(d)
	}
}

func (w *testEnv) registered(d *Dirs, epoch int64) {
	w.t.Helper()
	if err := d.Registered(epoch, false); err != nil {
		w.t.Fatal(err)
	}
}

func (w *testEnv) registering(d *Dirs, id UUID) UUID {
	w.t.Helper()
	got, err := d.Registering(id)
	if err != nil {
		w.t.Fatal(err)
	}
	return got
}

// reopenSynced opens and syncs the directories, as a node does before it registers.
func (w *testEnv) reopenSynced() *Dirs {
	w.t.Helper()
	d := w.open()
	if err := d.SyncAll(); err != nil {
		w.t.Fatal(err)
	}
	return d
}
