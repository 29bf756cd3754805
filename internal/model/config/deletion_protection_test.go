package config_test

import (
	"testing"

	"github.com/brolga-io/brolga/internal/model/config"
)

func TestDeletionProtectionIsRejectedInABrokersFile(t *testing.T) {
	t.Parallel()
	props := config.Standalone()
	props[config.DeletionProtectionKey] = "true"
	if _, err := config.Load(props, nil); err == nil || err.Error() != config.NoDefaultProtectionMessage {
		t.Errorf("got %v, want %q", err, config.NoDefaultProtectionMessage)
	}
}
