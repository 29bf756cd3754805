package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/errgroup"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

func (t *routeTable) backups() {
	t.tag = backupsTag
	const c = "/clusters/{cluster}"
	t.get(c+"/backups", "listBackups", "List the backups, with the progress of backup jobs and restores.", noInput((*call).backups))
	t.post(c+"/backups", "createBackup", "Start a backup. The job runs in the cluster.", change((*call).createBackup))
	t.get(c+"/backups/topics", "listBackupTopics", "List the topics in a backup, or the deleted topics that can be restored.",
		withQuery((*call).backupTopics))
	t.post(c+"/restore/topic", "restoreTopic", "Restore a topic from a backup under an unused name. This can take minutes.",
		change((*call).restoreTopic))
	t.post(c+"/restore/finish", "finishRestore", "Resume retention and offset expiry for all restored topics.",
		changeWithoutBody((*call).finishRestore))
}

const (
	// backupStatusTimeout limits the operations that do not access the object store.
	backupStatusTimeout = 5 * time.Second
	// backupReadTimeout limits those that do, and maxBackupReads is the number of them that may run at a time.
	backupReadTimeout = 10 * time.Minute
	maxBackupReads    = 8
)

var (
	// plainName matches the names of topics and backups. The brokers apply further rules.
	plainName = regexp.MustCompile(`^[A-Za-z0-9._-]{1,249}$`)
	// backupName matches the names that an operator can give to a backup.
	backupName = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9._-]{0,99}$`)
)

func checkPlainName(field, name string) error {
	if !plainName.MatchString(name) {
		return failure.Invalid(field, "Use up to 249 ASCII letters, digits, '.', '_' and '-'.")
	}
	return nil
}

// adminError converts a rejection by the Admin API to a Kafka error with the broker's message, which names any missing ACL.
func adminError(err error) error {
	if !errors.As(err, new(*wire.Error)) {
		return err
	}

	f, _ := failure.Explain(err)
	f.NamesACL = true
	return f
}

func callAdmin[T any](ctx context.Context, cluster *cluster, broker int32, operation string, arguments any) (*T, error) {
	ctx, cancel := context.WithTimeout(ctx, backupStatusTimeout)
	defer cancel()
	result, err := adminapi.Call[T](ctx, cluster.Client.Broker(int(broker)), operation, arguments)
	return result, adminError(err)
}

// callAnyBroker runs an operation without arguments on the first broker that responds. It tries at most three.
func callAnyBroker[T any](
	ctx context.Context, cluster *cluster, m *clusterinfo.Metadata, operation string,
) (result *T, broker int32, err error) {
	const maxTries = 3
	online := slices.DeleteFunc(slices.Clone(m.Brokers), func(b clusterinfo.Broker) bool { return !b.Online })

	err = context.DeadlineExceeded // the result if no broker is online
	for _, b := range online[:min(len(online), maxTries)] {
		broker = b.ID
		result, err = callAdmin[T](ctx, cluster, b.ID, operation, nil)
		if _, rejected := errors.AsType[*failure.Error](err); err == nil || rejected {
			break // a rejection is also a response
		}
	}
	return result, broker, err
}

// readBackup runs a slow operation on the storage coordinator. It uses a connection of its own, because later requests on the
// cluster's shared one would wait for it.
func readBackup[T any](c *call, cluster *cluster, coordinator int32, operation string, arguments any) (*T, error) {
	defer c.server.backupReads.Add(-1)
	if c.server.backupReads.Add(1) > maxBackupReads {
		return nil, failure.TooMany("The console is reading too many backups. Try again in a moment.")
	}

	client, err := kgo.NewClient(append(adminapi.ClientOptions(), cluster.ClientOptions...)...)
	if err != nil {
		return nil, err
	}
	defer client.Close()

	// The response may be written much later than usual. The error is ignored for httptest.ResponseRecorder, which has no deadlines.
	_ = http.NewResponseController(c.w).SetWriteDeadline(time.Now().Add(backupReadTimeout + responseTimeout))
	ctx, cancel := context.WithTimeout(c, backupReadTimeout)
	defer cancel()

	result, err := adminapi.Call[T](ctx, client.Broker(int(coordinator)), operation, arguments)
	return result, adminError(err)
}

// backupState is a cluster and its backups.
type backupState struct {
	*adminapi.BackupStatus
	cluster *cluster
	meta    *clusterinfo.Metadata
	// broker reported the status. It is the storage coordinator, unless that is missing or failed with coordinatorErr.
	broker         int32
	coordinatorErr error
}

// findBackups returns the backup status, from the storage coordinator if it responds, and otherwise from another broker.
func (c *call) findBackups() (state backupState, err error) {
	state.cluster = c.cluster
	if state.meta, err = state.cluster.Metadata(c); err != nil {
		return state, err
	}
	state.BackupStatus, state.broker, err = callAnyBroker[adminapi.BackupStatus](c, state.cluster, state.meta, adminapi.BackupStatusOperation)
	if err != nil || state.Coordinator < 0 || state.Coordinator == state.broker {
		return state, err
	}

	status, err := callAdmin[adminapi.BackupStatus](c, state.cluster, state.Coordinator, adminapi.BackupStatusOperation, nil)
	state.coordinatorErr = err
	if err == nil {
		state.BackupStatus, state.broker = status, state.Coordinator
	}
	return state, nil
}

// findBackupCoordinator is like findBackups, but fails unless the storage coordinator responds.
func (c *call) findBackupCoordinator() (backupState, error) {
	s, err := c.findBackups()
	if err == nil && s.Coordinator < 0 {
		err = failure.Invalid("", s.Unavailable)
	}
	return s, cmp.Or(err, s.coordinatorErr)
}

func backupView(b adminapi.Backup) view.Backup {
	return view.Backup{Name: b.Name, Named: b.Named, At: jsontype.Millis(b.TimeMs), Complete: b.Complete, Damaged: b.Damaged}
}

func (c *call) backups() (result view.Backups, _ error) {
	state, err := c.findBackups()
	if f, ok := errors.AsType[*failure.Error](err); ok && f.Status == http.StatusNotImplemented {
		return view.Backups{Unsupported: true}, nil
	} else if err != nil {
		return result, err
	}

	result = view.Backups{URL: state.URL, Unavailable: state.Unavailable, IntervalMs: jsontype.Int64(state.IntervalMs)}
	if b := state.LastGood(); b != nil {
		result.LastGood = jsontype.Millis(b.TimeMs)
	}
	for _, b := range slices.Backward(state.Backups) {
		result.Backups = append(result.Backups, backupView(b))
	}

	// The page shows the running jobs, and the last finished one if it has failed.
	for _, job := range state.Jobs {
		if job.Done {
			result.Jobs = slices.DeleteFunc(result.Jobs, func(earlier view.BackupJob) bool { return earlier.Done })
		}
		if !job.Done || job.Error != "" {
			result.Jobs = append(result.Jobs, view.BackupJob{
				ID: job.ID, Name: job.Name, Started: jsontype.Millis(job.StartedMs), Phase: job.Phase, Attempt: job.Attempt, Partitions: job.Partitions,
				PartitionsDone: job.PartitionsDone, UploadedBytes: jsontype.Int64(job.UploadedBytes), Done: job.Done, Error: job.Error,
			})
		}
	}

	if state.coordinatorErr != nil {
		result.Warnings = []string{fmt.Sprintf("Broker %d, which takes the backups, did not report its jobs.", state.Coordinator)}
	}
	if state.StorageID != "" { // otherwise, nothing has ever been restored
		c.addRestoreProgress(&result, &state)
	}
	return result, nil
}

// addRestoreProgress combines the brokers' views. Of the values that every broker reports, it takes the least advanced.
func (c *call) addRestoreProgress(result *view.Backups, state *backupState) {
	const concurrency = 8
	ctx, cancel := context.WithTimeout(c, backupStatusTimeout)
	defer cancel()

	statuses := make([]*adminapi.RestoreStatus, len(state.meta.Brokers))
	var calls errgroup.Group
	calls.SetLimit(concurrency)
	for i, b := range state.meta.Brokers {
		if b.Online {
			calls.Go(func() (err error) {
				statuses[i], err = callAdmin[adminapi.RestoreStatus](ctx, state.cluster, b.ID, adminapi.RestoreStatusOperation, nil)
				return err
			})
		}
	}
	_ = calls.Wait() // a broker that failed has no status

	total := &result.Restore
	var missing []string
	for i, status := range statuses {
		id := state.meta.Brokers[i].ID
		if status == nil {
			missing = append(missing, fmt.Sprintf("Broker %d did not report its downloads.", id))
			continue
		}
		total.Source = cmp.Or(total.Source, status.SourceURL)
		total.Lazy = total.Lazy || status.Lazy
		total.SuspendedTopics = max(total.SuspendedTopics, status.SuspendedTopics)
		total.Partitions = max(total.Partitions, status.Partitions)
		total.DownloadBytes += jsontype.Int64(status.DownloadBytes)
		total.CopyBytes = max(total.CopyBytes, jsontype.Int64(status.CopyBytes))
		if status.Error != "" {
			total.Errors = append(total.Errors, fmt.Sprintf("Broker %d: %s.", id, status.Error))
		}
	}

	if total.Partitions > 0 && !total.Lazy {
		result.Warnings = append(result.Warnings, missing...)
	}
}

func (c *call) createBackup(in view.NewBackup) (jsontype.Done, error) {
	words := []string{"backup", "create"}
	if in.Name != "" {
		if !backupName.MatchString(in.Name) {
			return jsontype.Done{}, failure.Invalid("name", "Start with a letter, and use up to 100 ASCII letters, digits, '.', '_' and '-'.")
		}
		words = append(words, in.Name)
	}

	state, err := c.findBackupCoordinator()
	switch {
	case err != nil:
		return jsontype.Done{}, err
	case state.Unavailable != "":
		return jsontype.Done{}, failure.Invalid("", state.Unavailable)
	case slices.ContainsFunc(state.Backups, func(b adminapi.Backup) bool { return b.Name == in.Name }):
		return jsontype.Done{}, failure.Invalid("name", "A backup with this name already exists.")
	}

	done := jsontype.Done{DryRun: c.DryRun, Command: state.cluster.BrolgaCommand(words...).String(), Message: "A backup will be started."}
	if c.DryRun {
		return done, nil
	}

	req := adminapi.CreateBackup(in)
	if _, err := callAdmin[adminapi.BackupJob](c, state.cluster, state.broker, adminapi.BackupCreateOperation, req); err != nil {
		return jsontype.Done{}, err
	}

	done.Message = "A backup was started."
	if in.Name != "" {
		done.Message = fmt.Sprintf("Backup %s was started.", in.Name)
	}
	c.LogChange(history.Event{Sentence: done.Message})
	return done, nil
}

func (c *call) backupTopics(query view.BackupTopicQuery) (list view.BackupTopics, _ error) {
	if err := checkPlainName("backup", query.Backup); query.Backup != "" && err != nil { // the name is optional
		return list, err
	}

	state, err := c.findBackupCoordinator()
	if err != nil {
		return list, err
	}

	// The page asks for the list as soon as it opens, so spare the broker from logging a denial.
	if state.cluster.AuthorizedOperations(c, auth.Cluster, "").Denies(auth.Alter) {
		return list, failure.Forbidden(failure.Need("ALTER", "the cluster"))
	}
	result, err := readBackup[adminapi.BackupTopics](c, state.cluster, state.broker, adminapi.BackupTopicsOperation,
		adminapi.BackupQuery{Name: query.Backup})
	if err != nil {
		return list, err
	}

	for _, t := range result.Topics {
		list.Topics = append(list.Topics, view.BackupTopic{
			Name: t.Topic, Partitions: t.Partitions, Bytes: jsontype.Int64(t.Bytes), Deleted: t.Deleted, Excluded: t.Excluded,
			Backup: backupView(t.Backup), ID: t.TopicID,
		})
	}
	return list, nil
}

func (c *call) restoreTopic(in view.RestoreTopic) (done view.RestorePlan, _ error) {
	if err := cmp.Or(checkPlainName("backup", in.Backup), checkPlainName("topic", in.Topic), checkPlainName("as", in.As)); err != nil {
		return done, err
	}
	state, err := c.findBackupCoordinator()
	if err != nil {
		return done, err
	}

	line := state.cluster.BrolgaCommand("restore", "topic").Add("--at", in.Backup, "--as="+in.As)
	if in.WithOffsets {
		line.Add("--with-offsets")
	}
	// Without the separator, a name that starts with a hyphen would be parsed as an option.
	if strings.HasPrefix(in.Topic, "-") {
		line.Add("--")
	}
	done.Done = jsontype.Done{DryRun: c.DryRun, Command: line.Add(in.Topic).String(), Message: fmt.Sprintf("Topic %s will be created.", in.As)}

	req := adminapi.RestoreTopic{Topic: in.Topic, At: in.Backup, As: in.As, WithOffsets: in.WithOffsets}
	if c.DryRun {
		// The request itself is left to the broker, which accepts it if it repeats an interrupted one.
		if _, err := state.meta.Topic(in.As); err == nil {
			return done, failure.Invalid("as", "A topic with this name exists, and a restore never overwrites a topic.")
		}
		plan, err := readBackup[adminapi.RestorePlan](c, state.cluster, state.broker, adminapi.RestorePlanOperation, req)
		if err != nil {
			return done, err
		}

		for _, fact := range plan.Facts() {
			done.Facts = append(done.Facts, view.RestoreFact{Label: fact[0], Value: fact[1]})
		}
		done.Blocked, done.Warnings = plan.Blocked, plan.Warnings
		return done, nil
	}

	result, err := readBackup[adminapi.RestoredTopic](c, state.cluster, state.broker, adminapi.RestoreTopicOperation, req)
	if err != nil {
		return done, err
	}

	done.Message = fmt.Sprintf("Topic %s was restored from backup %s (%s).", in.As, result.Backup.Name, wording.FormatBytes(result.Bytes))
	if in.WithOffsets {
		done.Message += fmt.Sprintf(" Groups with restored offsets: %d.", len(result.Groups))
	}
	done.Warnings = result.Warnings

	c.LogChange(history.Event{Sentence: done.Message, Topic: in.As})
	state.cluster.AwaitRefresh(c, state.cluster.Meta)
	return done, nil
}

func (c *call) finishRestore() (done view.RestoreFinish, _ error) {
	state, err := c.findBackups()
	if err != nil {
		return done, err
	}

	done.Done = jsontype.Done{DryRun: c.DryRun, Command: state.cluster.BrolgaCommand("restore", "finish").String(),
		Message: "Restored records and committed offsets that are older than their retention time will be permanently deleted."}
	if c.DryRun {
		done.Deletions = c.restoreDeletions(&state)
		return done, nil
	}

	if _, err := callAdmin[adminapi.RestoreFinished](c, state.cluster, state.broker, adminapi.RestoreFinishOperation, nil); err != nil {
		return done, err
	}

	done.Message = "Retention has resumed for all restored topics."
	c.LogChange(history.Event{Sentence: done.Message})
	return done, nil
}

// restoreDeletions describes what retention will delete. The partitions of a broker that does not report are shown as unavailable.
func (c *call) restoreDeletions(state *backupState) []string {
	reports := make([]*adminapi.RestoreExpiry, len(state.meta.Brokers))
	var calls errgroup.Group
	calls.SetLimit(maxBackupReads)
	for i, b := range state.meta.Brokers {
		if b.Online {
			calls.Go(func() (err error) {
				reports[i], err = callAdmin[adminapi.RestoreExpiry](c, state.cluster, b.ID, adminapi.RestoreExpiryOperation, nil)
				return err
			})
		}
	}
	_ = calls.Wait() // a broker that failed has no report

	return adminapi.DescribeExpiry(slices.DeleteFunc(reports, func(r *adminapi.RestoreExpiry) bool { return r == nil }))
}

// backupsTag is the tag of the routes that need the object store.
const backupsTag = "backups"
