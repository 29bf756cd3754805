package cluster

import (
	"github.com/brolga-io/brolga/internal/cli/argparse"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

// featureArgs are the subcommands and options of kafka-features.
type featureArgs struct {
	*argparse.Parser
	describe, upgrade, downgrade, disable, mapping, dependencies *argparse.Parser

	server, controller, config, nodeID         *argparse.Argument
	metadata, release, feature, unsafe, dryRun *argparse.Argument
	required                                   *argparse.Argument // the features of feature-dependencies
}

const releaseExample = " For example, 3.9-IV0 will set metadata.version=21 and kraft.version=1. " +
	"Use the version-mapping command to learn which features will be set for any given version."

func newFeatureArgs() *featureArgs {
	p := &featureArgs{
		server: &argparse.Argument{Names: []string{"--bootstrap-server"},
			Help: "A comma-separated list of host:port pairs to use for establishing the connection to the Kafka cluster."},
		controller: &argparse.Argument{Names: []string{"--bootstrap-controller"},
			Help: "A comma-separated list of host:port pairs to use for establishing the connection to the KRaft quorum."},
		config: &argparse.Argument{Names: []string{"--command-config"}, Help: "Property file containing configs to be passed to Admin Client."},
		nodeID: &argparse.Argument{Names: []string{"--node-id"}, JavaType: "Integer",
			Help: "The node id to which the requests should be sent. " +
				"If not specified, the requests will be sent to an arbitrary controller/broker."},
		metadata: &argparse.Argument{Names: []string{"--metadata"}},
		release:  &argparse.Argument{Names: []string{"--release-version"}},
		feature:  &argparse.Argument{Names: []string{"--feature"}},
		unsafe:   &argparse.Argument{Names: []string{"--unsafe"}, Flag: true},
		dryRun:   &argparse.Argument{Names: []string{"--dry-run"}, Flag: true},
		required: &argparse.Argument{Names: []string{"--feature"}, Required: true},
	}

	p.describe = p.sub("describe", "Describes the current active feature flags.", p.nodeID)
	p.upgrade = p.sub("upgrade", "Upgrade one or more feature flags.",
		p.metadata.With("DEPRECATED -- The level to which we should upgrade the metadata. For example, 3.3-IV3."),
		p.release.With("The release version to update all features to."+releaseExample),
		p.feature.With("A feature upgrade we should perform, in feature=level format. For example: `metadata.version=5`."),
		p.dryRun.With("Validate this upgrade, but do not perform it."))
	p.downgrade = p.sub("downgrade", "Downgrade one or more feature flags.",
		p.metadata.With("DEPRECATED -- The level to which we should downgrade the metadata. For example, 3.3-IV0."),
		p.release.With("The release version to downgrade all features to."+releaseExample),
		p.feature.With("A feature downgrade we should perform, in feature=level format. For example: `metadata.version=5`."),
		p.unsafe.With("Perform this downgrade even if it may irreversibly destroy metadata."),
		p.dryRun.With("Validate this downgrade, but do not perform it."))
	p.disable = p.sub("disable", "Disable one or more feature flags. This is the same as downgrading the version to zero.",
		p.feature.With("A feature flag to disable."),
		p.unsafe.With("Disable this feature flag even if it may irreversibly destroy metadata."),
		p.dryRun.With("Perform a dry-run of this disable operation."))
	p.mapping = p.sub("version-mapping", "Look up the corresponding features for a given metadata version. "+
		"Using the command with no --release-version  argument will return the mapping for the latest stable metadata version",
		p.release.With("The release version to use for the corresponding feature mapping. The minimum is "+
			releaseOf(metadata.MinMetadataVersion)+"; the default is "+releaseOf(metadata.LastMetadataVersion)))
	p.dependencies = p.sub("feature-dependencies", "Look up dependencies for a given feature version. "+
		"If the feature is not known or the version not yet defined, an error is thrown. Multiple features can be specified.",
		p.required.With("The feature and version to look up dependencies for, in feature=version format. For example: `metadata.version=5`."))

	p.Parser = &argparse.Parser{Prog: "kafka-features", About: "This tool manages feature flags in Kafka.", ShowDefault: true,
		Args: []*argparse.Argument{p.config}, Exclusive: []*argparse.Argument{p.server, p.controller},
		Ordered:     []*argparse.Argument{p.server, p.controller, p.config},
		Subcommands: []*argparse.Parser{p.describe, p.upgrade, p.downgrade, p.disable, p.mapping, p.dependencies}}
	return p
}

func (p *featureArgs) sub(command, about string, args ...*argparse.Argument) *argparse.Parser {
	return &argparse.Parser{Prog: "kafka-features", Command: command, About: about, ShowDefault: true, Args: args}
}
