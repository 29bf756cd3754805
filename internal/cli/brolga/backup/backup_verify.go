package backup

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/backupstore"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
)

// verifiedBackup is an element of the JSON output of `brolga backup verify`.
type verifiedBackup struct {
	ID       string   `json:"id"`
	Name     string   `json:"name"`
	OK       bool     `json:"ok"`
	Complete bool     `json:"complete"`
	Export   bool     `json:"export,omitempty"`
	Bytes    int64    `json:"bytes"`
	Segments int      `json:"segments"`
	Problems []string `json:"problems,omitempty"`
	// Flagged is the cluster's damage flag after the verification, if that is known.
	Flagged *bool `json:"flagged,omitempty"`
}

func newVerifiedBackup(e catalog.Entry, p catalog.Progress, err error) verifiedBackup {
	v := verifiedBackup{
		ID: e.ID.String(), Name: e.ListedName(), OK: err == nil, Complete: e.Complete, Export: e.Export, Bytes: p.Bytes, Segments: p.Objects,
	}
	if damage, ok := errors.AsType[*catalog.DamageError](err); ok {
		for _, problem := range damage.Problems {
			v.Problems = append(v.Problems, problem.String())
		}
	} else if err != nil {
		v.Problems = []string{err.Error()}
	}
	return v
}

func (b *backups) verify(args []string) error {
	if b.all && len(args) > 0 {
		return native.Usagef("--all cannot be combined with a name or a time.")
	}

	// The registrations are read first, so that the listing has every backup that was published by then.
	status := new(adminapi.BackupStatus)
	if b.brokers != nil {
		var err error
		if status, _, err = b.clusterStatus(); err != nil {
			return err
		}
	}

	store, entries, err := b.openStore()
	if err != nil {
		return err
	}
	defer store.Close()

	entries = withUnlisted(entries, status, store)
	if !b.all || len(entries) == 0 {
		entry, err := store.SelectAmong(b.ctx, ownHistory(entries, status, firstArg(args)), firstArg(args))
		// An unreadable backup is returned together with the error. It is still verified if there is a cluster, which must learn of it.
		if err != nil && (b.brokers == nil || entry.Err == nil) {
			return err
		}
		entries = []catalog.Entry{entry}
	}

	var label string
	verified := []verifiedBackup{}
	verifier := catalog.NewVerifier(store.Store, catalog.Options{
		Quick:    b.quick,
		Progress: func(progress catalog.Progress) { b.meter.ShowBytes(label, progress) },
	})
	failed, err := b.eachBackup(entries, b.all, func(entry catalog.Entry) (string, error) {
		label = "Verifying " + entry.ListedName()
		progress, err := verifier.Verify(b.ctx, entry)
		// With --all, eachBackup skips a backup that has expired since the listing, so the results omit it too.
		if expired := b.all && errors.Is(err, catalog.ErrNotFound); !expired {
			verified = append(verified, newVerifiedBackup(entry, progress, err))
		}

		text := "intact"
		if b.quick {
			text = "all objects exist"
		}
		switch {
		case entry.Export:
			text += ", but it is only a metadata export"
		case !entry.Complete:
			text += ", but the backup is incomplete"
		}
		return fmt.Sprintf("%s (%s in %s)", text, wording.FormatBytes(progress.Bytes), wording.Count(progress.Objects, "segment")), err
	})

	// If eachBackup has failed, the flags and the JSON output still cover the backups that it has reached.
	if err := b.updateFlags(status, verified, verifier.Corrupt()); err != nil {
		b.env.Errf("Warning: The cluster's damage flags were not updated: %v\n", err)
	}

	if b.cli.JSON {
		ok := err == nil && failed == 0
		if err := b.cli.Result(map[string]any{"ok": ok, "quick": b.quick, "backups": verified}); err != nil {
			return err
		}
	}

	switch {
	case err != nil:
		return fmt.Errorf("Failed to verify %w.", err)
	case failed > 0 && b.brokers == nil:
		return fmt.Errorf("%s failed verification. If a cluster uses this store, run the command again with --bootstrap-server, so that "+
			"its next backup avoids the damage.", wording.Count(failed, "backup"))
	case failed > 0:
		return fmt.Errorf("%s failed verification.", wording.Count(failed, "backup"))
	}
	return nil
}

// withUnlisted adds the registered backups that the cluster's store does not list, so that an older one is not verified in their place.
func withUnlisted(entries []catalog.Entry, status *adminapi.BackupStatus, store *backupstore.Store) []catalog.Entry {
	storageID, _ := wire.ParseUUID(status.StorageID) // an empty ID leaves the zero value
	sameURL := strings.TrimRight(status.URL, "/") == strings.TrimRight(store.URL, "/")
	otherStorageID := cmp.Or(store.StorageID, storageID) != storageID
	if !sameURL || otherStorageID {
		return entries
	}

	saving := slices.ContainsFunc(status.Jobs, func(j adminapi.BackupJob) bool { return j.Phase == "saving" })
	// The registrations are visited backward, so that a missing backup can be inserted before its successor, whose index is next.
	next := len(entries)
	for n, registered := range slices.Backward(status.Backups) {
		id, _ := wire.ParseUUID(registered.ID)
		i := slices.IndexFunc(entries, func(e catalog.Entry) bool { return e.ID == id })
		if i < 0 && saving && n == len(status.Backups)-1 {
			continue // it is about to be published
		}

		if i < 0 {
			i = next
			entries = slices.Insert(entries, i, catalog.Entry{
				Backup: metadata.Backup{ID: id, TimeMs: registered.TimeMs, Complete: registered.Complete}, StorageID: storageID,
				Err: fmt.Errorf("%w: its descriptor is missing from %s", catalog.ErrDamaged, catalog.BackupsPrefix(storageID)),
			})
		}

		e := &entries[i]
		if e.Err == nil && e.ListedName() != registered.Name {
			e.Err = fmt.Errorf("%w: %s has the name %s", catalog.ErrDamaged, e.Object.Name, e.ListedName())
		}
		if e.Err != nil {
			e.Name = registered.Name
		}
		next = i
	}
	return entries
}

// ownHistory returns the entries that the cluster has registered, unless there are none or at names another.
func ownHistory(entries []catalog.Entry, status *adminapi.BackupStatus, at string) []catalog.Entry {
	own := slices.DeleteFunc(slices.Clone(entries), func(e catalog.Entry) bool {
		return !slices.ContainsFunc(status.Backups, func(r adminapi.Backup) bool { return r.ID == e.ID.String() })
	})
	if len(own) == 0 || slices.ContainsFunc(entries, func(e catalog.Entry) bool { return e.Named(at) }) {
		return entries
	}
	return own
}

// updateFlags has the cluster check its backups that have failed verification or are flagged, and prints what it has found.
func (b *backups) updateFlags(status *adminapi.BackupStatus, verified []verifiedBackup, corrupt []string) error {
	var ids []string
	byID := map[string]*verifiedBackup{}
	for i := range verified {
		backup := &verified[i]
		switch at := slices.IndexFunc(status.Backups, func(r adminapi.Backup) bool { return r.ID == backup.ID }); {
		case at < 0: // the cluster has not registered this backup
		case backup.OK && !status.Backups[at].Damaged:
			backup.Flagged = new(false)
		default:
			ids = append(ids, backup.ID)
			byID[backup.ID] = backup
		}
	}

	corrupt = slices.DeleteFunc(corrupt, func(name string) bool { return !strings.HasPrefix(name, status.StorageID+"/") })
	for chunk := range slices.Chunk(ids, adminapi.MaxChecked) {
		checked, err := b.checkInCluster(chunk, corrupt)
		if err != nil {
			return err
		}
		for _, check := range checked {
			if backup := byID[check.ID]; backup != nil {
				backup.Flagged = new(check.Problem != "")
				if !b.cli.JSON {
					b.env.Outln(describeCheck(backup, check))
				}
			}
		}
	}
	return nil
}

// checkInCluster sends the suspects in as many requests as they need. The cluster remembers the corrupt ones,
// so the last result covers all.
func (b *backups) checkInCluster(ids, suspects []string) ([]adminapi.CheckedBackup, error) {
	for {
		n := min(len(suspects), adminapi.MaxChecked)
		result, err := callCoordinator[adminapi.CheckedBackups](b, "Waiting for the cluster to check its store", adminapi.BackupCheckOperation,
			adminapi.CheckBackups{IDs: ids, Suspects: suspects[:n]})
		if err != nil {
			return nil, err
		}
		if suspects = suspects[n:]; len(suspects) == 0 {
			return result.Backups, nil
		}
	}
}

// describeCheck compares the result of this host's verification with what the cluster has found in its own store.
func describeCheck(backup *verifiedBackup, check adminapi.CheckedBackup) string {
	switch {
	case check.Problem != "" && backup.OK:
		return fmt.Sprintf("The cluster still flags %s, because in its own store %s.", backup.Name, check.Problem)
	case check.Problem != "":
		return fmt.Sprintf("The cluster has flagged %s as damaged. Take a new backup with brolga backup create. "+
			"If a tiered topic is affected, run brolga storage repair first.", backup.Name)
	case backup.OK:
		return fmt.Sprintf("The cluster has cleared the damage flag of %s.", backup.Name)
	case check.Repaired:
		return fmt.Sprintf("The cluster has repaired the descriptor of %s from its second copy. Run brolga backup verify again.", backup.Name)
	}
	return fmt.Sprintf("The cluster finds no damage to %s in its own store. Check that this host sees the same store, and run brolga "+
		"backup verify again.", backup.Name)
}
