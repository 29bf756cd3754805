package api

import (
	"testing"

	"github.com/brolga-io/brolga/internal/model/config"
)

// TestVerificationCanBeDisabled verifies that transaction verification can be disabled and re-enabled at run time.
func TestVerificationCanBeDisabled(t *testing.T) {
	static, err := config.Load(config.Standalone(), nil)
	if err != nil {
		t.Fatal(err)
	}
	for value, want := range map[string]bool{"": true, "false": false, "true": true} {
		e := config.Effective{Static: static, Cluster: map[string]string{}}
		if value != "" {
			e.Cluster["transaction.partition.verification.enable"] = value
		}
		a := &API{Options: Options{Config: func() config.Effective { return e }}}
		if got := a.verificationEnabled(); got != want {
			t.Errorf("%q: %v", value, got)
		}
	}
}
