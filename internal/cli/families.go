package cli

import (
	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/cli/brolga/acl"
	"github.com/brolga-io/brolga/internal/cli/brolga/apply"
	"github.com/brolga-io/brolga/internal/cli/brolga/backup"
	"github.com/brolga-io/brolga/internal/cli/brolga/cluster"
	"github.com/brolga-io/brolga/internal/cli/brolga/config"
	"github.com/brolga-io/brolga/internal/cli/brolga/doctor"
	"github.com/brolga-io/brolga/internal/cli/brolga/group"
	"github.com/brolga-io/brolga/internal/cli/brolga/health"
	"github.com/brolga-io/brolga/internal/cli/brolga/mirror"
	"github.com/brolga-io/brolga/internal/cli/brolga/records"
	"github.com/brolga-io/brolga/internal/cli/brolga/role"
	"github.com/brolga-io/brolga/internal/cli/brolga/schema"
	"github.com/brolga-io/brolga/internal/cli/brolga/secure"
	"github.com/brolga-io/brolga/internal/cli/brolga/table"
	"github.com/brolga-io/brolga/internal/cli/brolga/topic"
	"github.com/brolga-io/brolga/internal/cli/brolga/user"
	kafkacluster "github.com/brolga-io/brolga/internal/cli/kafka/cluster"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// families returns brolga's own commands by their section of the help.
func families(env *process.Env) map[string][]*cobra.Command {
	return map[string][]*cobra.Command{
		everyday: {
			topic.Command(env), records.ProduceCommand(env), records.ConsumeCommand(env), group.Command(env),
			records.WorkCommand(env), group.JobCommand(env), records.RedriveCommand(env), schema.Command(env), table.Command(env),
		},
		access: {
			user.Command(env), acl.Command(env), role.Command(env), secure.Command(env),
		},
		declarative: {
			apply.ApplyCommand(env), apply.DiffCommand(env), apply.ExportCommand(env),
		},
		Operations: {
			withKafkaTool(env, cluster.Command(env), kafkacluster.Subcommands()),
			withKafkaTool(env, backup.StorageCommand(env), kafkacluster.StorageSubcommands()),
			backup.Command(env), backup.RestoreCommand(env), mirror.Command(env),
			doctor.Command(env), cluster.ClientErrorsCommand(env), health.Command(env), config.Command(env),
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
