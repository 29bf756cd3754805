package config

import (
	"os"
	"slices"
	"strings"
	"testing"
)

// TestEveryKeyIsClassified fails for a new key until someone has decided whether clients can see it.
func TestEveryKeyIsClassified(t *testing.T) {
	text, err := os.ReadFile("testdata/visible_keys.txt")
	if err != nil {
		t.Fatal(err)
	}
	recorded := strings.Split(strings.TrimSpace(string(text)), "\n")
	for _, def := range BrokerDefs() {
		line := def.Name + " invisible"
		if VisibleToClients(def.Name) {
			line = def.Name + " visible"
		}
		if !slices.Contains(recorded, line) {
			t.Errorf("add %q to testdata/visible_keys.txt if that is right, or else correct visibility.go", line)
		}
	}
	if len(recorded) != len(BrokerDefs()) {
		t.Errorf("testdata/visible_keys.txt has %d lines for %d keys", len(recorded), len(BrokerDefs()))
	}
	for _, name := range slices.Concat(invisibleKeys, visibleKeys) {
		if !slices.ContainsFunc(BrokerDefs(), func(def Def) bool { return matchesAny([]string{name}, def.Name) }) {
			t.Errorf("%s matches no key", name)
		}
	}
	if !VisibleToClients("future.key") || !VisibleToClients("listener.name.a.ssl.client.auth") {
		t.Error("an unclassified key and a visible key of a listener must be visible")
	}
}
