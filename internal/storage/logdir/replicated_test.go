package logdir

import (
	"errors"
	"testing"

	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// TestDamageAfterCleanShutdown verifies that a broker reports no previous epoch if a log was damaged after a clean
// shutdown. A standalone broker defers the check.
func TestDamageAfterCleanShutdown(t *testing.T) {
	for _, replicated := range []bool{true, false} {
		w := newTestEnv(t)
		w.cfg.Replicated = replicated
		d := w.open()
		if err := d.Registered(7, false); err != nil {
			t.Fatal(err)
		}
		w.fill(w.create(d, tp("t", 0), id(1)), 3)
		w.fill(w.create(d, tp("t", 1), id(1)), 3)
		w.create(d, tp("t", 2), id(1)) // an empty partition
		w.close(d, true)
		if d = w.open(); d.PreviousBrokerEpoch() != 7 {
			t.Error("clean shutdown was not recognized")
		}
		d.SetBrokerEpoch(7)
		w.close(d, true)

		b := w.readFile("data/t-0/" + firstLog)
		w.put("data/t-0/"+firstLog, b[:len(b)-1])
		d = w.open()
		if claims := d.PreviousBrokerEpoch() == 7; claims == replicated {
			t.Errorf("replicated=%v: previous broker epoch reported = %v", replicated, claims)
		}
		l, err := d.Get(tp("t", 0))
		if err == nil {
			err = l.Load()
		}
		if !errors.Is(err, commitlog.ErrCorrupt) {
			t.Errorf("replicated=%v: the damaged log: %v", replicated, err)
		}
		w.end(d, tp("t", 1), 3)
		w.abandon(d)
	}
}
