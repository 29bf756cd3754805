package daemon

import (
	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/model/config"
)

// ServerCommand returns `brolga server`. Its flags serve the help and reject mistakes. Run interprets them, because
// kafka-server-start and the container entry point call it directly.
func ServerCommand(env *process.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "server [server.properties]", Short: "Start a broker", SuggestFor: []string{"start", "run", "broker"},
		Long: `Starts a broker. Without a properties file, it runs standalone: it listens on localhost:9092, serves the web console
at http://localhost:8080, a schema registry at http://localhost:8081 and an HTTP proxy at http://localhost:8082, and stores its data
in ./brolga-data. Tables go to ./brolga-tables, with a catalog at http://localhost:8181.
The properties file has the same format as for kafka-server-start.

Run brolga config to list all properties, and brolga doctor to check the advertised addresses. Ctrl-C, SIGTERM or SIGHUP shuts the broker
down gracefully.`,
		Example: `brolga server
brolga server --override log.dirs=/tmp/data --override listeners=PLAINTEXT://:19092
brolga server --ephemeral --topic orders:3`,
	}

	flags := cmd.Flags()
	flags.SortFlags = false
	flags.StringArray("override", nil, "`property=value` that overrides the file; may be repeated")
	flags.Bool("ephemeral", false, "run a disposable broker for tests: use free ports and a temporary directory, print the addresses as "+
		"one line of JSON when ready, and delete the data when this process or its parent exits")
	flags.Bool("verbose", false, "with --ephemeral, log at level INFO instead of WARN (to standard error)")
	flags.StringArray("topic", nil, "with --ephemeral, create a `topic`, given as "+config.TopicSpecSyntax+"; may be repeated")
	flags.Int("nodes", 1, "with --ephemeral, run a cluster of `n` nodes")
	flags.Int("max-replication-factor", 0, "with --ephemeral, give `n` replicas to every topic that asks for more")
	flags.String("apply", "", "at startup, create the missing resources of a `file` for brolga apply")
	flags.Bool("control", false, "with --ephemeral, read commands that inject faults and stop nodes from standard input, and exit when it "+
		"is closed")
	return native.PassThrough(cmd, func(args []string) int { return Run(args, env.Stdout, env.Stderr) })
}
