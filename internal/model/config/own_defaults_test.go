package config

import (
	"strings"
	"testing"
)

// Clients of DescribeConfigs get Kafka's default, so the description is their only source for brolga's.
func TestOwnDefaultsAreDescribed(t *testing.T) {
	for name, value := range ownDefaults {
		def, ok := Broker(name)
		if !ok || value == def.Default {
			t.Errorf("%s is unknown, or Kafka's default is also %s", name, value)
		}
		if want := "; " + value + " if not set"; value != AutomaticDefault && !strings.Contains(def.Doc, want) {
			t.Errorf("the description of %s is %q, want it to contain %q", name, def.Doc, want)
		}
	}

	for _, def := range BrokerDefs() {
		if def.HasDefault() && strings.Contains(strings.ToLower(def.Doc), "if not set") && OwnDefault(def.Name) == "" {
			t.Errorf("the description of %s is %q, but the key is not in ownDefaults", def.Name, def.Doc)
		}
	}
}

func TestApplied(t *testing.T) {
	s, err := Load(Standalone(), []string{"broker.heartbeat.interval.ms=70"})
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]int64{
		"broker.heartbeat.interval.ms": 70,        // set
		"broker.session.timeout.ms":    3000,      // brolga's default
		"socket.request.max.bytes":     100 << 20, // automatic, which the component resolves
		"request.timeout.ms":           30_000,    // Kafka's default
	} {
		if got := s.Applied(name); got != want {
			t.Errorf("Applied(%s) = %d, want %d", name, got, want)
		}
	}
}
