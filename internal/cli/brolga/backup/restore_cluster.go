package backup

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/broker/backup/clusterrestore"
	"github.com/brolga-io/brolga/internal/cli/backupstore"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/nodeinfo"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/logdir/diskspace"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
)

// clusterRestore holds the arguments of `brolga restore cluster`.
type clusterRestore struct {
	env              *process.Env
	cli              *native.Call
	local            nodeinfo.LocalArgs
	from             backupstore.Flags
	at               string
	topics           []string
	brokers          []int32
	lazy, noSecurity bool
	skipDiskCheck    bool
	allowDamaged     bool
}

func restoreClusterCommand(env *process.Env) *cobra.Command {
	r := &clusterRestore{}
	cmd := native.New(env, native.Spec{
		Use: "cluster [FILE] --from URL", Short: "Prepare a node of a new cluster to start from a backup",
		Long: `Prepares a node of a new cluster to start from a backup. FILE is the node's server.properties, and
its data directories must be empty. Run the same command for every node, then start the nodes as
usual. The cluster serves clients at once, and downloads the records in the background.
In a container, omit FILE to use the configuration from the environment.`,
		Example: `brolga restore cluster server.properties --from s3://bucket/prefix --dry-run
brolga restore cluster server.properties --from s3://bucket/prefix --at before-upgrade`,
		Args: r.local.Args, Complete: []native.Names{native.Files}, Effect: native.Changes,
		Run: func(c *native.Call, _ []string) error {
			r.cli, r.env = c, c.Env
			err := r.run()
			return cmp.Or(c.Env.Stopped(), err)
		},
	})
	cmd.PreRunE = checkAt

	flags := cmd.Flags()
	r.from.Register(cmd)
	flags.StringVar(&r.at, "at", "", "a backup's `name`, or a time that selects the last complete backup up to then (default: the newest)")
	flags.Int32SliceVar(&r.brokers, "brokers", nil, "comma-separated `IDs` of the new brokers (default: the voters if they are also brokers, "+
		"otherwise the IDs in the backup)")
	flags.Lookup("brokers").DefValue = "" // keeps "(default [])" out of the help
	flags.StringArrayVar(&r.topics, "topics", nil,
		"restore only the internal topics and whole names that match these comma-separated `regexes`")
	flags.BoolVar(&r.lazy, "lazy", false, "create a test cluster that reads from the backup on demand and never writes to the store")
	flags.BoolVar(&r.noSecurity, "no-security", false, "omit ACLs, roles and SCRAM users")
	flags.BoolVar(&r.skipDiskCheck, "skip-disk-check", false, skipDiskCheckUsage)
	flags.BoolVar(&r.allowDamaged, "allow-damaged", false, allowDamagedUsage)
	r.local.Register(cmd)
	return cmd
}

func (r *clusterRestore) run() error {
	local, err := nodeinfo.LoadLocal(r.env, &r.local)
	switch {
	case err != nil:
		return err
	case !local.Given:
		return native.Usagef("The node's configuration is required: brolga restore cluster server.properties --from URL")
	case r.from.URL == "":
		return native.Usagef("--from is required, for example --from s3://bucket/prefix")
	}

	req := clusterrestore.Request{
		Config: local.Static, FS: vfs.OS, Brokers: r.brokers, Lazy: r.lazy, NoSecurity: r.noSecurity, AllowDamaged: r.allowDamaged,
		NewUUID: func() (id wire.UUID) {
			rand.Read(id[:]) // never fails: see crypto/rand
			return id
		},
	}

	r.topics = slices.DeleteFunc(config.SplitPatterns(r.topics...), func(expr string) bool { return expr == "" })
	// Each expression is also compiled alone, because an invalid one, such as "a)|(b", can be valid as part of the alternation.
	for i, expr := range r.topics {
		if _, err := regexp.Compile(expr); err != nil {
			return native.Usagef("Invalid --topics: %w", err)
		}
		if req.Topics, err = regexp.Compile("^(?:(?:" + strings.Join(r.topics[:i+1], ")|(?:") + "))$"); err != nil {
			return native.Usagef("Invalid --topics: %w", err)
		}
	}

	if err := clusterrestore.CheckEmpty(req.FS, req.Config); err != nil {
		return fmt.Errorf("Nothing was restored: %w.", err)
	}

	store, err := r.from.Open(local.Set())
	if err != nil {
		return err
	}
	store.Env = r.env
	defer store.Close()

	ctx := objstore.WithRetries(r.env.UntilStopped())
	meter := backupstore.NewMeter(r.env)
	if req.Entry, req.Backup, err = store.Select(ctx, r.at); err != nil {
		return err
	}

	req.Store, req.SourceURL = store.Store, store.URL
	req.Verify.Progress = func(p catalog.Progress) { meter.ShowBytes("Checking the backup", p) }
	req.Approve = func(result clusterrestore.Result) error {
		meter.Clear()
		return r.approve(req, result)
	}
	result, err := clusterrestore.Prepare(ctx, req)
	meter.Clear()

	if errors.Is(err, errDryRun) {
		r.env.Outln("\n" + dryRunResult)
		return nil
	}
	if err != nil {
		return fmt.Errorf("Nothing was restored: %w.", backupstore.Advise(err))
	}

	r.cli.Set("changed", true)
	r.env.Outf("\nNode %d is ready to start from backup %s.\n", req.Config.NodeID(), req.Entry.ListedName())
	r.printNextSteps(local.Static, req.Entry, result.Brokers)
	return nil
}

// errDryRun is how approve stops clusterrestore.Prepare in a dry run.
var errDryRun = errors.New("this is a dry run")

// approve prints the plan, and returns nil if it should be carried out.
func (r *clusterRestore) approve(req clusterrestore.Request, result clusterrestore.Result) error {
	disks := diskspace.New(diskspace.Options{
		Space:        diskspace.FromEnv(r.env.Getenv, func(message string) { r.env.Errln(message) }),
		ReserveBytes: req.Config.Long("log.dir.reserve.bytes"),
	})
	var room adminapi.RestoreSpace
	room.Bytes, room.Known = disks.InitialRoom(req.Config.LogDirs()...)

	needed := result.Summary.Downloads[req.Config.NodeID()]
	r.printSummary(req, result, adminapi.DescribeDisk(needed, room))
	switch {
	case room.Known && needed > room.Bytes && !r.skipDiskCheck:
		return errors.New("the node has too little disk space for its replicas. Enlarge log.dirs, add brokers, or select fewer topics with " +
			"--topics. With --skip-disk-check, the records that do not fit are read from the store")
	case r.cli.DryRun:
		return errDryRun
	}
	return nil
}

// printSummary prints the plan and its warnings, and adds them to the JSON result.
func (r *clusterRestore) printSummary(req clusterrestore.Request, result clusterrestore.Result, disk string) {
	summary, entry := result.Summary, req.Entry
	r.env.Outf("Backup:   %s\n", entry.ListedName())
	r.env.Outf("Taken:    %s\n", backupTime(entry.TimeMs))
	r.env.Outf("Data:     %s, %s, %s\n",
		wording.Count(summary.Topics, "topic"), wording.Count(summary.Partitions, "partition"), wording.FormatBytes(summary.Bytes))
	r.env.Outf("Security: %s, %s, %s\n",
		wording.Count(summary.ACLs, "ACL"), wording.Count(summary.Users, "SCRAM user"), wording.Count(summary.Quotas, "quota"))
	r.env.Outf("Brokers:  %s\n", clusterrestore.JoinIDs(result.Brokers))
	r.env.Outf("Disk:     %s\n", disk)
	if len(summary.Retention) > 0 {
		r.env.Outf("Topics keep the settings that they inherited in the source: %s.\n", config.JoinSettings(summary.Retention))
	}

	var warnings []string
	if req.Backup.Defaults == nil {
		warnings = append(warnings, "The backup does not record the defaults for retention.ms, retention.bytes and cleanup.policy in the "+
			"source's server.properties. Topics that inherited them get those of the new brokers, so compare the files before you start.")
	}
	for _, expr := range r.topics {
		re := regexp.MustCompile("^(?:" + expr + ")$") // run has compiled it
		if !slices.ContainsFunc(slices.Collect(req.Backup.Image.Topics()), func(t *metadata.Topic) bool { return re.MatchString(t.Name) }) {
			warnings = append(warnings, fmt.Sprintf("No topic of the backup matches %q.", expr))
		}
	}
	if !entry.Complete {
		warnings = append(warnings, "The backup is incomplete. Transactions and committed offsets may not match the records.")
	}
	if len(summary.Incomplete) > 0 {
		warnings = append(warnings, "Records may be missing from these partitions: "+clusterrestore.Abbreviate(summary.Incomplete)+".")
	}
	for _, option := range [][2]string{{"storage.s3.endpoint", r.from.Endpoint}, {"storage.s3.region", r.from.Region}} {
		key, value := option[0], option[1]
		if value != "" && value != req.Config.String(key) && req.Config.HasRole(config.RoleBroker) {
			warnings = append(warnings, fmt.Sprintf("The broker reads the backup with its own settings. It may need %s=%s.", key, value))
		}
	}
	warnings = append(warnings, summary.Warnings...)

	r.cli.Set("plan", map[string]any{
		"backup": entry.ListedName(), "timeMs": entry.TimeMs, "complete": entry.Complete, "node": req.Config.NodeID(), "brokers": result.Brokers,
		"topics": summary.Topics, "partitions": summary.Partitions, "bytes": summary.Bytes,
		"acls": summary.ACLs, "users": summary.Users, "quotas": summary.Quotas,
		"warnings": warnings,
	})
	if len(warnings) > 0 {
		r.env.Outln("")
	}
	for _, warning := range warnings {
		r.env.Outln("Warning: " + warning)
	}
}

func (r *clusterRestore) printNextSteps(cfg *config.Static, entry catalog.Entry, brokers []int32) {
	var steps []string
	command := strings.Join(append([]string{"brolga server"}, r.local.ServerArgs()...), " ")
	start := "Start the node: " + command
	isOther := func(id int32) bool { return id != cfg.NodeID() }
	voters := cfg.Voters()
	isOnlyNode := len(voters) == 1 && !isOther(voters[0].ID) && !slices.ContainsFunc(brokers, isOther)
	if !cfg.IsStandalone() && !isOnlyNode {
		steps = append(steps, "Run the same command for every other node, with --at "+entry.ListedName()+".")
		start = "Start the nodes, in any order: " + command
	}
	if r.local.File == "" && r.env.ContainerConfig != nil { // the image's entry point formats the directories
		start = "Start each container with the same volume and environment. If CLUSTER_ID is set, it must be a new ID."
	} else if !cfg.IsStandalone() && len(voters) == 0 {
		steps = append(steps, "Format the nodes with kafka-storage format and a new cluster ID, as for any dynamic quorum.")
	}

	steps = append(steps, start, "Restart all clients.")
	if r.lazy {
		steps = append(steps, "Keep the backup: the cluster reads from it, and does not prevent it from expiring.")
	} else {
		steps = append(steps, "Follow the download with brolga restore status -b NEW-BROKER:PORT",
			"Check the applications, then resume retention and backups with brolga restore finish -b NEW-BROKER:PORT")
	}

	r.cli.Set("nextSteps", steps)
	r.env.Outln("\nNext steps:")
	for i, step := range steps {
		r.env.Outf("  %d. %s\n", i+1, step)
	}
}
