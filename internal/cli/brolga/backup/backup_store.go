package backup

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/backupstore"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
)

// openStore returns the store that the options name, or else that of the cluster, with its backups.
func (b *backups) openStore() (*backupstore.Store, []catalog.Entry, error) {
	defaults := map[string]string{}
	if !b.from.Given() {
		status, broker, err := b.clusterStatus()
		switch {
		case err != nil:
			return nil, nil, err
		case status.URL == "":
			return nil, nil, errors.New("The cluster has no object store. Set storage.url on every broker, or specify a store with --from.")
		case status.StorageID == "":
			return nil, nil, errors.New("The cluster has no backups. Take one with brolga backup create.")
		}

		b.from.URL, b.from.StorageID = status.URL, cmp.Or(b.from.StorageID, status.StorageID)
		// Without the permission to describe configs, the options and the environment must name the endpoint.
		// An Azure endpoint is never taken from the broker, because it would receive this user's token.
		configs, _ := b.view.BrokerConfigs(broker, "storage.s3.endpoint", "storage.s3.region", "storage.s3.path.style")
		for _, c := range configs {
			if c.Value != nil && *c.Value != "" {
				defaults[c.Name] = *c.Value
			}
		}
		if os.Getenv("AWS_ENDPOINT_URL_S3") != "" || os.Getenv("AWS_ENDPOINT_URL") != "" {
			delete(defaults, "storage.s3.endpoint") // this host may reach the store at another address than the brokers
		}
	}

	store, err := b.from.Open(defaults)
	if err != nil {
		return nil, nil, err
	}
	store.Env = b.env

	entries, err := store.Backups(b.ctx)
	if err != nil {
		store.Close()
		return nil, nil, err
	}
	return store, entries, nil
}

// listedBackup is an element of the JSON output of `brolga backup list`. A cluster reports only the embedded fields and StorageID.
type listedBackup struct {
	adminapi.Backup
	StorageID  string `json:"storageId"`
	ClusterID  string `json:"clusterId,omitempty"`
	Export     bool   `json:"export,omitempty"`
	Topics     int    `json:"topics,omitempty"`
	Partitions int    `json:"partitions,omitempty"`
	Bytes      int64  `json:"bytes,omitempty"`
	// Error explains why the descriptor is unreadable.
	Error string `json:"error,omitempty"`
}

// cells returns the name, time and state of a backup, separated by tabs.
func (l listedBackup) cells() string {
	when, state := "unknown", "incomplete"
	if l.TimeMs > 0 {
		when = backupTime(l.TimeMs)
	}

	switch {
	case l.Damaged:
		state = "damaged"
	case l.Error != "":
		state = "newer format"
	case l.Export:
		state = "metadata export"
	case l.Complete:
		state = "complete"
	}
	return l.Name + "\t" + when + "\t" + state
}

func (b *backups) list([]string) error {
	if b.from.Given() {
		return b.listStore()
	}

	status, _, err := b.clusterStatus()
	if err != nil {
		return err
	}

	listed := []listedBackup{}
	rows := []string{"NAME\tTIME\tSTATE"}
	for _, backup := range status.Backups {
		l := listedBackup{Backup: backup, StorageID: status.StorageID}
		listed = append(listed, l)
		rows = append(rows, l.cells())
	}
	if b.cli.JSON {
		return b.cli.Result(listed)
	}

	b.env.Outf("Store: %s\n", cmp.Or(status.URL, "not set"))
	if status.StorageID != "" {
		b.env.Outf("Storage ID: %s\n", status.StorageID)
	}
	if status.IntervalMs > 0 {
		b.env.Outf("Schedule: every %s\n\n", wording.FormatDuration(time.Duration(status.IntervalMs)*time.Millisecond))
	} else {
		b.env.Outf("Schedule: none; set backup.interval.ms\n\n")
	}

	if len(listed) > 0 {
		native.PrintRows(b.env, rows)
	} else if status.Unavailable == "" {
		b.env.Outln("The cluster has no backups. Take one with brolga backup create.")
	}

	for _, job := range status.Jobs {
		if !job.Done {
			b.env.Outln(describeJob(&job))
		}
	}
	if status.Unavailable != "" {
		b.env.Outln("No backup can be taken. " + status.Unavailable)
	}
	return nil
}

// listStore lists the backups in the store that the options name. It fails, after printing them, if any is unreadable.
func (b *backups) listStore() error {
	store, entries, err := b.openStore()
	if err != nil {
		return err
	}
	defer store.Close()

	// Only the cluster knows what its checks have found to be missing.
	status := new(adminapi.BackupStatus)
	if b.brokers != nil {
		if status, _, err = b.clusterStatus(); err != nil {
			return err
		}
	}

	sameStore := strings.TrimRight(status.URL, "/") == strings.TrimRight(store.URL, "/")
	listed := []listedBackup{}
	var problems []string
	for _, entry := range entries {
		backup := listedBackup{
			StorageID: entry.StorageID.String(), ClusterID: entry.ClusterID, Export: entry.Export, Topics: entry.Topics,
			Partitions: entry.Partitions, Bytes: entry.Bytes,
			Backup: adminapi.Backup{
				ID: entry.ID.String(), Name: entry.ListedName(), Named: entry.Name != "", TimeMs: entry.TimeMs, Complete: entry.Complete,
			},
		}
		flagged := slices.ContainsFunc(status.Backups, func(r adminapi.Backup) bool { return r.ID == backup.ID && r.Damaged })
		backup.Damaged = errors.Is(entry.Err, catalog.ErrDamaged) || (sameStore && flagged)
		if entry.Err != nil {
			backup.Error = entry.Err.Error()
			problems = append(problems, fmt.Sprintf("Backup %s is unreadable: %v.", backup.Name, entry.Err))
		}
		listed = append(listed, backup)
	}

	switch {
	case b.cli.JSON:
		if err := b.cli.Result(listed); err != nil {
			return err
		}
	case len(listed) == 0:
		b.env.Outf("There are no backups in %s. The URL must be the cluster's storage.url, without the storage ID.\n", store.URL)
	default:
		b.env.Outf("Store: %s\n", store.URL)
		b.printStored(listed)
	}

	if len(problems) > 0 {
		return native.ErrorOf(problems...)
	}
	return nil
}

// printStored prints a table for each storage ID.
func (b *backups) printStored(listed []listedBackup) {
	for len(listed) > 0 {
		id, cluster := listed[0].StorageID, ""
		rows := []string{"NAME\tTIME\tSTATE\tTOPICS\tPARTITIONS\tSIZE"}
		for ; len(listed) > 0 && listed[0].StorageID == id; listed = listed[1:] {
			l, sizes := listed[0], "-\t-\t-"
			if !l.Export && l.Error == "" {
				cluster = " (cluster " + l.ClusterID + ")"
				sizes = fmt.Sprintf("%d\t%d\t%s", l.Topics, l.Partitions, wording.FormatBytes(l.Bytes))
			}
			rows = append(rows, l.cells()+"\t"+sizes)
		}
		b.env.Outf("\nStorage ID: %s%s\n", id, cluster)
		native.PrintRows(b.env, rows)
	}
}

// eachBackup calls process for the entries, newest first, and prints the text that it returns. It continues after a damaged
// backup, and returns the number of them. If skipExpired is set, a backup that has disappeared is not an error.
func (b *backups) eachBackup(entries []catalog.Entry, skipExpired bool, process func(catalog.Entry) (string, error)) (failed int, _ error) {
	for _, entry := range slices.Backward(entries) {
		text, err := process(entry)
		b.meter.Clear()
		damage, hasProblems := errors.AsType[*catalog.DamageError](err)
		switch {
		case err == nil:
			b.env.Outf("%s: %s\n", entry.ListedName(), text)
		case errors.Is(err, catalog.ErrNotFound) && skipExpired:
			b.env.Outf("%s: skipped, because it has just expired or been deleted\n", entry.ListedName())
		case hasProblems:
			failed++
			b.env.Outf("%s: DAMAGED\n", entry.ListedName())
			for _, p := range damage.Problems {
				b.env.Outf("  %v\n", p)
			}
		case errors.Is(err, catalog.ErrDamaged), errors.Is(err, catalog.ErrNewerFormat):
			failed++
			b.env.Outf("%s: UNREADABLE: %v\n", entry.ListedName(), err)
		default:
			return failed, fmt.Errorf("backup %s: %w", entry.ListedName(), backupstore.Advise(err))
		}
		_ = b.env.Flush() // like the rest of the output, the line is dropped if stdout is closed
	}
	return failed, nil
}

func (b *backups) copy(args []string) error {
	if !b.to.Given() {
		return native.Usagef("--to is required, for example --to s3://bucket/prefix")
	}

	store, entries, err := b.openStore()
	if err != nil {
		return err
	}
	defer store.Close()

	to, err := b.to.OpenDestination(store)
	if err != nil {
		return err
	}
	defer to.Close()

	// An object with an unknown name may be a complete backup.
	selected := slices.DeleteFunc(slices.Clone(entries), func(entry catalog.Entry) bool { return !entry.Complete && !entry.ID.IsZero() })
	summary := "."
	if len(args) > 0 || len(selected) == 0 {
		entry, err := store.SelectAmong(b.ctx, entries, firstArg(args))
		if err != nil {
			return err
		}
		selected = []catalog.Entry{entry}
	} else {
		complete := len(selected)
		if selected, err = b.missingFrom(to, selected); err != nil {
			return fmt.Errorf("Failed to list the backups in %s: %w", to.URL, backupstore.Advise(err))
		}
		summary = fmt.Sprintf(", which already had %d.", complete-len(selected))
	}

	var label string
	var copied []string
	b.meter.ExpectBytes()
	copier := catalog.NewCopier(store.Store, to.Store, catalog.Options{Progress: func(p catalog.Progress) { b.meter.ShowBytes(label, p) }})
	failed, err := b.eachBackup(selected, len(args) == 0, func(entry catalog.Entry) (string, error) {
		label = "Copying " + entry.ListedName()
		p, err := copier.Copy(b.ctx, entry)
		if err == nil {
			copied = append(copied, entry.ListedName())
		}
		return fmt.Sprintf("copied (%s in %s)", wording.FormatBytes(p.DownloadedBytes), wording.Count(p.DownloadedObjects, "new segment")), err
	})

	switch {
	case b.ctx.Err() != nil:
		b.env.Errln("The copy was interrupted. Run the command again to continue it.")
		return b.ctx.Err()
	case err != nil:
		return fmt.Errorf("Failed to copy %w\nRun the command again to continue the copy.", err)
	}

	b.env.Outf("Copied %s to %s%s\n", wording.Count(len(copied), "backup"), to.URL, summary)
	if len(args) > 0 && len(copied) > 0 {
		b.env.Outln("Objects that the destination already had were not checked or replaced. Run brolga backup verify to check them.")
	}
	if failed > 0 {
		return fmt.Errorf("%s could not be copied.", wording.Count(failed, "backup"))
	}
	return b.cli.Result(map[string]any{"to": to.URL, "copied": copied})
}

// missingFrom returns the entries that are not published in a store with the same size. They must be sorted by storage ID.
func (b *backups) missingFrom(store *backupstore.Store, entries []catalog.Entry) (missing []catalog.Entry, _ error) {
	sizes := map[string]int64{}
	for i, e := range entries {
		if i == 0 || e.StorageID != entries[i-1].StorageID {
			objects, err := catalog.Objects(b.ctx, store.Store, catalog.BackupsPrefix(e.StorageID))
			if err != nil {
				return nil, err
			}
			for _, o := range objects {
				sizes[o.Name] = o.Size
			}
		}
		if size, ok := sizes[e.Object.Name]; !ok || size != e.Object.Size {
			missing = append(missing, e)
		}
	}
	return missing, nil
}
