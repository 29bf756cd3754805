//go:build integration

package commands

import (
	"testing"

	"github.com/brolga-io/brolga/embedded"
)

func TestFaultsAreReported(t *testing.T) {
	t.Parallel()
	kafka := embedded.New(t, embedded.WithSchemaRegistry())
	s := newShell(t, kafka.BootstrapServers())
	check := func(code int, script, pattern string, faults ...embedded.Fault) {
		t.Helper()
		defer kafka.ClearFaults()
		for _, fault := range faults {
			if _, err := kafka.Inject(fault); err != nil {
				t.Fatal(err)
			}
		}
		if err := s.try(code, script, pattern); err != nil {
			t.Error(err)
		}
	}
	s.run("brolga topic create t; brolga export --only schemas") // the registry has no configured port
	lost := embedded.Fault{API: "Produce", DropResponse: true}
	check(1, "echo 1 | brolga produce t", "may have been written", lost, embedded.Fault{API: "Produce", Error: "UNKNOWN_PRODUCER_ID"})
	lost.Count = embedded.Unlimited
	check(1, "echo 2 | brolga produce t --request-timeout 2s", "may have been written", lost)
	s.prints("brolga consume t -g g", "1 2")
	check(0, "brolga consume t -g g --follow -n 1", "reading restarts at offset 0", embedded.Fault{API: "Fetch", Error: "OFFSET_OUT_OF_RANGE"})
}
