package telemetry

import (
	"runtime"
	"slices"
	"testing"
	"weak"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// A Session is part of the state of a connection, which holds a client ID and software names of up to 32 KiB each.
func TestInstancesDoNotRetainClosedConnections(t *testing.T) {
	f := newFixture(t)
	c := f.connect("alice")
	f.GetSubscriptions(&c.session, &c.client, &wire.GetTelemetrySubscriptionsRequest{}) // abandons the first instance
	f.Disconnected(&c.session)
	connection := weak.Make(c)
	runtime.GC()
	if connection.Value() != nil {
		t.Error("the state of the closed connection is still reachable")
	}
	f.checkAccounting()
}

func TestAdvertisedOnlyIfEnabledOrSubscribed(t *testing.T) {
	for enabled, settings := range map[bool][]string{false: nil, true: {"telemetry.enable=true"}} {
		f := newFixture(t, settings...)
		if !f.Advertised() {
			t.Errorf("%v: not advertised with a subscription", settings)
		}
		f.configure("all", "metrics", "", "interval.ms", "")
		if f.Advertised() != enabled {
			t.Errorf("%v: Advertised is %v without a subscription", settings, !enabled)
		}
	}
}

func TestNoCodecIsOffered(t *testing.T) {
	if codecs := newFixture(t).connect("a").sub.AcceptedCompressionTypes; len(codecs) > 0 {
		t.Errorf("the codecs %v are offered", codecs)
	}
}

func TestLibrdkafka250IsAskedForAllMetrics(t *testing.T) {
	f := newFixture(t)
	f.configure("all", "metrics", "org.apache.kafka.producer.")
	for version, want := range map[string]bool{"2.5.0": true, "2.5.0-rdkafka-2.5.0": true, "2.8.0": false} {
		sub := f.GetSubscriptions(&Session{}, &Client{SoftwareVersion: version}, &wire.GetTelemetrySubscriptionsRequest{})
		if slices.Equal(sub.RequestedMetrics, []string{allMetrics}) != want {
			t.Errorf("%s is asked for %v", version, sub.RequestedMetrics)
		}
	}
}
