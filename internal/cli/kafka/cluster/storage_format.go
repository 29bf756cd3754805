package cluster

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/cli/argparse"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// formatPlan describes the files that kafka-storage format will write.
type formatPlan struct {
	static          *config.Static
	clusterID       string
	metadataVersion int16            // level of metadata.version
	levels          map[string]int16 // levels of the other features
	levelGiven      bool             // a level was given on the command line
	scram           []*wire.UserScramCredentialRecord
	metadataDirKind string    // description of the metadata directory in the output
	dirID           wire.UUID // ID of the metadata directory from --initial-controllers; if zero, a random one is used
	// voters are the initial controllers of a dynamic quorum. standalone means that this node is the
	// only one.
	voters     map[int32]wire.VotersRecordVoter
	standalone bool
}

// runFormat runs the subcommand "format".
func (s *storageArgs) runFormat(env *process.Env, given *argparse.Result) error {
	plan, err := s.formatPlan(given)
	if err != nil {
		return err
	}

	todo, err := plan.unformatted(given.Has(s.ignoreFormatted))
	if err != nil {
		return err
	}
	if len(todo) == 0 {
		env.Outln("All of the log directories are already formatted.")
	}

	// Write the metadata directory last, because a node is considered formatted once that directory is.
	slices.SortStableFunc(todo, func(a, b string) int {
		return btoi(a == plan.static.MetadataLogDir()) - btoi(b == plan.static.MetadataLogDir())
	})

	for _, dir := range todo {
		kind, id := "data directory", newUUID()
		if dir == plan.static.MetadataLogDir() {
			kind = plan.metadataDirKind
			if plan.dirID != (wire.UUID{}) {
				id = plan.dirID
			}
		}

		env.Outf("Formatting %s %s with metadata.version %s.\n", kind, dir, releaseOf(plan.metadataVersion))
		if err := plan.write(dir, id); err != nil {
			return err
		}
	}

	if err := logdir.FindStateDir(env.Getenv).Remember(plan.static.LogDirs()); err != nil {
		env.Errf("Warning: %s: %v\n", logdir.NotRememberedWarning, err)
	}
	return nil
}

func btoi(b bool) int {
	if b {
		return 1
	}
	return 0
}

// formatPlan validates the command line and the configuration file, and returns what is to be written.
func (s *storageArgs) formatPlan(given *argparse.Result) (*formatPlan, error) {
	static, err := loadServerConfig(given.Value(s.config))
	if err != nil {
		return nil, err
	}

	plan := &formatPlan{static: static, clusterID: given.Value(s.clusterID), levels: map[string]int16{}, metadataDirKind: "metadata directory"}
	if err := s.readQuorum(given, plan); err != nil {
		return nil, err
	}
	if err := s.readLevels(given, plan); err != nil {
		return nil, err
	}

	for _, text := range given.Values[s.scram] {
		credential, err := parseScram(text)
		if err != nil {
			return nil, err
		}
		plan.scram = append(plan.scram, credential)
	}
	return plan, nil
}

// readQuorum validates the options for the initial controllers and records them in the plan.
func (s *storageArgs) readQuorum(given *argparse.Result, plan *formatPlan) error {
	isController := plan.static.HasRole(config.RoleController)
	hasStaticVoters := len(plan.static.Voters()) > 0
	needsQuorumOption := isController && !hasStaticVoters && !plan.static.IsStandalone()
	hasQuorumOption := given.Has(s.standalone) || given.Has(s.controllers) || given.Has(s.noControllers)

	switch {
	case given.Has(s.standalone) && !isController:
		return formatError("You can only use --standalone on a controller.")
	case hasStaticVoters && (given.Has(s.standalone) || given.Has(s.controllers)):
		return formatError("You cannot specify controller.quorum.voters and format the node with --initial-controllers or --standalone. " +
			"If you want to use dynamic quorum, please remove controller.quorum.voters and specify controller.quorum.bootstrap.servers instead.")
	case needsQuorumOption && !hasQuorumOption:
		return formatError("Because controller.quorum.voters is not set on this controller, you must specify one of the following: " +
			"--standalone, --initial-controllers, or --no-initial-controllers.")
	case given.Has(s.standalone):
		plan.metadataDirKind = "dynamic metadata voter directory"
		plan.standalone = true
	case given.Has(s.controllers):
		voters, err := parseInitialControllers(given.Value(s.controllers))
		if err != nil {
			return err
		}
		plan.metadataDirKind = "dynamic metadata directory"
		plan.voters = voters
		if me, isVoter := voters[plan.static.NodeID()]; isVoter {
			plan.metadataDirKind = "dynamic metadata voter directory"
			plan.dirID = me.VoterDirectoryId
		}
	}
	return nil
}

// readLevels parses --release-version and --feature.
func (s *storageArgs) readLevels(given *argparse.Result, plan *formatPlan) error {
	plan.metadataVersion = metadata.LastMetadataVersion
	if given.Has(s.release) {
		level, err := parseRelease(given.Value(s.release), false)
		if err != nil {
			return err
		}
		plan.metadataVersion = level
		plan.levelGiven = true
	}

	levels := map[string]int16{}
	for _, text := range given.Values[s.feature] {
		name, number, ok := strings.Cut(text, "=")
		if !ok {
			return formatError("Can't parse feature=level string " + text + ": equals sign not found.")
		}
		level, err := strconv.ParseInt(strings.TrimSpace(number), 10, 16)
		if err != nil {
			return formatError("Can't parse feature=level string " + text + ": unable to parse " + number + " as a short.")
		}
		levels[strings.TrimSpace(name)] = int16(level)
		plan.levelGiven = true
	}

	if level, ok := levels["metadata.version"]; ok {
		if given.Has(s.release) {
			return formatError("Use --release-version instead of --feature metadata.version=X to avoid ambiguity.")
		}
		if releaseOf(level) == "" {
			return formatError(fmt.Sprintf("Unknown metadata.version %d", level))
		}
		plan.metadataVersion = level
		delete(levels, "metadata.version")
	}
	return plan.setLevels(levels)
}

// setLevels sets each feature to its given level, or else to its default for the plan's metadata.version.
func (p *formatPlan) setLevels(given map[string]int16) error {
	for _, f := range features() {
		p.levels[f.Name] = f.DefaultLevel(p.metadataVersion)
	}

	for name, level := range given {
		f, known := findFeature(name)
		switch {
		case !known:
			var names []string
			for _, f := range features() {
				names = append(names, f.Name)
			}
			slices.Sort(names)
			return formatError("Unsupported feature: " + name + ". Supported features are: " + strings.Join(names, ", "))
		case level < 0 || level > f.Max:
			return formatError(fmt.Sprintf("No feature:%s with feature level %d", name, level))
		case level > 0 && f.Needs > p.metadataVersion:
			return formatError(fmt.Sprintf("%s could not be set to %d because it depends on metadata.version level %d", name, level, f.Needs))
		}
		p.levels[name] = level
	}
	return nil
}

// unformatted returns the directories to format. A formatted directory is an error, unless
// --ignore-formatted is given and it belongs to the same cluster.
func (p *formatPlan) unformatted(ignoreFormatted bool) ([]string, error) {
	if err := logdir.CheckNotZooKeeper(vfs.OS, storageDirs(p.static)); err != nil {
		return nil, err
	}

	var todo []string
	for _, dir := range storageDirs(p.static) {
		meta, err := logdir.ReadMetaProperties(vfs.OS, dir)
		switch {
		case errors.Is(err, logdir.ErrNotFormatted):
			todo = append(todo, dir)
		case err != nil:
			return nil, err
		case !logdir.SameClusterID(meta.ClusterID, p.clusterID):
			return nil, fmt.Errorf("Invalid cluster.id in: %s/meta.properties. Expected %s, but read %s", dir, p.clusterID, meta.ClusterID)
		case meta.NodeID != p.static.NodeID():
			return nil, fmt.Errorf("Invalid node.id in: %s/meta.properties. Expected %d, but read %d", dir, p.static.NodeID(), meta.NodeID)
		case !ignoreFormatted:
			return nil, formatError("Log directory " + dir +
				" is already formatted. Use --ignore-formatted to ignore this directory and format the others.")
		}
	}

	if len(todo) > 0 { // nothing is added to Kafka's directories before the server has imported them
		return todo, logdir.CheckNotKafka(vfs.OS, storageDirs(p.static))
	}
	return nil, nil
}

// write formats one directory. meta.properties is written last, because it marks the directory as formatted.
func (p *formatPlan) write(dir string, id wire.UUID) error {
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return fmt.Errorf("Unable to create storage directory %s: %w", dir, err)
	}

	switch _, err := logdir.ReadMetaProperties(vfs.OS, dir); {
	case err == nil:
		return formatError("Log directory " + dir + " was formatted by another process in the meantime.")
	case !errors.Is(err, logdir.ErrNotFormatted):
		return err
	}

	if dir == p.static.MetadataLogDir() && (p.levelGiven || len(p.scram) > 0) {
		if err := p.writeBootstrap(dir); err != nil {
			return err
		}
	}
	if dir == p.static.MetadataLogDir() && (p.standalone || len(p.voters) > 0) {
		if err := p.writeVoters(dir, id); err != nil {
			return err
		}
	}

	return logdir.WriteMetaProperties(vfs.OS, dir, logdir.MetaProperties{
		Version: 1, NodeID: p.static.NodeID(), ClusterID: p.clusterID, DirectoryID: logdir.UUID(id)})
}
