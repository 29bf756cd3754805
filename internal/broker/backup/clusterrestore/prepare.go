package clusterrestore

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
)

// Request asks for one node to be prepared.
type Request struct {
	// Config is the node's configuration, and FS has its directories.
	Config *config.Static
	FS     vfs.FS
	// Store is the store at SourceURL. Entry is one of its backups, and Backup is the result of catalog.Read for that.
	Store     objstore.Store
	SourceURL string
	Entry     catalog.Entry
	Backup    *catalog.Descriptor
	// Brokers, Topics, Lazy and NoSecurity are as in Options. Brokers may be empty; see defaultBrokers.
	Brokers          []int32
	Topics           *regexp.Regexp
	Lazy, NoSecurity bool
	// AllowDamaged turns missing and corrupt objects into a warning.
	AllowDamaged bool
	// Approve, if not nil, is called with the verified plan before anything is written. Prepare returns its error.
	Approve func(Result) error
	// Verify configures the verification. Quick is always set.
	Verify catalog.Options
	// NewUUID returns a random ID.
	NewUUID func() wire.UUID
}

// Result describes a prepared node.
type Result struct {
	*Plan
	Brokers []int32
}

// Prepare verifies a backup, holds it unless the restore is lazy, and stores the plan in the node's metadata directory. It
// may be repeated until the node has been started. An error modifies no data, but a late one may leave the hold, the metadata
// directory, its lock file or the plan behind.
func Prepare(ctx context.Context, req Request) (Result, error) {
	cfg, backup := req.Config, req.Backup
	if err := CheckEmpty(req.FS, cfg); err != nil {
		return Result{}, err
	}
	brokers, err := req.chooseBrokers(backup)
	if err != nil {
		return Result{}, err
	}

	var laterWarnings []string
	if backup.Export {
		if backup, laterWarnings, err = req.withLaterUploads(ctx, backup); err != nil {
			return Result{}, err
		}
	}

	plan, err := NewPlan(backup, Options{
		Brokers:    brokers,
		SourceURL:  strings.TrimRight(req.SourceURL, "/"),
		Topics:     req.Topics,
		Lazy:       req.Lazy,
		NoSecurity: req.NoSecurity,
		Defaults:   brokerDefaults(cfg, brokers),
	})
	if err != nil {
		return Result{}, err
	}
	if tiered := plan.Summary.Tiered; len(tiered) > 0 && req.lacksStore() {
		return Result{}, fmt.Errorf("storage.url is not set, but the backup has tiered topics (%s). Set storage.url, which may be the "+
			"URL in --from, or omit those topics with --topics", Abbreviate(tiered))
	}

	req.Verify.Quick = true
	if err := catalog.Verify(ctx, req.Store, restoredPart(backup, plan), req.Verify); err != nil {
		switch {
		case !errors.Is(err, catalog.ErrDamaged):
			return Result{}, fmt.Errorf("failed to verify backup %s: %w", req.Entry.ListedName(), err)
		case !req.AllowDamaged:
			return Result{}, fmt.Errorf("failed to verify backup %s: %w. Choose another backup with --at, or restore the intact records with "+
				"--allow-damaged", req.Entry.ListedName(), err)
		}
		plan.Summary.Warnings = append(plan.Summary.Warnings, fmt.Sprintf("Run brolga storage repair after the start, because %v.", err))
	}

	earlier, _ := ReadPlan(req.FS, cfg.MetadataLogDir()) // an unreadable plan is replaced
	plan.Summary.Warnings = append(plan.Summary.Warnings, laterWarnings...)
	plan.Summary.Warnings = append(plan.Summary.Warnings, req.warnings(plan, earlier, brokers)...)
	if req.Approve != nil {
		if err := req.Approve(Result{plan, brokers}); err != nil {
			return Result{}, err
		}
	}

	// Only a controller's plan reaches the metadata, so the cluster would never release a hold of a broker.
	if !req.Lazy && cfg.HasRole(config.RoleController) {
		plan.State().HoldId = req.holdID(plan, earlier)
		err := catalog.Hold(ctx, req.Store, req.Entry, backup, plan.State().HoldId)
		if errors.Is(err, catalog.ErrNotFound) || ctx.Err() != nil {
			return Result{}, cmp.Or(ctx.Err(), err)
		}
		if err != nil {
			return Result{}, fmt.Errorf("%w. A restore must write a hold to the store, which keeps the source from deleting the backup. "+
				"With read-only credentials, use --lazy", err)
		}
	}
	return Result{plan, brokers}, req.write(plan)
}

// write stores the plan under the lock that a running node holds.
func (r Request) write(plan *Plan) (err error) {
	dir := r.Config.MetadataLogDir()
	if err := makeDir(r.FS, dir); err != nil {
		return err
	}

	lock, err := r.FS.Lock(filepath.Join(dir, lockName))
	if err != nil {
		return fmt.Errorf("failed to lock %s; stop the node that uses it: %w", dir, err)
	}
	defer func() { err = errors.Join(err, lock.Close()) }()

	if err := CheckEmpty(r.FS, r.Config); err != nil { // the node may have been started during the verification
		return err
	}
	return plan.Write(r.FS, dir)
}

// Files of a data directory that have no data: its lock and its reserve of disk space.
const (
	lockName    = ".lock"
	ballastName = ".brolga_ballast"
)

// CheckEmpty returns an error if a node's directories have any data.
func CheckEmpty(fsys vfs.FS, cfg *config.Static) error {
	dirs := slices.Concat(cfg.LogDirs(), []string{cfg.MetadataLogDir()})
	for _, dir := range dirs {
		entries, err := fsys.ReadDir(dir)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("failed to read %s: %w", dir, err)
		}

		for _, e := range entries {
			path := filepath.Join(dir, e.Name())
			hasNoData := slices.Contains([]string{lockName, ballastName, "lost+found", FileName, FileName + vfs.TempSuffix}, e.Name())
			// One of the directories may be inside another, and is checked in its own turn.
			harmless := hasNoData || slices.ContainsFunc(dirs, func(other string) bool { return filepath.Clean(other) == path })
			if !harmless {
				return fmt.Errorf("the directory %s is not empty: it contains %s. A restore never overwrites data; set log.dirs and "+
					"metadata.log.dir to empty directories", dir, e.Name())
			}
		}
	}
	return nil
}

// lacksStore reports whether the node is a broker that would write to a store if it had one.
func (r Request) lacksStore() bool {
	_, ok := r.Config.StorageLocation()
	return !ok && !r.Lazy && r.Config.HasRole(config.RoleBroker)
}

// defaultBrokers returns the voters if the node is both a broker and a controller of a static quorum, the node itself if it is standalone,
// and otherwise the source's brokers. what names the origin of the IDs, for messages.
func defaultBrokers(cfg *config.Static, d *catalog.Descriptor) (ids []int32, what string) {
	if cfg.IsStandalone() {
		return []int32{cfg.NodeID()}, "this node"
	}
	if !cfg.HasRole(config.RoleBroker) || !cfg.HasRole(config.RoleController) || len(cfg.Voters()) == 0 {
		return SourceBrokers(d.Image), "the brokers of the backup"
	}
	return voterIDs(cfg), "controller.quorum.voters"
}

// brokerDefaults returns the retention defaults of the new brokers if all nodes are brokers. Otherwise, a dedicated controller
// could not know them, and would arrive at another plan. A dynamic quorum does not name its nodes, so it may have one.
func brokerDefaults(cfg *config.Static, brokers []int32) map[string]string {
	if cfg.IsStandalone() || slices.Equal(brokers, voterIDs(cfg)) {
		return config.RetentionDefaults(cfg.Lookup)
	}
	return nil
}

func voterIDs(cfg *config.Static) (ids []int32) {
	for _, v := range cfg.Voters() {
		ids = append(ids, v.ID)
	}
	slices.Sort(ids)
	return ids
}

// chooseBrokers returns the sorted IDs of the new brokers, or an error if they contradict the node's roles.
func (r Request) chooseBrokers(d *catalog.Descriptor) ([]int32, error) {
	cfg, self := r.Config, r.Config.NodeID()
	brokers := slices.Compact(slices.Sorted(slices.Values(r.Brokers)))
	what := "--brokers"
	if len(brokers) == 0 {
		brokers, what = defaultBrokers(cfg, d)
	}

	listed := slices.Contains(brokers, self)
	switch {
	case cfg.IsStandalone() && !slices.Equal(brokers, []int32{self}):
		return nil, fmt.Errorf("invalid --brokers: node %d has no controller.quorum.voters, so it is the only broker", self)
	case !cfg.HasRole(config.RoleBroker) && listed:
		return nil, fmt.Errorf("node %d is only a controller, but its ID is among %s (%s); list the new brokers with --brokers",
			self, what, JoinIDs(brokers))
	case cfg.HasRole(config.RoleBroker) && !listed && len(r.Brokers) == 0: // an explicit --brokers may omit it, which causes a warning
		return nil, fmt.Errorf("broker %d is not among %s (%s); list the new brokers with --brokers, on every node",
			self, what, JoinIDs(brokers))
	}
	return brokers, nil
}

// JoinIDs formats IDs as --brokers accepts them.
func JoinIDs(ids []int32) string {
	texts := make([]string, len(ids))
	for i, id := range ids {
		texts[i] = strconv.Itoa(int(id))
	}
	return strings.Join(texts, ",")
}

// restoredPart returns the backup without the partitions that the plan omits, so that their damage does not matter.
func restoredPart(d *catalog.Descriptor, plan *Plan) *catalog.Descriptor {
	restored := map[wire.UUID]bool{}
	for _, r := range plan.Records {
		if t, ok := r.(*wire.TopicRecord); ok {
			restored[t.TopicId] = true
		}
	}

	part := *d
	part.Partitions = slices.DeleteFunc(slices.Clone(d.Partitions), func(p catalog.Partition) bool { return !restored[p.Key.TopicID] })
	return &part
}

// holdID returns the name of the hold. The cluster releases only one, so all its controllers must choose the same name without
// communicating, and other restores of the backup should choose another. Controllers therefore derive it from their addresses.
func (r Request) holdID(plan, earlier *Plan) wire.UUID {
	cfg, planID := r.Config, plan.State().PlanId
	if earlier != nil && earlier.State().PlanId == planID && !earlier.State().HoldId.IsZero() {
		return earlier.State().HoldId // a repeated run must not leave a second hold behind
	}
	if cfg.IsStandalone() || len(cfg.Voters()) == 1 {
		return r.NewUUID() // no other controller has to agree
	}

	var addresses []string
	for _, v := range cfg.Voters() {
		addresses = append(addresses, fmt.Sprint(v.ID, "@", v.Host, ":", v.Port))
	}
	for _, b := range cfg.BootstrapControllers() {
		addresses = append(addresses, fmt.Sprint(b.Host, ":", b.Port))
	}

	slices.Sort(addresses)
	digest := sha256.Sum256(fmt.Append(planID[:], addresses))
	return wire.UUID(digest[:16])
}

// warnings returns the warnings that depend on the node.
func (r Request) warnings(plan, earlier *Plan, brokers []int32) (all []string) {
	cfg, summary := r.Config, &plan.Summary
	warn := func(format string, args ...any) { all = append(all, fmt.Sprintf(format, args...)) }

	_, allowIfNoACL, hasAuthorizer := cfg.Authorizer()
	switch {
	case summary.ACLs > 0 && !hasAuthorizer:
		warn("The ACLs will not be enforced, because authorizer.class.name is not set: every client will have full access.")
	case summary.ACLs == 0 && hasAuthorizer && !allowIfNoACL:
		warn("No ACLs are restored, so only super.users will have access.")
	}

	if r.lacksStore() {
		warn("storage.url is not set, so the restored cluster cannot take backups.")
	}
	if cfg.HasRole(config.RoleBroker) && !slices.Contains(brokers, cfg.NodeID()) {
		warn("Broker %d is not in --brokers and gets none of the restored partitions.", cfg.NodeID())
	}
	if cfg.HasRole(config.RoleController) && len(brokers) > 1 && !cfg.Bool("auto.leader.rebalance.enable") {
		warn("auto.leader.rebalance.enable is false. When all brokers are running, balance the leaders with kafka-leader-election.")
	}

	if earlier != nil && earlier.State().PlanId != plan.State().PlanId {
		warn("This replaces a restore of another backup, or with other options. Run the same command again for every other node.")
		if old := earlier.State(); !old.HoldId.IsZero() {
			warn("Once no node uses the earlier restore, delete its hold: %s/%s%x", old.SourceUrl, catalog.HoldsPrefix(old.SourceId), old.HoldId[:])
		}
	}
	return all
}
