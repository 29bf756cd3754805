package cli

import (
	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/cli/backup"
	"github.com/brolga-io/brolga/internal/cli/balance"
	"github.com/brolga-io/brolga/internal/cli/cluster"
	"github.com/brolga-io/brolga/internal/cli/declare"
	"github.com/brolga-io/brolga/internal/cli/doctor"
	"github.com/brolga-io/brolga/internal/cli/mirror"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/ops"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/cli/roles"
	"github.com/brolga-io/brolga/internal/cli/schemas"
	"github.com/brolga-io/brolga/internal/cli/tasks"
)

// families returns brolga's own commands by their section of the help.
func families(env *process.Env) map[string][]*cobra.Command {
	return map[string][]*cobra.Command{
		everyday: {
			tasks.TopicCommand(env), tasks.ProduceCommand(env), tasks.ConsumeCommand(env), tasks.GroupCommand(env),
			tasks.RedriveCommand(env), schemas.Command(env),
		},
		access: {
			tasks.UserCommand(env), tasks.ACLCommand(env), roles.Command(env), ops.SecureCommand(env),
		},
		declarative: {
			declare.ApplyCommand(env), declare.DiffCommand(env), declare.ExportCommand(env),
		},
		Operations: {
			withKafkaTool(env, balance.Command(env), cluster.Subcommands()),
			withKafkaTool(env, backup.StorageCommand(env), cluster.StorageSubcommands()),
			backup.Command(env), backup.RestoreCommand(env), mirror.Command(env),
			doctor.Command(env), ops.HealthCommand(env), ops.ConfigCommand(env),
		},
		setup: {
			completionCommand(env), versionCommand(env),
			native.ProfileCommand(env),
		},
	}
}

// The sections of the help.
const (
	everyday    = "Everyday tasks"
	access      = "Security"
	declarative = "Configuration as code"
	Servers     = "Servers"
	Operations  = "Operations"
	kafkaTools  = "Kafka's tools (run as brolga kafka-topics, as brolga topics, or through a link of that name)"
	setup       = "Setup"
)
