package cluster

import "github.com/brolga-io/brolga/internal/cli/argparse"

// quorumArgs are the subcommands and options of kafka-metadata-quorum.
type quorumArgs struct {
	*argparse.Parser
	describe, add, remove *argparse.Parser

	server, controller, config         *argparse.Argument
	status, replication, human, dryRun *argparse.Argument
	controllerID, directoryID          *argparse.Argument
	unregister                         *argparse.Argument
}

func newQuorumArgs() *quorumArgs {
	p := &quorumArgs{
		server: &argparse.Argument{Names: []string{"--bootstrap-server"},
			Help: "A comma-separated list of host:port pairs to use for establishing the connection to the Kafka cluster."},
		controller: &argparse.Argument{Names: []string{"--bootstrap-controller"},
			Help: "A comma-separated list of host:port pairs to use for establishing the connection to the Kafka controllers."},
		config: &argparse.Argument{Names: []string{"--command-config"}, Help: "Property file containing configs to be passed to Admin Client. " +
			"For add-controller, the file is used to specify the controller properties as well."},
		status: &argparse.Argument{Names: []string{"--status"}, Flag: true, Help: "A short summary of the quorum status and the other provides " +
			"detailed information about the status of replication."},
		replication: &argparse.Argument{
			Names: []string{"--replication"}, Flag: true, Help: "Detailed information about the status of replication",
		},
		human: &argparse.Argument{Names: []string{"--human-readable"}, Flag: true, Help: "Human-readable output"},
		dryRun: &argparse.Argument{
			Names: []string{"--dry-run"}, Flag: true, Help: "True if we should print what would be done, but not do it.",
		},
		controllerID: &argparse.Argument{
			Names: []string{"--controller-id", "-i"}, Required: true, JavaType: "Integer", Help: "The id of the controller to remove.",
		},
		directoryID: &argparse.Argument{
			Names: []string{"--controller-directory-id", "-d"}, Required: true, Help: "The directory ID of the controller to remove.",
		},
		unregister: &argparse.Argument{Names: []string{"--unregister"}, Flag: true,
			Help: "If set, also unregister the controller after successfully removing it from the voter set."},
	}

	p.Parser = &argparse.Parser{Prog: "kafka-metadata-quorum", About: "This tool describes kraft metadata quorum status.",
		Args: []*argparse.Argument{p.config}, Exclusive: []*argparse.Argument{p.server, p.controller}, NeedsOne: true,
		Ordered: []*argparse.Argument{p.server, p.controller, p.config}}

	p.describe = p.sub("describe", "Describe the metadata quorum info")
	p.describe.Groups = []*argparse.Group{
		{Title: "Status", Args: []*argparse.Argument{p.status}}, {Title: "Replication", Args: []*argparse.Argument{p.replication, p.human}},
	}
	p.add = p.sub("add-controller", "Add a controller to the KRaft controller cluster", p.dryRun)
	p.remove = p.sub("remove-controller", "Remove a controller from the KRaft controller cluster", p.controllerID,
		p.directoryID, p.dryRun, p.unregister)
	p.Subcommands = []*argparse.Parser{p.describe, p.add, p.remove}
	return p
}

func (p *quorumArgs) sub(command, about string, args ...*argparse.Argument) *argparse.Parser {
	return &argparse.Parser{Prog: p.Prog, Command: command, About: about, Args: args, Parent: p.Parser}
}
