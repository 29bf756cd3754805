package simulator

import "testing"

// checkMirrors fails the test if the runs have exercised too little of mirroring to be meaningful.
func (s *summary) checkMirrors(t *testing.T) {
	if s.runs < 200 {
		return
	}
	for _, event := range []string{
		"promotion", "reversal", "failover of " + bankMirror, "restart offset", "repeated stop", "fault during a stop", "unclean election",
		"failure of " + recreatedTopic, "failure of " + keyedTopic, "restored while MIRRORING", "restored while STOPPED",
	} {
		if s.effective[event] == 0 {
			t.Errorf("no run had this event: %s", event)
		}
	}
}

// TestMirrorRegressions is like TestPinned, for mirrored runs.
func TestMirrorRegressions(t *testing.T) {
	r := pinned(2026122900391).mirrored().only(0, 1, 2, 3, 4, 5, 6, 10) // followers meet a gap at a stalled high watermark
	for _, f := range r.Do(t, nil).Found {
		t.Errorf("%v: %s", r, f)
	}
}

// TestMirrorPinned is like TestBackupPinned, for the mutants named mirror-sim-*.
func TestMirrorPinned(t *testing.T) {
	seeds := bySize(0, 0, 15)
	if seeds == 0 {
		t.Skip("set BROLGA_TEST_FULL=1")
	}
	for seed := uint64(1); seed <= seeds; seed++ {
		r := pinned(seed).mirrored()
		if found := r.Do(t, nil).Found; len(found) > 0 {
			t.Fatalf("%v:\n%s", r, list(found))
		}
	}
}
