package lint_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestOnlyTestBrokersInjectFaults verifies that all other code can only be handed a fault injector, so that no property,
// environment variable or request can create one on a normal server.
func TestOnlyTestBrokersInjectFaults(t *testing.T) {
	creates := regexp.MustCompile(`[^*]fault\.Injector\b`)
	var found []string
	for _, path := range tracked(t) {
		if strings.HasSuffix(path, ".go") && !strings.HasSuffix(path, "_test.go") {
			if text := readTracked(t, path); strings.Contains(text, `/internal/broker/api/fault"`) && creates.MatchString(text) {
				found = append(found, path)
			}
		}
	}
	if want := []string{"embedded/cluster.go", "internal/launch/daemon/ephemeral.go"}; !slices.Equal(found, want) {
		t.Errorf("fault injectors are created in %v, want %v", found, want)
	}
}
