package cluster

import (
	"strings"

	"github.com/brolga-io/brolga/internal/cli/argparse"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// clusterArgs holds the subcommands and options of kafka-cluster.
type clusterArgs struct {
	*argparse.Parser
	clusterID, unregister, listEndpoints, unregisterController, apiVersions *argparse.Parser

	server, controller, config, commandConfig, id, controllerID, fenced *argparse.Argument
}

func newClusterArgs() *clusterArgs {
	p := &clusterArgs{
		server: &argparse.Argument{Names: []string{"--bootstrap-server", "-b"},
			Help: "A list of host/port pairs to use for establishing the connection to the Kafka cluster."},
		controller: &argparse.Argument{Names: []string{"--bootstrap-controller", "-C"},
			Help: "A list of host/port pairs to use for establishing the connection to the KRaft controllers."},
		config: &argparse.Argument{Names: []string{"--config"},
			Help: "(DEPRECATED) A property file containing configurations for the Admin client. " +
				"This option will be removed in a future version. Use --command-config instead."},
		commandConfig: &argparse.Argument{Names: []string{"--command-config", "-c"}, Help: "Config properties file for the Admin client."},
		id: &argparse.Argument{
			Names: []string{"--id", "-i"}, Required: true, JavaType: "Integer", Help: "The ID of the broker to unregister.",
		},
		fenced: &argparse.Argument{Names: []string{"--include-fenced-brokers"}, Flag: true,
			Help: "Whether to include fenced brokers when listing broker endpoints"},
	}
	p.controllerID = &argparse.Argument{
		Names: p.id.Names, Required: true, JavaType: "Integer", Help: "The ID of the controller to unregister.",
	}

	p.clusterID = p.sub("cluster-id", "Get information about the ID of a cluster.")
	p.unregister = p.sub("unregister", "Unregister a broker.", p.id)
	p.unregisterController = p.sub("unregister-controller", "Unregister a controller.", p.controllerID)
	p.listEndpoints = p.sub("list-endpoints", "List endpoints", p.fenced)
	p.apiVersions = p.sub("api-versions", "Get information about the api versions of the brokers or controllers.")

	p.Parser = &argparse.Parser{Prog: "kafka-cluster", About: "The Kafka cluster tool.", Subcommands: []*argparse.Parser{
		p.clusterID, p.unregister, p.unregisterController, p.listEndpoints, p.apiVersions}}
	return p
}

// sub returns a subcommand with the options for connecting, followed by its own.
func (p *clusterArgs) sub(command, about string, own ...*argparse.Argument) *argparse.Parser {
	return &argparse.Parser{
		Prog: "kafka-cluster", Command: command, About: about, ShowDefault: true,
		Args:      append([]*argparse.Argument{p.config, p.commandConfig}, own...),
		Exclusive: []*argparse.Argument{p.server, p.controller}, NeedsOne: true,
		Ordered: append([]*argparse.Argument{p.server, p.controller, p.config, p.commandConfig}, own...),
	}
}

// props loads the client properties from the file given with --command-config or the deprecated --config, if there is one.
func (p *clusterArgs) props(env *process.Env, given *argparse.Result) (connection.Props, error) {
	path := given.Value(p.commandConfig)
	if given.Has(p.config) {
		if given.Has(p.commandConfig) {
			return nil, argparse.ArgumentParser("--config and --command-config cannot be specified together.")
		}
		env.Outln("Option --config has been deprecated and will be removed in a future version. Use --command-config instead.")
		path = given.Value(p.config)
	}

	if path == "" {
		return connection.Props{}, nil
	}
	return connection.LoadProps(path)
}

func capitalize(word string) string { return strings.ToUpper(word[:1]) + word[1:] }

// Subcommands returns the subcommands of kafka-cluster.
func Subcommands() []*argparse.Parser { return newClusterArgs().Subcommands }
