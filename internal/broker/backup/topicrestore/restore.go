package topicrestore

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

const (
	// idPrefixBytes is the length of the hash at the start of a restored topic's ID. The other 80 bits are random.
	idPrefixBytes = 6
	// verifyPieceBytes is the size from which several workers verify a partition.
	verifyPieceBytes = 1 << 30
	// maxWarnings limits the warnings in a result.
	maxWarnings = 100
	// maxChoices limits the backups that an error lists.
	maxChoices = 50
)

// job is one call of Restore or Plan.
type job struct {
	*Restorer
	image    *metadata.Image // of the cluster, when the job began
	backup   *catalog.Descriptor
	original *metadata.Topic      // in the backup
	logs     []metadata.RemoteLog // of the original, by partition
	prepared preparedCommits      // nil until it is needed
	shares   *shareReplay         // nil unless the offsets have been read
	result   adminapi.RestoredTopic
}

// Restore restores a topic, and returns once the topic exists and the requested offsets have been committed. mayCommit
// reports whether the caller may commit offsets of the new topic for a group; it is not called concurrently.
//
// After an error, either nothing has changed or the topic has been restored completely. Repeating a request is safe: it
// succeeds if the topic was restored from the same backup, and then commits only the offsets that are still missing. While another
// restore is running, the error is THROTTLING_QUOTA_EXCEEDED.
func (r *Restorer) Restore(req adminapi.RestoreTopic, mayCommit func(group string) bool) (result adminapi.RestoredTopic, _ error) {
	req.As = cmp.Or(req.As, req.Topic)
	if err := checkRequest(&req); err != nil {
		return result, err
	}

	if !r.restoring.CompareAndSwap(false, true) {
		return result, wire.Errorf(wire.ThrottlingQuotaExceeded, "Another topic restore is running. Try again when it has finished.")
	}
	defer r.restoring.Store(false)

	result, err := r.restore(req, mayCommit)
	if r.ctx.Err() != nil {
		return result, wire.Errorf(wire.NotCoordinator, "The storage coordinator is shutting down. It is safe to repeat the restore.")
	}
	return result, err
}

func (r *Restorer) restore(req adminapi.RestoreTopic, mayCommit func(group string) bool) (result adminapi.RestoredTopic, _ error) {
	job, err := r.newJob(&req)
	if err != nil {
		return result, err
	}

	// The offsets are read first, so that a failure to read them changes nothing.
	var offsets []groupOffsets
	if req.WithOffsets {
		if offsets, err = job.readOffsets(); err != nil {
			return result, fmt.Errorf("%w To restore the topic without offsets, omit --with-offsets.", err)
		}
	}

	var id wire.UUID
	if existing := job.image.TopicByName(req.As); existing != nil {
		id = existing.ID
		job.warn("Topic %s had already been restored from this backup. Its records were not changed.", req.As)
	} else if id, err = job.create(&req); err != nil {
		return result, err
	}

	if req.WithOffsets {
		job.commitOffsets(id, offsets, mayCommit)
	}

	if n := len(job.result.Warnings); n > maxWarnings {
		job.result.Warnings = append(job.result.Warnings[:maxWarnings], fmt.Sprintf("%d more warnings were omitted.", n-maxWarnings))
	}
	return job.result, nil
}

func checkRequest(req *adminapi.RestoreTopic) error {
	for _, name := range []string{req.Topic, req.As} {
		if reason := metadata.InvalidTopicNameReason(name); reason != "" {
			return wire.Errorf(wire.InvalidTopicException, "%s", reason)
		}
		if metadata.InternalTopic(name) {
			return wire.Errorf(wire.InvalidTopicException, "%s is an internal topic, which only a cluster restore can restore.", name)
		}
	}
	return nil
}

// newJob selects and loads the backup. If a topic has the new name, it is the result of an earlier attempt.
func (r *Restorer) newJob(req *adminapi.RestoreTopic) (*job, error) {
	image, err := r.image()
	if err != nil {
		return nil, err
	}

	backup, namesakes, err := r.backupFor(image, req)
	if err == nil {
		err = checkUnused(image, backup, req)
	}
	if err != nil {
		return nil, err
	}

	j := &job{Restorer: r, image: image, result: adminapi.RestoredTopic{Topic: req.As, Backup: describe(backup)}}
	if j.backup, err = r.load(image, backup); err != nil {
		return nil, err
	}
	if j.original = j.backup.Image.TopicByName(req.Topic); j.original == nil {
		return nil, wire.Errorf(wire.UnknownTopicOrPartition, "Backup %s has no topic %s. If the topic was deleted before then, use --deleted.",
			j.result.Backup.Name, req.Topic)
	}

	if j.logs, err = j.logsOf(j.original); err != nil {
		return nil, err
	}
	for _, l := range j.logs {
		j.result.Partitions++
		j.result.Bytes += l.Bytes
	}
	return j, j.checkChoice(req, namesakes)
}

// topicIDPrefix returns the start of the ID of a topic that req restores from a backup.
func topicIDPrefix(backup wire.UUID, req *adminapi.RestoreTopic) []byte {
	sum := sha256.Sum256(fmt.Appendf(backup[:], "%s/%s", req.Topic, req.As))
	sum[0] &= 0x7f // as in Kafka, the text of an ID must not start with a dash
	return sum[:idPrefixBytes]
}

// restoredFrom reports whether req has restored a topic from a backup.
func restoredFrom(topic *metadata.Topic, b metadata.Backup, req *adminapi.RestoreTopic) bool {
	return bytes.HasPrefix(topic.ID[:], topicIDPrefix(b.ID, req))
}

// checkUnused returns an error if the new name belongs to a topic, unless req has restored that topic from b.
func checkUnused(image *metadata.Image, b metadata.Backup, req *adminapi.RestoreTopic) error {
	existing := image.TopicByName(req.As)
	if existing == nil {
		return nil
	}

	backups := image.Backups()
	i := slices.IndexFunc(backups, func(b metadata.Backup) bool { return restoredFrom(existing, b, req) })
	switch {
	case i < 0 || !image.RetentionSuspended(existing.ID):
		// A restore also cannot be repeated once brolga restore finish has resumed the topic's retention.
		return errExists(req)
	case backups[i].ID != b.ID:
		return wire.Errorf(wire.TopicAlreadyExists,
			"Topic %s has already been restored from backup %[2]s. To resume that restore, use --at %[2]s. "+
				"To restore backup %s, choose another name with --as.", req.As, catalog.ListedName(backups[i]), catalog.ListedName(b))
	}
	return nil
}

func errExists(req *adminapi.RestoreTopic) error {
	hint := ""
	if req.Deleted && req.As == req.Topic {
		hint = " If clients have created it automatically, you can also stop them and delete it."
	}
	return wire.Errorf(wire.TopicAlreadyExists,
		"Topic %s already exists, and a restore never overwrites a topic. Choose another name with --as.%s",
		req.As, hint)
}

// logsOf returns the remote logs of a topic in the backup, by partition, or an error if one of them lacks records.
func (j *job) logsOf(topic *metadata.Topic) ([]metadata.RemoteLog, error) {
	logs := make([]metadata.RemoteLog, topic.PartitionCount())
	for i := range logs {
		switch p := j.backup.Partition(metadata.PartitionID{TopicID: topic.ID, Partition: int32(i)}); {
		case p == nil || p.Incomplete:
			return nil, wire.Errorf(wire.InvalidRequest, "Backup %s is incomplete: it lacks records of %s-%d. Choose another backup with --at.",
				j.result.Backup.Name, topic.Name, i)
		case p.Excluded:
			return nil, wire.Errorf(wire.InvalidRequest, "Backup %s has no records of %s, because backup.exclude.topics excluded the topic.",
				j.result.Backup.Name, topic.Name)
		default:
			logs[i] = p.Log
		}
	}
	return logs, nil
}

func (j *job) log(t *metadata.Topic, partition int, l metadata.RemoteLog) remotelog.Log {
	return j.o.Storage.Log(j.backup.StorageID, metadata.PartitionID{TopicID: t.ID, Partition: int32(partition)}, l)
}

// damageError reports a missing or corrupt object.
type damageError struct{ text string }

func (e *damageError) Error() string { return e.text + " Choose another backup with --at." }

func (e *damageError) Unwrap() error { return wire.KafkaStorageError }

// storeError describes a failure to access a partition in the backup. It returns nil if err is nil.
func (j *job) storeError(t *metadata.Topic, partition int, err error) error {
	if _, damaged := errors.AsType[*remotelog.DamageError](err); damaged {
		return &damageError{fmt.Sprintf("Backup %s is damaged. In %s-%d, %v.", j.result.Backup.Name, t.Name, partition, err)}
	}
	if err != nil {
		return wire.Errorf(wire.KafkaStorageError, "Failed to restore %s-%d from backup %s: %v.", t.Name, partition, j.result.Backup.Name, err)
	}
	return nil
}

func (j *job) warn(format string, args ...any) {
	j.result.Warnings = append(j.result.Warnings, fmt.Sprintf(format, args...))
}

// create creates the new topic and returns its ID.
func (j *job) create(req *adminapi.RestoreTopic) (id wire.UUID, err error) {
	if id, err = j.o.Storage.NewID(); err != nil {
		return id, err
	}
	copy(id[:], topicIDPrefix(j.backup.ID, req))

	plan, creation, err := j.plan(req)
	if err != nil {
		return id, err
	}
	if plan.Blocked != "" {
		return id, wire.Errorf(wire.PolicyViolation, "%s", plan.Blocked)
	}
	creation.TopicID = id
	lastEpoch := j.lastEpoch()

	if err := j.verify(); err != nil {
		damage, damaged := errors.AsType[*damageError](err)
		switch {
		case !damaged:
			return id, err
		case !req.AllowDamaged:
			return id, fmt.Errorf("%w To restore the intact records, add --allow-damaged.", err)
		}
		j.warn("%s Consumers stop at the damage until you run brolga storage repair --topic %s.", damage.text, req.As)
	}

	if err := j.decideTransactions(); err != nil {
		return id, err
	}

	// The verification can take long, and the controller rejects a manifest from before the previous generation. The generation therefore
	// comes from the newest metadata.
	adopted := make([]metadata.RemoteLog, len(j.logs))
	generation := j.o.Image().Storage().Generation
	err = j.o.Sched.Parallel(len(j.logs), workers, func(i int) (err error) {
		adopted[i], err = j.log(j.original, i, j.logs[i]).Adopt(j.ctx, remotelog.Adoption{
			TopicID:     id,
			LeaderEpoch: lastEpoch + 1,
			TimestampMs: j.backup.TimeMs,
			Generation:  generation,
			Commits: func(producerID int64, epoch int16) bool {
				return !j.hasSourceProducers(i) && j.prepared.commits(producerID, epoch, j.original.Name, int32(i))
			},
		})
		return j.storeError(j.original, i, err)
	})
	if err != nil {
		return id, err
	}

	creation.Logs, creation.ValidateOnly = controller.RemoteLogDocuments(adopted), false
	created, err := j.callController(req, &creation)
	if err != nil {
		return id, err
	}
	// plan has already warned about the brokers that were missing at that time.
	if created.ReplicationFactor < plan.ReplicationFactor {
		j.warnReplicas(created.ReplicationFactor, creation.ReplicationFactor)
	}
	j.o.Log.Info("Restored topic", "topic", req.As, "topicId", id.String(), "original", req.Topic, "backup", j.result.Backup.Name)
	return id, nil
}

// callController has the controller validate or create the topic, and rewords its errors for the operator.
func (j *job) callController(req *adminapi.RestoreTopic, creation *controller.TopicRestore) (created controller.TopicRestored, _ error) {
	err := j.o.Controller.Call(controller.CreateRestoredTopic, creation, &created)
	_, responded := errors.AsType[*wire.Error](err)
	unconfirmed := !responded || errors.Is(err, wire.NotController) || errors.Is(err, wire.RequestTimedOut)
	switch {
	case errors.Is(err, wire.TopicAlreadyExists):
		return created, errExists(req)
	case err != nil && unconfirmed:
		return created, wire.Errorf(wire.RequestTimedOut, "The controller did not confirm the restore (%v). It is safe to repeat it.", err)
	}
	return created, err
}

// lastEpoch returns the highest leader epoch that the original is known to have had.
func (j *job) lastEpoch() (epoch int32) {
	for _, l := range j.logs {
		epoch = max(epoch, l.LastEpoch)
	}
	// The original may still exist, and have had elections since the backup.
	for _, t := range []*metadata.Topic{j.original, j.image.TopicByID(j.original.ID)} {
		if t == nil {
			continue
		}
		for _, p := range t.Partitions() {
			epoch = max(epoch, p.LeaderEpoch)
		}
	}
	return epoch
}

// configs returns the configs that the new topic takes over from the original.
func (j *job) configs() map[string]string {
	configs := map[string]string{}
	maps.Copy(configs, j.backup.Image.Config(metadata.TopicResource, j.original.Name))

	// Throttles refer to the replicas of the original.
	delete(configs, "leader.replication.throttled.replicas")
	delete(configs, "follower.replication.throttled.replicas")

	if j.backup.Image.MirrorState(j.original.Name).Copy() {
		j.warn("The topic was a mirror's copy, so it lacks the source's deletion protection and the positions of its share groups. " +
			"To skip no jobs, run brolga group alter GROUP --set share.auto.offset.reset=earliest before each starts.")
	}
	if config.DropTableConfigs(configs) {
		j.warn("The table.* configs were not restored, so the topic is not copied to a table. To copy it, run brolga table create.")
	}

	for _, key := range slices.Sorted(maps.Keys(configs)) {
		if _, known := config.Topic(key); !known { // the topic was imported from an earlier release of Kafka
			delete(configs, key)
			j.warn("The config %s was not restored, because it is no longer supported.", key)
		}
	}
	return configs
}

// verify checks that the objects of the topic exist. If the backup is known to be damaged, it reads every byte.
func (j *job) verify() error {
	if j.result.Backup.Damaged {
		return j.o.Sched.Parallel(len(j.logs), workers, func(i int) error {
			found, err := j.log(j.original, i, j.logs[i]).FindDamage(j.ctx, j.logs[i].EndOffset, math.MaxInt64)
			if found != nil {
				err = found
			}
			return j.storeError(j.original, i, err)
		})
	}

	// A large partition is split by offsets, so that it does not occupy one worker while the others are idle.
	type piece struct {
		partition int
		from, to  int64
	}
	var pieces []piece
	for i, l := range j.logs {
		count := min(1+l.Bytes/verifyPieceBytes, workers)
		size := (l.EndOffset-l.StartOffset)/count + 1
		for from := l.StartOffset; from < l.EndOffset; from += size {
			pieces = append(pieces, piece{i, from, min(from+size, l.EndOffset)})
		}
	}

	return j.o.Sched.Parallel(len(pieces), workers, func(i int) error {
		p := pieces[i]
		err := j.log(j.original, p.partition, j.logs[p.partition]).Verify(j.ctx, p.from, p.to)
		return j.storeError(j.original, p.partition, err)
	})
}

// decideTransactions loads the outcomes of the topic's open transactions, if it has any.
func (j *job) decideTransactions() error {
	open := make([]bool, len(j.logs))
	err := j.o.Sched.Parallel(len(j.logs), workers, func(i int) error {
		producers, err := j.log(j.original, i, j.logs[i]).OpenTransactions(j.ctx)
		open[i] = len(producers) > 0 && !j.hasSourceProducers(i)
		return j.storeError(j.original, i, err)
	})
	if err != nil || !slices.Contains(open, true) {
		return err
	}
	return j.loadPrepared()
}
