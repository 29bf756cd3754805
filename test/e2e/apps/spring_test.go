//go:build integration

package apps

import (
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestSpring runs a listener that processes orders in transactions containing the offset, an invoice and a parcel. It
// verifies that each exists exactly once, although some transactions are rolled back first and the application is
// killed.
func TestSpring(t *testing.T) {
	f := startThree(t)
	createTopics(t, f, 3, "orders", "invoices", "parcels")
	run := func() *harness.Process {
		return logOnFailure(t, harness.JavaProgram(t, "spring", "Relay", f.Bootstrap(), "relay", "orders", "invoices", "parcels"))
	}
	p := run()
	stop := feed(t, f, numbers("orders"))
	killEach(t, f, "invoices")
	p.Kill()
	p = run()
	awaitGrowth(t, f, "invoices", "after the program was killed")
	n := stop()
	waittest.Eventually(t, func() error { return checkOnceEach(t, f, "invoices", n) })
	p.Stdin.Close()
	if code := p.Wait(t, waittest.Timeout); code != 0 {
		t.Errorf("the program exited with %d:\n%s", code, p.Stderr)
	}
	for _, topic := range []string{"invoices", "parcels"} {
		if err := checkOnceEach(t, f, topic, n); err != nil {
			t.Error(err)
		}
	}
}
