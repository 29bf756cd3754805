package bootstrap

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/brolga-io/brolga/internal/broker/quorum"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// Plan describes how a node takes part in the quorum. Except for Observer, its exported fields correspond to those of
// quorum.Options.
type Plan struct {
	// Observer means that the node is not one of the initial or static voters. It fetches the committed log. If it is a
	// controller, that log may show that it has been added to the quorum.
	Observer bool

	RaftID         uint64
	Voters         []quorum.Member
	Static, Rejoin bool

	undecided bool // the metadata directory has the mark of MarkVotersUndecided
}

// PlanQuorum decides how the node takes part in the quorum. The stored membership takes precedence over the
// configuration, and a difference between them is an error unless an explicit command has changed the membership. A
// node without a metadata log queries the other controllers first. PlanQuorum modifies no files, and its errors explain
// what to do.
func PlanQuorum(ctx context.Context, opts Options, id Identity, dir MetadataDir) (Plan, error) {
	if !opts.Config.HasRole(config.RoleController) {
		return Plan{Observer: true, Static: true, Voters: ConfiguredVoters(opts.Config)}, opts.checkBroker(id.ClusterID)
	}

	stored, err := quorum.Inspect(opts.FS, dir.LogPath())
	if err != nil {
		return Plan{}, Explain(opts, fmt.Errorf("metadata quorum: %w", err))
	}
	formatted, err := FormattedVoters(opts.FS, dir.Path)
	if err != nil {
		return Plan{}, err
	}

	// A log with the joined raft ID was begun as an observer's copy, so its node is not an initial voter.
	switch {
	case stored.RaftID == quorum.JoinedRaftID(dir.ID) && opts.Config.IsStandalone():
		return Plan{}, fmt.Errorf("Node %d has a copy of another quorum's metadata log and cannot run standalone: configure "+
			"controller.quorum.bootstrap.servers, or make it a single-node quorum with brolga quorum recover", opts.Config.NodeID())
	case stored.RaftID == quorum.JoinedRaftID(dir.ID):
		if len(opts.Config.Voters()) > 0 && stored.Members != nil && !stored.Mode.Explicit() {
			return Plan{}, opts.votersChanged(quorum.NodeIDs(stored.Members))
		}
		opts.warnOfOutdatedVoters(stored.Members)
		return Plan{Observer: true}, nil
	case stored.Fresh():
		_, markErr := opts.FS.Stat(filepath.Join(dir.Path, undecidedName))
		undecided := markErr == nil
		// The configuration may have changed since the directory was marked.
		if undecided && formatted == nil && len(opts.Config.Voters()) == 0 && !opts.Config.IsStandalone() {
			if formatted, err = opts.agreeOnVoters(ctx, id, dir); err != nil {
				return Plan{}, err
			}
		}

		plan, err := opts.planFresh(ctx, id, dir, formatted)
		plan.undecided = undecided
		return plan, err
	}
	return opts.planMember(stored, formatted)
}

// checkBroker returns an error if the responding controllers belong to another cluster or, for a broker without a
// metadata log, have different voters. If none responds, a mismatch is detected later, when the broker fetches the log.
func (o Options) checkBroker(clusterID string) error {
	if !logdir.HoldsMetadataLog(o.FS, o.Config.MetadataLogDir()) {
		return o.checkJoin(o.queryControllers(o.configuredControllers()), clusterID)
	}
	var err error
	for _, address := range o.configuredControllers() {
		// A controller that does not respond has an empty cluster ID here, and matches neither case.
		switch state, _ := o.query(address); {
		case state.ClusterID == clusterID:
			return nil
		case state.ClusterID != "" && state.LeaderID >= 0:
			err = fmt.Errorf("broker %d belongs to cluster %s, but the controllers belong to another cluster (%s at %s): point log.dirs to "+
				"the right directory, or controller.quorum.voters to the right controllers",
				o.Config.NodeID(), clusterID, state.ClusterID, address)
		}
	}
	return err
}

// planMember returns the plan for a controller that has taken part in the quorum as an initial voter.
func (o Options) planMember(stored quorum.Stored, formatted []quorum.Member) (Plan, error) {
	cfg, self := o.Config, o.Config.NodeID()
	plan := Plan{RaftID: quorum.InitialRaftID(self), Voters: ConfiguredVoters(cfg), Static: !stored.Mode.Dynamic && formatted == nil}

	// members stays nil if neither the log nor the formatted directory shows who the voters are.
	members := stored.Members
	switch {
	case members != nil:
	case formatted != nil:
		members = formatted
	case stored.EndOffset > 0 && !stored.HadPeers:
		members = []quorum.Member{{NodeID: self}} // a standalone node records no members
	}

	if plan.Static && !stored.Mode.Explicit() {
		// No command has changed this quorum, so the configuration must still describe it.
		configured := idsOf(cfg.Voters())
		if cfg.IsStandalone() {
			configured = []int32{self}
		}
		if members != nil && !slices.Equal(quorum.NodeIDs(members), configured) {
			return Plan{}, o.votersChanged(quorum.NodeIDs(members))
		}
		leavesPeers := len(configured) == 1 && (stored.HadPeers || stored.Rejoining)
		if members == nil && (len(configured) == 0 || leavesPeers) {
			return Plan{}, fmt.Errorf("Node %d has already started joining a static quorum of several controllers: restore "+
				"controller.quorum.voters", self)
		}
		return plan, nil
	}

	if cfg.IsStandalone() && slices.ContainsFunc(members, func(m quorum.Member) bool { return m.NodeID != self && !m.Vacant() }) {
		return Plan{}, fmt.Errorf("The quorum of node %d has the controllers %v, so the node cannot run standalone: configure a controller "+
			"listener and controller.quorum.bootstrap.servers. If the others are lost, run brolga quorum recover", self, quorum.NodeIDs(members))
	}

	o.warnOfOutdatedVoters(members)
	// A static quorum with the configured node IDs keeps the configured voters, whose endpoints override the stored ones.
	switch {
	case formatted != nil:
		plan.Voters = formatted
	case !plan.Static || !slices.Equal(quorum.NodeIDs(members), idsOf(cfg.Voters())):
		plan.Voters = members
	}
	return plan, nil
}

// planFresh returns the plan for a controller without a metadata log, either on the cluster's first start or after a
// disk replacement.
func (o Options) planFresh(ctx context.Context, id Identity, dir MetadataDir, formatted []quorum.Member) (Plan, error) {
	self := o.Config.NodeID()
	plan := Plan{RaftID: quorum.InitialRaftID(self), Voters: ConfiguredVoters(o.Config), Static: true}

	addresses := o.configuredControllers()
	switch {
	case slices.ContainsFunc(formatted, func(m quorum.Member) bool { return m.NodeID == self && m.DirectoryID == dir.ID }):
		// kafka-storage format or agreeOnVoters has made this very directory an initial voter of a dynamic quorum.
		plan.Voters, plan.Static = formatted, false
		for _, m := range formatted {
			if m.NodeID != self && len(m.Endpoints) > 0 && !slices.Contains(addresses, m.Endpoints[0].Address()) {
				addresses = append(addresses, m.Endpoints[0].Address())
			}
		}
	case !o.Config.IsStandalone() && len(plan.Voters) == 0:
		plan = Plan{Observer: true} // the node knows only bootstrap servers, so it must be added to the quorum
	}

	controllers, err := o.awaitOwnNodeID(ctx, addresses)
	if err != nil {
		return plan, err
	}
	if len(plan.Voters) > 0 && len(controllers) > 0 && controllers[0].excludes(self, id.ClusterID) {
		// A removed voter has discarded its log, and may still have the list from before the quorum became dynamic.
		o.warnOfOutdatedVoters(controllers[0].Members)
		return Plan{Observer: true}, nil
	}

	if err := o.checkJoin(controllers, id.ClusterID); err != nil {
		return plan, err
	}
	if plan.Observer {
		return plan, nil
	}

	// Existing partitions prove that the cluster has had metadata, even if no other controller responds.
	plan.Rejoin = o.holdsPartitions()
	for _, c := range controllers {
		if !c.hasLog() || c.ClusterID != id.ClusterID || !o.hasConfiguredVoters(c) {
			continue
		}
		m := c.Member(self)
		isMember := m != nil && m.RaftID == plan.RaftID && (plan.Static || m.DirectoryID == dir.ID)
		if !isMember {
			o.Log.Warn("The cluster already has a quorum, in which this node's metadata directory is not a voter", "controller", c.address)
			return Plan{Observer: true}, nil
		}
		// A voter that has been in contact may have lost votes along with its disk.
		plan.Rejoin = plan.Rejoin || !c.NeverContacted(self)
	}

	if plan.Rejoin && len(plan.Voters) <= 1 {
		return Plan{}, fmt.Errorf("The data directories contain partitions, but %s has no metadata log, and there is no other voter to "+
			"copy it from: set metadata.log.dir to the directory that contains the log, or start with empty directories (log.dirs)", dir.Path)
	}
	return plan, nil
}

// holdsPartitions reports whether any data directory contains a partition.
func (o Options) holdsPartitions() bool {
	return slices.ContainsFunc(o.Config.LogDirs(), func(dir string) bool { return len(logdir.Partitions(o.FS, dir)) > 0 })
}

// warnOfOutdatedVoters logs that the stored members override controller.quorum.voters.
func (o Options) warnOfOutdatedVoters(members []quorum.Member) {
	if configured := idsOf(o.Config.Voters()); len(configured) > 0 && members != nil && !slices.Equal(configured, quorum.NodeIDs(members)) {
		o.Log.Warn("controller.quorum.voters is outdated: the membership stored in the metadata log applies",
			"configured", configured, "stored", quorum.NodeIDs(members))
	}
}

// votersChanged returns the error for a static quorum whose stored voters differ from the configured ones.
func (o Options) votersChanged(stored []int32) error {
	configured := fmt.Sprintf("controller.quorum.voters lists %v", idsOf(o.Config.Voters()))
	if len(o.Config.Voters()) == 0 {
		configured = "controller.quorum.voters is not set"
	}

	mistake := ""
	if slices.Equal(stored, []int32{o.Config.NodeID()}) {
		mistake = ". If this node has created a separate cluster by mistake, move its data directories aside and start it with empty ones"
	}

	return fmt.Errorf("The metadata log in %s belongs to a static quorum with the voters %v, but %s. Editing the configuration does not "+
		"change a quorum. Restore the previous setting; then, to add or remove voters, run kafka-features upgrade --feature "+
		"kraft.version=1 and kafka-metadata-quorum add-controller or remove-controller. If a majority of the voters is permanently lost, "+
		"run brolga quorum recover%s", o.Config.MetadataLogDir(), stored, configured, mistake)
}

// Explain adds advice for the operator to an error from package quorum. Other errors are returned unchanged.
func Explain(opts Options, err error) error {
	path := MetadataDir{Path: opts.Config.MetadataLogDir()}.LogPath()
	rejoin := fmt.Sprintf("rename %s to %[1]s.old and start this node again; it will keep its partitions and fetch the metadata", path)

	advice := ""
	switch {
	case errors.Is(err, quorum.ErrOtherCluster):
		advice = "Check the controllers' addresses and this node's log.dirs. To join that cluster instead, empty the data directories and " +
			"use its cluster ID. If this node has the only remaining data of its cluster, run brolga quorum recover"
	case errors.Is(err, quorum.ErrMajorityLost):
		advice = "This node has not changed its metadata log. If the other disks are only unmounted, mount them and restart all " +
			"controllers. Otherwise, to keep this node's data, stop the other controllers and run brolga quorum recover on this one. If " +
			"the other controllers have the correct data, " + rejoin
	case errors.Is(err, quorum.ErrSuperseded):
		advice = "To join the recovered quorum, " + rejoin
	case errors.Is(err, quorum.ErrNoSource), errors.Is(err, quorum.ErrDiverged):
		advice = "If the controllers have lost metadata, stop them and run brolga quorum recover with the newest log, which may be this " +
			"node's. If they have the correct data, " + rejoin
	case errors.Is(err, quorum.ErrDuplicateNode):
		advice = fmt.Sprintf("Two processes have node.id=%d: stop the other one, or give this one its own node.id and empty data "+
			"directories", opts.Config.NodeID())
	case !errors.Is(err, quorum.ErrLostEntries) && !errors.Is(err, quorum.ErrOtherOwner) && !errors.Is(err, quorum.ErrDamagedState):
		// Other errors get none of the advice below.
	case !opts.Config.HasRole(config.RoleController):
		advice = "To replace this broker's copy, " + rejoin
	case isWholeQuorum(opts.Config):
		advice = "To continue with the part of the log that can be read, run brolga quorum recover"
	default:
		advice = "If a majority of the voters is intact, " + rejoin + ". Otherwise run brolga quorum recover"
	}

	if errors.Is(err, quorum.ErrOtherVoters) {
		advice = joinAdvice
	}
	if advice == "" {
		return err
	}
	return fmt.Errorf("%w. %s", err, advice)
}
