package main

import (
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/cli/clitest"
)

// TestSecureCheckListsDefaultEndpoints includes the services that a server starts only if it has no configuration file.
func TestSecureCheckListsDefaultEndpoints(t *testing.T) {
	out := clitest.RunBrolga(t, "secure", "--check")
	for _, port := range []string{"9092", "8080", "8081", "8082", "8181", "9404"} {
		if !strings.Contains(out, "localhost:"+port) {
			t.Errorf("port %s is missing:\n%s", port, out)
		}
	}
}
