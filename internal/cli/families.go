package cli

import (
	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/cli/declare"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// families returns brolga's own commands by their section of the help.
func families(env *process.Env) map[string][]*cobra.Command {
	return map[string][]*cobra.Command{
		everyday: {
			// Topics, groups and records.
		},
		access: {
			// Users and their permissions.
		},
		declarative: {
			declare.ApplyCommand(env), declare.DiffCommand(env), declare.ExportCommand(env),
		},
		setup: {
			native.ProfileCommand(env),
		},
	}
}

// The sections of the help.
const (
	everyday    = "Everyday tasks"
	access      = "Security"
	declarative = "Configuration as code"
	setup       = "Setup"
)
