package native

import (
	"errors"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/cli/nodeinfo"
)

func TestStartingAServerIsSuggestedOnlyIfNoneIsRunning(t *testing.T) {
	c := &Call{Defaulted: true}
	for failure, want := range map[string]bool{nodeinfo.NotListening: true, "rejected the credentials": false} {
		text := c.withOrigin(errors.New(failure)).Error()
		if !strings.Contains(text, "default address") || strings.Contains(text, "brolga server") != want {
			t.Errorf("got %q", text)
		}
	}
}
