package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/backupstore"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/nodeinfo"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const (
	// backupReadTimeout limits the operations that check every object of a backup or a topic.
	backupReadTimeout = time.Hour
	// coordinatorTimeout is how long a command waits for a storage coordinator that responds.
	coordinatorTimeout = 2 * time.Minute
	// The delay between requests grows from minBackupPoll to maxBackupPoll.
	minBackupPoll, maxBackupPoll = 10 * time.Millisecond, 500 * time.Millisecond
)

// backups holds the state of one invocation of `brolga backup`.
type backups struct {
	*storage
	from, to   backupstore.Flags
	all, quick bool
	meter      *backupstore.Meter
	brokers    backupBrokers
	responsive []int32 // the broker that last returned its status, if any
}

// Command returns `brolga backup`.
func Command(env *process.Env) *cobra.Command {
	b := &backups{storage: &storage{env: env}}
	create := b.clusterCommand(b.create, native.Spec{
		Use: "create [NAME]", Short: "Take a backup and wait for it",
		Long: `Takes a consistent backup of the cluster and waits until it is complete. Only records that no
earlier backup has are uploaded. A backup with a NAME never expires. The exit code is 0 only if the
backup is complete.`,
		Example: `brolga backup create
brolga backup create before-upgrade`,
		Args: cobra.MaximumNArgs(1),
	})

	remove := b.clusterCommand(b.delete, native.Spec{
		Use: "delete NAME", Short: "Delete a backup",
		Long:    `Deletes a backup. Garbage collection later deletes the objects that no other backup needs.`,
		Example: "brolga backup delete before-upgrade --dry-run",
		Args:    cobra.ExactArgs(1), Complete: []native.Names{native.Backups}, Effect: native.Destroys,
	})

	list := b.storeCommand(b.list, native.Spec{
		Use: "list", Short: "List the backups",
		Long: `Lists the backups that a running cluster has registered or, with --from or --config, those in a
store. Times are in UTC.`,
		Example: `brolga backup list

# Without a running cluster
brolga backup list --from s3://bucket/prefix`,
	})

	verify := b.storeCommand(b.verify, native.Spec{
		Use: "verify [NAME|TIME]", Short: "Check that a backup is intact",
		Long: `Downloads a backup, by default the newest complete one, and checks every byte. A TIME selects the
last complete backup up to then. The exit code is 1 if anything is missing or corrupt. The
cluster confirms the result in its own store, and sets or clears the
backup's damage flag. With --from or --config, a cluster takes part only if
--bootstrap-server or --profile names it.`,
		Example: `brolga backup verify
brolga backup verify --all --quick --from s3://bucket/prefix`,
		Args: cobra.MaximumNArgs(1), Complete: []native.Names{native.Backups},
	})
	verify.Flags().BoolVar(&b.all, "all", false, "verify all backups; shared objects are downloaded once")
	verify.Flags().BoolVar(&b.quick, "quick", false, "read only the manifests, and check that the other objects exist")

	duplicate := b.storeCommand(b.copy, native.Spec{
		Use: "copy [NAME|TIME] --to URL", Short: "Copy backups to another store",
		Long: `Copies the complete backups that another store lacks, or the selected one. It verifies what it
copies, overwrites and deletes nothing, and continues where an interrupted copy stopped. The copy
can be restored without the original.`,
		Example: "brolga backup copy --to s3://offsite/prefix",
		Args:    cobra.MaximumNArgs(1), Complete: []native.Names{native.Backups},
	})
	f := duplicate.Flags()
	f.StringVar(&b.to.URL, "to", "", "`URL` of the destination, in the same form as --from")
	f.StringVar(&b.to.Endpoint, "to-endpoint", "", "`URL` of the destination's server (default: that of the source)")
	f.StringVar(&b.to.Region, "to-region", "", "`region` of the destination's bucket")
	f.StringVar(&b.to.ConfigFile, "to-config", "", "properties `file` with the destination's storage.* keys, such as its credentials")

	return native.Family("backup", "Take, verify and copy backups", create, list, remove, verify, duplicate)
}

// clusterCommand returns a command that needs a running cluster, unless spec.Local says otherwise.
func (b *backups) clusterCommand(run func([]string) error, spec native.Spec) *cobra.Command {
	return b.command(func(args []string) error {
		if b.view != nil {
			b.brokers = viewBrokers{b.view}
		}

		b.meter = backupstore.NewMeter(b.env)
		defer b.meter.Clear()
		return run(args)
	}, spec)
}

// storeCommand returns a command that needs no cluster if it is given a store.
func (b *backups) storeCommand(run func([]string) error, spec native.Spec) *cobra.Command {
	spec.Local = func(*native.Call, []string) bool { return b.from.Given() }
	cmd := b.clusterCommand(run, spec)
	cmd.PreRunE = func(cmd *cobra.Command, _ []string) error {
		if !b.from.Given() && (cmd.Flags().Changed("from") || cmd.Flags().Changed("config")) {
			return native.Usagef("--from or --config is empty") // an unset shell variable must not select the cluster's store
		}
		return nil
	}

	b.from.Register(cmd)
	b.from.RegisterConfig(cmd)
	return cmd
}

// backupBrokers sends the operations on backups to a cluster's brokers.
type backupBrokers interface {
	// ids returns the brokers, starting with the one that is most likely to be reachable.
	ids() []int32
	status(ctx context.Context, broker int32) (*adminapi.BackupStatus, error)
	create(ctx context.Context, broker int32, name string) (*adminapi.BackupJob, error)
	delete(ctx context.Context, broker int32, name string) error
}

// viewBrokers implements backupBrokers with the Admin API.
type viewBrokers struct{ view *nodeinfo.ClusterView }

func (v viewBrokers) ids() []int32 {
	ids := slices.Concat(v.view.Cluster.IDs(), v.view.Fenced)
	if i := slices.Index(ids, v.view.AdminBroker()); i > 0 {
		ids[0], ids[i] = ids[i], ids[0]
	}
	return ids
}

func (v viewBrokers) status(ctx context.Context, broker int32) (*adminapi.BackupStatus, error) {
	return callBroker[adminapi.BackupStatus](ctx, v.view, broker, v.view.Timeout, adminapi.BackupStatusOperation, nil)
}

func (v viewBrokers) create(ctx context.Context, broker int32, name string) (*adminapi.BackupJob, error) {
	req := adminapi.CreateBackup{Name: name}
	return callBroker[adminapi.BackupJob](ctx, v.view, broker, v.view.Timeout, adminapi.BackupCreateOperation, req)
}

func (v viewBrokers) delete(ctx context.Context, broker int32, name string) error {
	_, err := callBroker[struct{}](ctx, v.view, broker, storageTimeout, adminapi.BackupDeleteOperation, adminapi.BackupQuery{Name: name})
	return err
}

// isRejection reports whether a broker has responded with an error that retrying will not fix.
func isRejection(err error) bool {
	e, ok := errors.AsType[*wire.Error](err)
	return ok && e.Code != wire.NotCoordinator
}

// clusterStatus returns the coordinator's status or, if that broker does not respond, another one's. It also returns the broker.
func (b *backups) clusterStatus() (status *adminapi.BackupStatus, broker int32, err error) {
	err = errors.New("The cluster has no brokers.")
	for _, broker = range slices.Compact(slices.Concat(b.responsive, b.brokers.ids())) {
		status, err = b.brokers.status(b.ctx, broker)
		if err == nil || isRejection(err) || b.ctx.Err() != nil {
			break
		}
	}

	if err == nil && status.Coordinator >= 0 && status.Coordinator != broker {
		if own, err := b.brokers.status(b.ctx, status.Coordinator); err == nil {
			status, broker = own, status.Coordinator
		}
	}

	if err == nil {
		b.responsive = []int32{broker}
	}
	return status, broker, err
}

// errPending makes withCoordinator repeat a step that has made progress.
var errPending = errors.New("pending")

// withCoordinator calls step with the coordinator's status until it succeeds or is rejected. It retries other errors, and follows a
// change of the coordinator, for up to coordinatorTimeout after the last errPending.
func (b *backups) withCoordinator(step func(*adminapi.BackupStatus) error) error {
	// Until backups have been available once, a reason why they are not is final.
	wasAvailable := false
	lastProgress := b.env.Now()
	for delay := minBackupPoll; ; delay = min(delay*3/2, maxBackupPoll) {
		status, broker, err := b.clusterStatus()
		switch {
		case err != nil: // handled below, like an error of step
		case status.Unavailable != "" && !wasAvailable:
			return errors.New(status.Unavailable)
		case status.Unavailable != "":
			err = errors.New(status.Unavailable) // all brokers may be fenced for a moment
		case status.Coordinator != broker:
			wasAvailable = true
			err = fmt.Errorf("broker %d does not respond", status.Coordinator)
		default:
			wasAvailable = true
			err = step(status)
		}

		switch {
		case err == nil || isRejection(err):
			return err
		case errors.Is(err, errPending):
			lastProgress = b.env.Now()
		case b.env.Now().Sub(lastProgress) > coordinatorTimeout:
			return fmt.Errorf("Failed to reach the storage coordinator: %w", err)
		default:
			b.meter.Show("Waiting for the storage coordinator")
		}

		if err := sched.Sleep(b.ctx, delay); err != nil {
			return err
		}
	}
}

// callCoordinator runs an idempotent operation that reads from the store, and waits while the coordinator is busy with another.
func callCoordinator[T any](b *backups, progress, operation string, arguments any) (result *T, err error) {
	err = b.withCoordinator(func(status *adminapi.BackupStatus) (err error) {
		b.meter.Show(progress)
		result, err = callBroker[T](b.ctx, b.view, status.Coordinator, backupReadTimeout, operation, arguments)
		if errors.Is(err, wire.ThrottlingQuotaExceeded) {
			progress = "Waiting for another request to finish"
			return errPending
		}
		return err
	})
	b.meter.Clear()
	return result, err
}

var errEmptyName = errors.New("The name of the backup is empty. Run brolga backup list to see the names.")

// findBackup returns the registered backup with a name, or nil.
func findBackup(status *adminapi.BackupStatus, name string) *adminapi.Backup {
	if i := slices.IndexFunc(status.Backups, func(b adminapi.Backup) bool { return b.Name == name }); i >= 0 {
		return &status.Backups[i]
	}
	return nil
}

// awaitBackup starts a job and waits for it to end. It starts another if the coordinator changes.
func (b *backups) awaitBackup(name string) (job *adminapi.BackupJob, err error) {
	var wasUnused bool              // no backup had the name at first
	var registered *adminapi.Backup // by a coordinator that failed before reporting it
	err = b.withCoordinator(func(status *adminapi.BackupStatus) (err error) {
		if job != nil {
			i := slices.IndexFunc(status.Jobs, func(j adminapi.BackupJob) bool { return j.ID == job.ID })
			// A broker that becomes the coordinator again still lists the jobs that it has abandoned.
			if i >= 0 && (status.Jobs[i].Error == "" || !status.Jobs[i].Done || status.Jobs[i].StartedMs >= status.ScheduledSinceMs) {
				if job = &status.Jobs[i]; job.Done {
					return nil
				}
				b.meter.Show(describeJob(job))
				return errPending
			}
		}

		found := findBackup(status, name)
		if found != nil && wasUnused {
			// The backup may not be published yet. A new coordinator catches up on that before it runs a job.
			registered, name = found, ""
		}
		wasUnused = wasUnused || found == nil

		job, err = b.brokers.create(b.ctx, status.Coordinator, name)
		if found == nil && errors.Is(err, wire.DuplicateResource) {
			return errors.New(err.Error()) // it was registered after the status was read, so look again
		}
		return cmp.Or(err, errPending)
	})

	if err == nil && registered != nil && job.Error == "" {
		job.Backup = registered
	}
	return job, err
}

func describeJob(j *adminapi.BackupJob) string {
	text := fmt.Sprintf("Backup: %s, %d of %d partitions, %s uploaded", j.Phase, j.PartitionsDone, j.Partitions,
		wording.FormatBytes(j.UploadedBytes))
	if j.Error != "" {
		text += fmt.Sprintf(" (attempt %d, after: %s)", j.Attempt, j.Error)
	}
	return text
}

func (b *backups) create(args []string) error {
	began := b.env.Now()
	job, err := b.awaitBackup(firstArg(args))
	b.meter.Clear()
	if b.ctx.Err() != nil && job != nil {
		b.env.Errln("The cluster continues to take the backup. Run brolga backup list to see the result.")
	}
	if err != nil {
		return err
	}

	if b.cli.JSON {
		if err := b.cli.Result(job); err != nil {
			return err
		}
	}

	switch {
	case job.Backup == nil:
		return fmt.Errorf("The backup failed: %s.", job.Error)
	case !job.Backup.Complete || job.Error != "":
		return fmt.Errorf("The backup is incomplete: %s. What could be uploaded was saved as %s. Fix the cause and run the command again.",
			job.Error, job.Backup.Name)
	case !b.cli.JSON:
		b.env.Outf("Created backup %s of %s: %s, %s uploaded in %s.\n", job.Backup.Name, backupTime(job.Backup.TimeMs),
			wording.Count(job.Partitions, "partition"), wording.FormatBytes(job.UploadedBytes), b.env.Now().Sub(began).Round(10*time.Millisecond))
	}

	if job.Warning != "" {
		b.env.Errln("Warning: " + job.Warning)
	}
	return nil
}

func firstArg(args []string) string {
	if len(args) == 0 {
		return ""
	}
	return args[0]
}

func (b *backups) delete(args []string) error {
	name := args[0]
	b.cli.Set("name", name)
	status, _, err := b.clusterStatus()
	if err != nil {
		return err
	}

	// The coordinator also deletes a backup that is published but not registered.
	found := findBackup(status, name)
	if found != nil {
		b.env.Outf("Backup %s of %s will be deleted permanently.\n", name, backupTime(found.TimeMs))
		usable := func(other adminapi.Backup) bool { return other.Complete && !other.Damaged }
		if usable(*found) && !slices.ContainsFunc(status.Backups, func(o adminapi.Backup) bool { return o.ID != found.ID && usable(o) }) {
			b.env.Outln("It is the cluster's only complete backup.")
		}
	} else if !b.cli.Yes || b.cli.DryRun {
		b.env.Outf("The cluster has not registered a backup named %s. If its store has one, that will be deleted permanently.\n", name)
	}
	if proceed, err := b.cli.Confirm("Delete the backup?"); !proceed {
		return err
	}

	uncertain := false
	err = b.withCoordinator(func(status *adminapi.BackupStatus) error {
		err := b.brokers.delete(b.ctx, status.Coordinator, name)
		if uncertain && errors.Is(err, wire.ResourceNotFound) {
			return nil
		}
		uncertain = found != nil // the request may have taken effect although it failed
		return err
	})
	b.meter.Clear()

	if err == nil {
		b.cli.Set("changed", true)
		b.env.Outf("Deleted backup %s.\n", name)
	}
	return err
}
