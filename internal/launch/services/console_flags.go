package services

import (
	"errors"
	"log/slog"
	"slices"

	"github.com/brolga-io/brolga/internal/launch/host"
	"github.com/brolga-io/brolga/internal/model/config"
)

var errNoServers = errors.New("Set bootstrap.servers (--bootstrap-server, which a cluster's other options must follow) " +
	"to brokers that use client.security.protocol")

// clusterFlags returns the console's flags that apply to the preceding --bootstrap-server.
func clusterFlags() []host.Flag {
	return []host.Flag{
		flag("property", host.Repeatable, "client property of the preceding cluster, as `key=value`"),
		flag("name", "cluster.name", "display `name` of the preceding cluster"),
		flag("connect", host.Repeatable, "Kafka Connect `URL` of the preceding cluster, or name=URL"),
		flag("schema-registry", consoleRegistryKey, "registry `URL` of the preceding cluster, with any credentials"),
		flag("schema-registry-public-url", publicRegistryKey, "`URL` at which users reach the preceding cluster's registry"),
		flag("protobuf-type", host.Repeatable, "type of the preceding cluster's values that have no schema ID, as `TOPIC=MESSAGE:PATH`"),
		flag("history-config", historyKey, "client properties `file` with which the preceding cluster's history is collected"),
	}
}

// clusterParser is the console's host.Parser, with which --bootstrap-server can be repeated for several clusters.
type clusterParser struct {
	// The first of clusters also holds the flags that apply to the whole console.
	clusters []clusterArgs
	// isMisplaced is true if --override follows a second cluster, for which it might be meant.
	isMisplaced bool
	hasProfile  bool
}

type clusterArgs struct {
	*host.Args
	// started is true after --bootstrap-server or one of the clusterFlags, so that the next --bootstrap-server adds a cluster.
	started bool
}

func newClusterParser() host.Parser {
	return &clusterParser{clusters: []clusterArgs{{Args: host.NewArgs()}}}
}

// ArgsFor implements host.Parser.
func (p *clusterParser) ArgsFor(name string) (*host.Args, error) {
	last := &p.clusters[len(p.clusters)-1]
	switch {
	case name == "bootstrap-server" && last.started:
		p.clusters = append(p.clusters, clusterArgs{Args: host.NewArgs()})
		return p.ArgsFor(name)
	case name == "bootstrap-server", slices.ContainsFunc(clusterFlags(), func(f host.Flag) bool { return f.Name == name }):
		last.started = true
	case name == "profile":
		p.hasProfile = true
	case name == "command-config":
		if last.Security != nil && !p.hasProfile { // that conflict has its own error
			return nil, errors.New("the cluster already has a file; put each one after its --bootstrap-server")
		}
	default:
		if name == "override" {
			p.isMisplaced = len(p.clusters) > 1 // Load reports it, because an error here would print the value
		}
		return p.clusters[0].Args, nil
	}
	return last.Args, nil
}

// Load implements host.Parser. The file and the variables apply to the first cluster, so that no other receives its credentials.
func (p *clusterParser) Load(s *host.Service, log *slog.Logger, file, variables config.Properties) (all []host.Settings, _ error) {
	if p.isMisplaced {
		return nil, errors.New("--override applies to the service and its first cluster, so put it before the second --bootstrap-server")
	}

	for _, cluster := range p.clusters {
		settings, err := cluster.Load(s, log, file, variables)
		if err != nil {
			return nil, err
		}
		if (cluster.started || cluster.Security != nil) && settings[0].String(host.ServersKey) == "" {
			return nil, errNoServers
		}
		all = append(all, settings...)
		file, variables = nil, nil
	}
	return all, nil
}
