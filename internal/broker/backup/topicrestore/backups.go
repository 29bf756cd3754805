package topicrestore

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
)

// A call of Topics or Plan waits up to listingWait for another one to end.
const (
	listingWait = 20 * time.Second
	listingPoll = 50 * time.Millisecond
)

// topicSummary is a topic in a backup. Backup and Deleted are not set.
type topicSummary struct {
	id wire.UUID
	adminapi.BackupTopic
}

// succession is a complete backup and the next one, or zero if there is none.
type succession struct{ backup, next wire.UUID }

func describe(b metadata.Backup) adminapi.Backup {
	return adminapi.Backup{
		ID:       b.ID.String(),
		Name:     catalog.ListedName(b),
		Named:    b.Name != "",
		TimeMs:   b.TimeMs,
		Complete: b.Complete,
		Damaged:  b.Damaged,
	}
}

// Topics returns the topics in the backup that req selects, or else the deleted topics of all complete backups. It omits internal
// topics, and a deleted one that has been restored from its last backup under its own name. If several deleted topics had the same name, it
// lists each, newest first.
func (r *Restorer) Topics(req adminapi.BackupQuery) (adminapi.BackupTopics, error) {
	result := adminapi.BackupTopics{Topics: []adminapi.BackupTopic{}}
	if err := r.startListing(); err != nil {
		return result, err
	}
	defer func() { <-r.listing }()

	image, err := r.image()
	if err != nil {
		return result, err
	}

	if req.Name != "" {
		b, err := selectBackup(image, req.Name)
		if err != nil {
			return result, err
		}
		all, err := r.summarize(image, b)
		if err != nil {
			return result, err
		}
		for _, t := range all {
			t.Backup, t.Deleted = describe(b), image.TopicByID(t.id) == nil && !isRestored(image, t.Topic, b)
			result.Topics = append(result.Topics, t.BackupTopic)
		}
		return result, nil
	}

	for t, err := range r.deletedTopics(image) {
		if err != nil {
			return result, err
		}
		if !isRestored(image, t.Topic, t.backup) {
			result.Topics = append(result.Topics, t.BackupTopic)
		}
	}
	slices.SortStableFunc(result.Topics, func(a, b adminapi.BackupTopic) int { return cmp.Compare(a.Topic, b.Topic) })
	return result, nil
}

// isRestored reports whether a topic has been restored from b under its own name.
func isRestored(image *metadata.Image, topic string, b metadata.Backup) bool {
	again := image.TopicByName(topic)
	return again != nil && restoredFrom(again, b, &adminapi.RestoreTopic{Topic: topic, As: topic})
}

// startListing fills r.listing, which the caller must empty again. It polls, because all waits must go through Options.Sched.
func (r *Restorer) startListing() error {
	for range listingWait / listingPoll {
		select {
		case r.listing <- struct{}{}:
			return nil
		default:
			r.o.Sched.Sleep(r.ctx, listingPoll)
		}
	}
	return wire.Errorf(wire.RequestTimedOut, "The broker is busy reading backups for another request. Try again later.")
}

// deletedTopic is a topic that the cluster no longer has, and the newest complete backup of it.
type deletedTopic struct {
	adminapi.BackupTopic
	backup metadata.Backup
}

// deletedTopics returns the deleted topics, starting with the newest backup. It ends at the first error.
//
// A topic is in consecutive backups, so the newest one that has it is the one whose successor does not. Caching only these
// differences keeps the cache at about the size of one list of topics.
func (r *Restorer) deletedTopics(image *metadata.Image) iter.Seq2[deletedTopic, error] {
	backups := slices.DeleteFunc(image.Backups(), func(b metadata.Backup) bool { return !b.Complete })
	keys := make([]succession, len(backups))
	for i, b := range backups {
		keys[i].backup = b.ID
		if i > 0 {
			keys[i-1].next = b.ID
		}
	}

	// Entries become obsolete when a backup is added or deleted, because that changes a successor.
	r.mu.Lock()
	maps.DeleteFunc(r.lastSeen, func(key succession, _ []topicSummary) bool { return !slices.Contains(keys, key) })
	cached := maps.Clone(r.lastSeen)
	r.mu.Unlock()

	return func(yield func(deletedTopic, error) bool) {
		var newer []topicSummary // all topics of backups[loaded]
		loaded := len(backups)
		for i, b := range slices.Backward(backups) {
			topics, ok := cached[keys[i]]
			if !ok {
				var all []topicSummary
				var err error
				// The successor has not been loaded if its own difference came from the cache.
				if loaded != i+1 {
					newer, err = r.summarize(image, backups[i+1])
				}
				if err == nil {
					all, err = r.summarize(image, b)
				}
				if err != nil {
					yield(deletedTopic{}, err)
					return
				}

				topics = without(all, newer)
				newer, loaded = all, i
				r.mu.Lock()
				r.lastSeen[keys[i]] = topics
				r.mu.Unlock()
			}

			for _, t := range topics {
				t.Backup, t.Deleted = describe(b), true
				if image.TopicByID(t.id) == nil && !yield(deletedTopic{t.BackupTopic, b}, nil) {
					return
				}
			}
		}
	}
}

// without returns the topics that are not among others. Both lists are sorted by name.
func without(topics, others []topicSummary) (rest []topicSummary) {
	for _, t := range topics {
		i, found := slices.BinarySearchFunc(others, t.Topic, func(o topicSummary, name string) int { return cmp.Compare(o.Topic, name) })
		if !found || others[i].id != t.id {
			rest = append(rest, t)
		}
	}
	return rest
}

// summarize returns the topics of a backup, sorted by name.
func (r *Restorer) summarize(image *metadata.Image, b metadata.Backup) (all []topicSummary, _ error) {
	desc, err := r.load(image, b)
	if err != nil {
		return nil, err
	}

	for t := range desc.Image.Topics() {
		if metadata.InternalTopic(t.Name) {
			continue
		}
		summary := topicSummary{t.ID, adminapi.BackupTopic{Topic: t.Name, TopicID: t.ID.String(), Partitions: t.PartitionCount()}}
		for number := range t.Partitions() {
			if p := desc.Partition(metadata.PartitionID{TopicID: t.ID, Partition: number}); p != nil {
				summary.Bytes += p.Log.Bytes
				summary.Excluded = summary.Excluded || p.Excluded
			}
		}
		all = append(all, summary)
	}
	return all, nil
}

func (r *Restorer) load(image *metadata.Image, b metadata.Backup) (*catalog.Descriptor, error) {
	d, err := catalog.Load(r.ctx, r.o.Storage.Store(), image.Storage().ID, b)
	if err != nil {
		return nil, wire.Errorf(wire.KafkaStorageError, "Failed to read backup %s: %v. Run brolga backup verify %[1]s, or choose another "+
			"backup with --at NAME.", catalog.ListedName(b), err)
	}
	return d, nil
}

// selectBackup returns the registered backup that at selects; see catalog.Select.
func selectBackup(image *metadata.Image, at string) (metadata.Backup, error) {
	var entries []catalog.Entry
	for _, b := range image.Backups() {
		entries = append(entries, catalog.Entry{Backup: b, StorageID: image.Storage().ID})
	}
	if len(entries) == 0 {
		return metadata.Backup{}, wire.Errorf(wire.ResourceNotFound, "The cluster has no backups.")
	}

	e, err := catalog.Select(entries, at)
	if err != nil {
		return metadata.Backup{}, wire.Errorf(wire.ResourceNotFound, "Failed to select a backup: %v.", err)
	}
	return e.Backup, nil
}

// backupFor returns the backup from which req restores. Unless req names it, it also returns the deleted topics of the same name.
func (r *Restorer) backupFor(
	image *metadata.Image, req *adminapi.RestoreTopic,
) (backup metadata.Backup, namesakes []deletedTopic, err error) {
	if !req.Deleted || req.At != "" {
		if backup, err = selectBackup(image, req.At); err != nil || (catalog.Entry{Backup: backup}).Named(req.At) {
			return backup, nil, err
		}
	}

	for t, err := range r.deletedTopics(image) {
		if err != nil {
			return backup, nil, err
		}
		if t.Topic == req.Topic {
			namesakes = append(namesakes, t)
		}
	}

	if backup.ID.IsZero() {
		// No backup has been selected, so req asks for the last one of the deleted topic.
		if len(namesakes) == 0 {
			return backup, nil, wire.Errorf(wire.UnknownTopicOrPartition, "No complete backup has a deleted topic named %s.", req.Topic)
		}
		backup = namesakes[0].backup
	}
	return backup, namesakes, nil
}

// checkChoice returns an error if the operator, who has not named the backup, may have meant another one.
func (j *job) checkChoice(req *adminapi.RestoreTopic, namesakes []deletedTopic) error {
	source := j.source()
	if req.Deleted && !source.Deleted {
		return wire.Errorf(wire.InvalidRequest, "The topic %s in backup %s has not been deleted. Choose an earlier backup, or omit --deleted.",
			req.Topic, source.Backup.Name)
	}
	if (catalog.Entry{Backup: j.backup.Backup}).Named(req.At) {
		return nil
	}

	// The name may have belonged to several topics up to the requested time.
	limitMs, limited := catalog.ParseTime(req.At)
	inTime := func(timeMs int64) bool { return !limited || timeMs <= limitMs }
	choices := []string{source.Choice()}
	for _, t := range namesakes {
		if t.TopicID != source.TopicID && inTime(t.Backup.TimeMs) {
			choices = append(choices, t.Choice())
		}
	}
	if len(choices) > 1 {
		return wire.Errorf(wire.InvalidRequest, "The backups have %d different topics named %s, because it was deleted and created again. "+
			"Choose one of these backups with --at NAME:\n  %s", len(choices), req.Topic,
			strings.Join(choices[:min(len(choices), maxChoices)], "\n  "))
	}

	// A backup that is published but not registered belongs to another history of the cluster.
	published, err := catalog.Objects(j.ctx, j.o.Storage.Store(), catalog.BackupsPrefix(j.backup.StorageID))
	if err != nil {
		return wire.Errorf(wire.KafkaStorageError, "Failed to list the backups: %v.", err)
	}
	// The metadata is read after the listing, so that it includes the backups that have been taken since the job began.
	latest := j.o.Image()
	for _, o := range slices.Backward(published) {
		b, ok := catalog.ParsePublishedName(j.backup.StorageID, o.Name)
		_, registered := latest.Backup(b.ID)
		betterMatch := b.Complete && b.TimeMs > j.backup.TimeMs && inTime(b.TimeMs)
		if ok && !registered && betterMatch {
			return wire.Errorf(wire.InvalidRequest, "The store has the later backup %s from another history of this cluster, as after a "+
				"rollback or a quorum recovery. Only brolga restore cluster can use it. To use this cluster's own backup, choose it with "+
				"--at NAME:\n  %s", catalog.ListedName(b), choices[0])
		}
	}
	return nil
}
