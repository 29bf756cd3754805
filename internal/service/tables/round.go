package tables

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/records/rangeread"
	"github.com/brolga-io/brolga/internal/client/schema/column"
	"github.com/brolga-io/brolga/internal/service/tables/iceberg"
)

// These end a round that has more to read, so that its rows become visible and other tables have their turn. A writer with little
// memory stores several files in a round, because more frequent commits would inflate the metadata.
const (
	maxReadTime   = 15 * time.Second
	maxBusyTime   = 4 * time.Second // of converting records, without waiting for brokers, the registry or the store
	maxRoundBytes = 64 << 20
	maxRoundFiles = 100
)

// errDisabled ends the round of a table that is no longer this writer's.
var errDisabled = errors.New("the table was stopped or has another writer")

// round copies the next records of a topic with one commit. The next round uses nothing of it but paused and the time at which
// it has caught up.
type round struct {
	w        *Writer
	source   *source
	rawJSON  bool          // see Topic
	busyTime time.Duration // at most maxBusyTime
	began    time.Time
	// caughtUpMs is the job's CurrentAsOfMs. It is later than that of the progress if the table has been idle.
	caughtUpMs int64
	// paused is the job's.
	paused map[int32]pausedRecord
	// table is the latest version that the round knows, or nil.
	table *iceberg.Table
	// verified is set once the table is known to belong to the source.
	verified bool

	progress *progress
	ends     map[int32]int64 // of the partitions that have responded
	rows     *rows
	// change is nil until there is something to commit. stored has its data files, and storedBytes their size.
	change      *iceberg.Change
	stored      []iceberg.Entry
	storedBytes int64
	// obstacle is the first reason why some records could not be read, and pause is one that needs more memory. The other records
	// are still committed.
	obstacle, pause error
	// passedHoles is set if the fetched batches lack any offsets.
	passedHoles bool
	// unfinished is set if the round has committed, and has left records that the next one can read at once.
	unfinished bool
}

// run loads or creates the topic's table, reads records and commits their rows. It can return an error after a successful commit.
func (r *round) run(ctx context.Context, topic string) (err error) {
	if r.source, err = openSource(ctx, r.w.client, topic); err != nil {
		return err
	}
	if err := r.w.o.Warehouse.Probe(ctx); err != nil { // first, because some stores create a bucket on the first write
		return err
	}

	r.table, err = r.w.o.Warehouse.Load(ctx, topic)
	if errors.Is(err, iceberg.ErrNoTable) {
		r.table, err = r.create(ctx, errors.Is(err, iceberg.ErrDropped))
	}
	if err != nil {
		return err
	}

	if r.progress, err = progressOf(r.table); err != nil {
		return err
	}
	if err := cmp.Or(r.progress.checkSource(r.source), r.table.CheckWritable()); err != nil {
		return err
	}
	r.verified = true

	r.progress.track()
	r.progress.checkLoss(ctx, r.source)
	r.progress.extend(len(r.source.partitions))
	r.ends, r.obstacle = r.source.offsets(ctx, logEnd)

	if int64(len(r.table.JSON)) > r.w.limits.metadata {
		return errMetadataMemory
	}

	r.source.reads.RecordBytes = r.w.limits.row
	// Keys and values each have a cache of schemas, with half of the memory.
	schemas := func(forKeys bool) *decoders {
		registry := sync.OnceValues(func() (subjects, error) { return r.w.subjectsOf(ctx, topic, forKeys) })
		return &decoders{
			registry: registry,
			forKeys:  forKeys,
			maxBytes: int(r.w.limits.schemas / 2),
			settled:  time.Now().Add(r.w.o.RegistryLag),
		}
	}
	if r.rows, err = newRows(r.table, r.progress, r.w.limits, schemas(true), schemas(false), r.rawJSON); err != nil {
		return err
	}

	err = r.readPartitions(ctx)
	full := errors.Is(err, errRoundFull)
	// The rows before a failure of the registry are still committed.
	if _, failed := errors.AsType[registryError](err); failed {
		r.obstacle = err
	} else if err != nil && !full {
		return err
	}

	if err := r.commit(ctx); err != nil {
		return err
	}
	r.unfinished = full && r.change != nil
	return cmp.Or(r.progress.checkSource(r.source), r.pause, r.obstacle)
}

// create adds a table that starts with the records that the topic has now. dropped says that its predecessor was deleted on
// purpose, and so was not lost.
func (r *round) create(ctx context.Context, dropped bool) (*iceberg.Table, error) {
	starts, err := r.source.offsets(ctx, logStart)
	if err != nil {
		return nil, err
	}
	initial := progress{ClusterID: r.source.clusterID, TopicID: r.source.topicID(), LossUnknown: !dropped}
	initial.checkLoss(ctx, r.source)
	for partition := range int32(len(r.source.partitions)) {
		initial.Positions = append(initial.Positions, position{starts[partition], unknownEpoch})
	}
	initial.track()
	schema, _, err := iceberg.Schema{}.Union(kafkaFields(), 0)
	if err != nil {
		return nil, err
	}
	if !r.w.isEnabled(r.source.name) { // `brolga table delete` stops a table first
		return nil, errDisabled
	}
	table, err := r.w.o.Warehouse.catalog.Create(ctx, r.source.name, schema, initial.properties())
	if err == nil {
		r.w.o.Log.Info("Created a table", "topic", r.source.name, "location", table.Location)
	}
	return table, err
}

// readPartitions lets the partitions take turns, one fetch at a time, until they have reached their ends or the round is full.
func (r *round) readPartitions(ctx context.Context) error {
	var queue []int32
	for _, i := range rand.Perm(len(r.source.partitions)) {
		// An end below the position may mean that the log was truncated, which a fetch finds out.
		if end, ok := r.ends[int32(i)]; ok && end != r.progress.Positions[i].Offset {
			queue = append(queue, int32(i))
		}
	}

	deadline := time.Now().Add(maxReadTime)
	verified := map[int32]bool{}
	for len(queue) > 0 {
		if time.Now().After(deadline) {
			return errRoundFull
		}

		if r.rows.file != nil { // even one small value keeps all of the previous fetch in memory
			if err := r.rows.file.Flush(); err != nil {
				return err
			}
		}

		partition := queue[0]
		queue = queue[1:]
		fetched := r.source.read(ctx, partition, r.progress.Positions[partition], r.ends[partition])
		// A reverted disk can reuse a leader epoch, so each partition's last copied record is compared once in a round.
		if fetched.Err == nil && !fetched.PastEnd && !verified[partition] {
			fetched.Err = r.source.verify(ctx, partition, r.progress)
			verified[partition] = true
		}
		if errors.Is(fetched.Err, rangeread.ErrDeleted) {
			r.progress.skipTo(partition, fetched.Next)
		} else if fetched.Err != nil {
			r.setAside(partition, fetched.Err)
			continue
		}

		switch err := r.addChunk(ctx, partition, &fetched); {
		case errors.Is(err, column.ErrMemory): // the other partitions continue
		case err != nil:
			return err
		case fetched.Next < r.ends[partition]:
			queue = append(queue, partition)
		}
	}
	return nil
}

// setAside notes why a partition cannot be read.
func (r *round) setAside(partition int32, err error) {
	r.obstacle = cmp.Or(r.obstacle, partitionError(partition, err))
	if d, ok := errors.AsType[divergence](err); ok {
		if r.progress.Diverged == nil {
			r.progress.Diverged = map[int32]divergence{}
		}
		r.progress.Diverged[partition] = d
	}
}

// addChunk adds rows, and advances the position past exactly the records that have one.
func (r *round) addChunk(ctx context.Context, partition int32, fetched *chunk) (err error) {
	next := r.progress.Positions[partition].Offset
	r.passedHoles = r.passedHoles || fetched.hasHoles(next)
	began := time.Now()
	var last *kgo.Record

	defer func() { r.rows.following = nil }()
	for i, record := range fetched.Records {
		r.rows.following = fetched.Records[i+1:]
		if time.Since(began) > maxReadTime { // each record may need a request to the registry
			err = errRoundFull
		} else if err = r.makeRoom(ctx); err == nil {
			err = r.addRecord(ctx, record, fetched.unreadable)
		}
		if errors.Is(err, column.ErrMemory) {
			if pause := pausedAt(r.source.name, partition, record.Offset); r.pause == nil || pause.Error() < r.pause.Error() {
				r.pause = pause // the same in each round, whatever the order of the partitions
			}
		}
		if err != nil {
			break
		}
		last, next = record, record.Offset+1
	}

	if last != nil && fetched.unreadable == nil {
		r.progress.LastRecords[partition] = fingerprintOf(last)
	}
	if err == nil {
		next = fetched.Next
	}
	if next > r.progress.Positions[partition].Offset {
		r.progress.Positions[partition] = fetched.positionAt(next)
	}
	return err
}

// addRecord is like rows.add, but does not decode a record again that has paused its partition. Each attempt would fill the memory.
func (r *round) addRecord(ctx context.Context, record *kgo.Record, unreadable error) error {
	identify := func() pausedRecord { return pausedRecord{fingerprintOf(record), r.table.UUID, r.rawJSON, r.w.limits} }
	if earlier, paused := r.paused[record.Partition]; paused && earlier == identify() {
		return column.ErrMemory
	}
	delete(r.paused, record.Partition)

	err := r.rows.add(ctx, record, unreadable)
	if errors.Is(err, column.ErrMemory) {
		r.paused[record.Partition] = identify()
	}
	return err
}

// makeRoom stores the file if it is full, and returns errRoundFull if the round must end before the next record.
func (r *round) makeRoom(ctx context.Context) error {
	file := r.rows.file
	switch {
	case file == nil:
		return nil
	case r.rows.busy > r.busyTime, r.storedBytes+file.Size() >= maxRoundBytes:
		return errRoundFull
	case file.Size() < r.w.limits.file && !file.Full():
		return nil
	case len(r.stored)+1 >= maxRoundFiles:
		return errRoundFull
	}
	return r.store(ctx)
}

// store begins the round's change if necessary, and adds the current file to it, if there is one.
func (r *round) store(ctx context.Context) (err error) {
	if r.change == nil {
		// Once it has stored a file, a round tries to commit, which removes its files if the table has been deleted.
		if !r.w.isEnabled(r.source.name) {
			return errDisabled
		}
		if r.change, err = r.table.Begin(ctx); err != nil {
			return err
		}
	}

	if r.rows.file == nil {
		return nil
	}
	entry, err := storeFile(ctx, r.change, r.rows.file, fileLabel{schemaID: r.rows.schema.ID, newestMs: r.rows.newestMs})
	if err != nil {
		return err
	}

	r.stored = append(r.stored, entry)
	r.storedBytes += entry.File.Bytes
	r.rows.file, r.rows.newestMs = nil, 0
	return nil
}

// commit stores the rows, any new columns and the progress in one step.
func (r *round) commit(ctx context.Context) error {
	if r.progress.properties()[progressProperty] == r.table.Properties[progressProperty] {
		return nil
	}

	// Only now, because it changes the progress, and an idle table must not commit.
	if err := r.checkTombstones(ctx); err != nil {
		return err
	}
	if err := r.store(ctx); err != nil {
		return err
	}

	change := r.change
	if len(r.stored) > 0 {
		change.Schema = r.rows.schema
		if err := change.Rewrite(ctx, nil, r.stored, nil); err != nil {
			return err
		}
		r.progress.AppendedMs = time.Now().UnixMilli()
	}

	change.Properties = r.progress.properties()
	committed, err := change.Commit(ctx, iceberg.Append)
	if err == nil {
		r.table = committed
	}
	return err
}

// lag returns the number of offsets between some positions and the ends that the round has found, or -1 if any is unknown.
func (r *round) lag(p *progress) (lag int64) {
	p.extend(len(r.source.partitions))
	for partition, at := range p.Positions {
		end, ok := r.ends[int32(partition)]
		if !ok {
			return -1
		}
		lag += max(end-at.Offset, 0)
	}
	return lag
}
