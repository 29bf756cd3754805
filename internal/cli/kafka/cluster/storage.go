package cluster

import (
	"github.com/brolga-io/brolga/internal/cli/argparse"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

// storageArgs are the subcommands and options of kafka-storage.
type storageArgs struct {
	*argparse.Parser
	info, format, mapping, dependencies, randomUUID *argparse.Parser

	config, clusterID, scram, ignoreFormatted, release, feature *argparse.Argument
	standalone, noControllers, controllers                      *argparse.Argument
	mappingRelease, dependency                                  *argparse.Argument
}

func newStorageArgs() *storageArgs {
	s := &storageArgs{}
	s.config = &argparse.Argument{Names: []string{"--config", "-c"}, Required: true, Help: "The Kafka configuration file to use."}
	s.info = s.sub("info", "Get information about the Kafka log directories on this node.", s.config)
	s.format = s.formatArgs()

	s.mappingRelease = &argparse.Argument{
		Names: []string{"--release-version", "-r"},
		Help: "The release version to use for the corresponding feature mapping. The minimum is 3.3-IV3; the default is " +
			releaseOf(metadata.LastMetadataVersion),
	}

	s.mapping = s.sub("version-mapping", "Look up the corresponding features for a given metadata version. "+
		"Using the command with no --release-version  argument will return the mapping for the latest stable metadata version", s.mappingRelease)

	s.dependency = &argparse.Argument{Names: []string{"--feature", "-f"}, Required: true,
		Help: "The features and their versions to look up dependencies for, in feature=version format. For example: `metadata.version=5`."}
	s.dependencies = s.sub("feature-dependencies", "Look up dependencies for a given feature version. "+
		"If the feature is not known or the version not yet defined, an error is thrown. Multiple features can be specified.", s.dependency)

	s.randomUUID = s.sub("random-uuid", "Print a random UUID.")
	s.Parser = &argparse.Parser{Prog: "kafka-storage", About: "The Kafka storage tool.",
		Subcommands: []*argparse.Parser{s.info, s.format, s.mapping, s.dependencies, s.randomUUID}}
	return s
}

func (s *storageArgs) sub(command, about string, args ...*argparse.Argument) *argparse.Parser {
	return &argparse.Parser{Prog: "kafka-storage", Command: command, About: about, Args: args}
}

func (s *storageArgs) formatArgs() *argparse.Parser {
	s.clusterID = &argparse.Argument{Names: []string{"--cluster-id", "-t"}, Required: true, Help: "The cluster ID to use."}
	s.scram = &argparse.Argument{Names: []string{"--add-scram", "-S"},
		Help: "A SCRAM_CREDENTIAL to add to the __cluster_metadata log e.g.\n'SCRAM-SHA-256=[name=alice,password=alice-secret]'\n" +
			"'SCRAM-SHA-512=[name=alice,iterations=8192,salt=\"N3E=\",saltedpassword=\"YCE=\"]'"}
	s.ignoreFormatted = &argparse.Argument{
		Names: []string{"--ignore-formatted", "-g"}, Flag: true,
		Help: "When this option is passed, the format command will skip over already formatted directories rather than failing.",
	}
	s.release = &argparse.Argument{Names: []string{"--release-version", "-r"},
		Help: "The release version to use for the initial feature settings. The minimum is 3.3-IV3; the default is " +
			releaseOf(metadata.LastMetadataVersion) +
			". Note: formatted directories are not forward-compatible — the broker version must be greater than or equal " +
			"to the kafka-storage tool that formatted the directory, regardless of this setting."}
	s.feature = &argparse.Argument{
		Names: []string{"--feature", "-f"},
		Help:  "The setting to use for a specific feature, in feature=level format. For example: `kraft.version=1`.",
	}
	s.standalone = &argparse.Argument{
		Names: []string{"--standalone", "-s"}, Flag: true,
		Help: "Used to initialize a controller as a single-node dynamic quorum. " +
			"When setting this flag, the controller.quorum.voters config must not be set, and controller.quorum.bootstrap.servers is set instead.",
	}
	s.noControllers = &argparse.Argument{
		Names: []string{"--no-initial-controllers", "-N"}, Flag: true,
		Help: "Used to initialize a server without specifying a dynamic quorum. " +
			"When setting this flag, the controller.quorum.voters config should not be set, and controller.quorum.bootstrap.servers is set instead.",
	}
	s.controllers = &argparse.Argument{Names: []string{"--initial-controllers", "-I"},
		Help: "Used to initialize a server with the specified dynamic quorum. " +
			"The argument is a comma-separated list of id@hostname:port:directory. The same values must be used to format all nodes. " +
			"For example:\n" +
			"0@example.com:8082:JEXY6aqzQY-32P5TStzaFg,1@example.com:8083:MvDxzVmcRsaTz33bUuRU6A,2@example.com:8084:07R5amHmR32VDA6jHkGbTA\n" +
			". When setting this flag, the controller.quorum.voters config must not be set, and controller.quorum.bootstrap.servers is set instead."}

	p := s.sub("format", "Format the Kafka log directories on this node.", s.config, s.clusterID, s.scram,
		s.ignoreFormatted, s.release, s.feature)
	p.Exclusive = []*argparse.Argument{s.standalone, s.noControllers, s.controllers}
	return p
}

// RunStorage runs kafka-storage.
func RunStorage(env *process.Env, args []string) int {
	if len(args) == 1 && args[0] == "--version" {
		env.Outln(process.Version)
		return 0
	}

	parser := newStorageArgs()
	given, err := parser.Parse(args)
	if err != nil {
		return parser.Stop(env, err)
	}

	code := 0
	switch given.Parser {
	case parser.info:
		code, err = storageInfo(env, given.Value(parser.config))
	case parser.format:
		err = parser.runFormat(env, given)
	case parser.mapping:
		err = printVersionMapping(env, given.Value(parser.mappingRelease))
	case parser.dependencies:
		err = printDependencies(env, given.Values[parser.dependency])
	case parser.randomUUID:
		env.Outln(newUUID().String())
	}
	if err != nil {
		env.Errln(err.Error())
		return 1
	}
	return code
}

// StorageSubcommands returns the subcommands of kafka-storage.
func StorageSubcommands() []*argparse.Parser { return newStorageArgs().Subcommands }
