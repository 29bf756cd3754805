package vsbaseline

import (
	"strings"
	"testing"

	"github.com/brolga-io/brolga/bench/options"
)

func TestUnknownNameIsRejected(t *testing.T) {
	if err := options.CheckNames([]string{"produce", "failover-kill"}, baselineNames()); err != nil {
		t.Error(err)
	}
	if err := options.CheckNames([]string{"produce", "prod"}, baselineNames()); err == nil || !strings.Contains(err.Error(), "produce-100b") {
		t.Errorf("got %v, want an error that lists the names", err)
	}
}
