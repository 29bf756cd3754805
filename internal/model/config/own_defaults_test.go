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
