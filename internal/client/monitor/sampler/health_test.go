package sampler

import (
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/monitor/healthcheck"
)

// The first probe can finish between reading its result and reading its time.
func TestProbeTimeWithoutResultIsNotASample(t *testing.T) {
	s := &Sampler{Now: time.Now, Meta: &Poller[clusterinfo.Metadata]{}}
	s.Probes = &Poller[healthcheck.Probe]{pollLoop: pollLoop{at: time.Now()}}
	if s.hasRecentSamples() {
		t.Error("a missing probe counts as a recent sample")
	}
}
