package records

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/client/records/deadletter"
	"github.com/brolga-io/brolga/internal/client/records/filter"
	"github.com/brolga-io/brolga/internal/model/adminapi"
)

// RedriveOptions configure the job of [Plan.NewRedrive].
type RedriveOptions struct {
	// Redrive selects records of the plan, and says how to send them. Its Search and Deserializers must already be in the plan.
	Redrive
	To     string // the destination of all records, or "" for their original topics
	DryRun bool
	// Subjects, unless it is nil, describes the schemas of a destination, so that no clear text is sent where a rule encrypts.
	Subjects func(topic string) (adminapi.TopicSubjects, error)
	// Registry, unless it is nil, verifies that records for such a destination have a schema with a rule.
	Registry *codec.Registry
	// MaxSorted limits the memory of a job, unless it is 0. If more letters are selected, they are sorted and sent this many at a time.
	MaxSorted int
	// MustTrack makes the job fail with ErrUntrackable instead of sending records that a later redrive would send again.
	MustTrack bool
	// Progress is called a few times per second. An error ends the job.
	Progress func(RedriveProgress) error
}

// NewRedrive returns a job for the dead letters of a plan from StrictPlan. The job ends when ctx is canceled.
func (p *Plan) NewRedrive(ctx context.Context, opts RedriveOptions) *redriveJob {
	return &redriveJob{ctx: ctx, plan: p, opts: opts}
}

// Run sends the records. It must be called only once.
func (j *redriveJob) Run() (err error) {
	ctx, plan := j.ctx, j.plan
	j.targets, j.reasons = map[string]int64{}, map[string]int64{}
	j.nextOffsets = maps.Clone(plan.Cursor.At)
	j.denied, j.subjects = map[string]error{}, map[string]adminapi.TopicSubjects{}

	var warnings []string
	// A dry run sends nothing and needs no lock. Unless MustTrack is set, a job that cannot find out whether the lock is held
	// goes on without it.
	var lock *redriveLock
	if !j.opts.DryRun {
		lock, err = plan.rw.lockRedrive(ctx, plan.Topic.Name)
		switch {
		case err == nil:
			defer lock.release()
		case errors.Is(err, errRedriveLocked):
			return redriveRunning(plan.Topic.Name)
		case j.opts.MustTrack:
			return j.untrackable(err)
		case !failure.Denied(err): // a denial also prevents saving the progress, which has its own warning
			f, _ := failure.Explain(err)
			warnings = append(warnings, "Failed to check for another redrive of this topic: "+f.Message)
		}
	}

	// After an error, the log is still usable, but may lack records that were redriven.
	if j.log, err = plan.LoadRedriveLog(ctx); err != nil {
		if j.opts.MustTrack {
			return j.untrackable(err)
		}
		f, _ := failure.Explain(err)
		warnings = append(warnings, "Failed to determine which records were already redriven: "+f.Message)
	}
	j.log.lock = lock

	if j.metadata, err = plan.rw.Metadata(ctx); err != nil {
		return err
	}
	if !j.opts.DryRun {
		// A record may fit into its topic only if it is compressed, as it was at first. Every client can read gzip.
		if j.writer, err = newBatchWriter(plan.rw, ProducerOptions{Compression: "gzip"}, cmp.Or(plan.patience, produceTimeout)); err != nil {
			return err
		}
		defer j.writer.close()
	}

	if len(j.opts.Records) > 0 {
		err = j.selectChosen()
	} else {
		err = j.selectAll()
	}
	if err != nil {
		return err
	}
	if err := j.sendSelected(); err != nil {
		return err
	}

	warnings = append(warnings, j.warnings...)
	switch fits := j.log.fits(); {
	case j.saveErr != nil:
		f, _ := failure.Explain(j.saveErr)
		warnings = append(warnings, "Failed to save the redrive progress: "+f.Message)
	case !fits && j.opts.MustTrack:
		return j.untrackable(failure.Invalid("", "The selected records are too scattered: a partition has room for about 2,000 gaps."))
	case !fits:
		warnings = append(warnings, "Too many individual records were redriven to track all of them.")
	case j.overflowed:
		warnings = append(warnings, "The original order of these records is too far from their order in this topic to track all progress. "+
			"If the redrive is interrupted, the next one may repeat records.")
	}
	if j.split {
		warnings = append(warnings, fmt.Sprintf("The records are put in their original order only %d at a time. "+
			"To order all of them, use brolga redrive.", j.opts.MaxSorted))
	}
	if j.opts.DryRun && len(j.targets) > 0 {
		warnings = append(warnings, "Every group that reads a destination topic receives these records, even if it has already processed them.")
	}

	j.done = jsontype.Done{DryRun: j.opts.DryRun, Warnings: warnings}
	return nil
}

// Result describes what the job has done, without a command line. The counts are valid even after an error.
func (j *redriveJob) Result() RedriveEnd {
	end := RedriveEnd{Done: j.done, RedriveProgress: j.currentProgress()}
	end.Message = j.message()
	return end
}

// Incomplete returns an error if the finished job has skipped records that might have been selected.
func (j *redriveJob) Incomplete() error { return j.incomplete }

// redriveJob produces dead letters back to their original topics. It reads them twice: to select and sort their positions, and to send
// them. It has no time limit, because nothing can be sent before the last letter has been seen.
//
// Delivery is at least once: progress is committed after each batch, so a batch interrupted by a lost connection or a broker failure may be
// produced again.
type redriveJob struct {
	ctx      context.Context
	plan     *Plan
	opts     RedriveOptions
	writer   *batchWriter // nil in a dry run
	log      *RedriveLog
	metadata *clusterinfo.Metadata
	done     jsontype.Done // set when the job has finished

	subjects map[string]adminapi.TopicSubjects // by target

	cache       map[recordPosition]*kgo.Record // see read
	cachedBytes int

	selected   letterOrder // the letters that have yet to be sent
	split      bool        // more than MaxSorted letters were selected
	overflowed bool        // a dry run has found that the log would not fit after some batch

	batch       []letter
	batchBytes  int
	progress    RedriveProgress
	targets     map[string]int64 // records sent, by destination topic
	reasons     map[string]int64 // failures, by message
	reported    time.Time        // when Progress was last called
	warnings    []string         // about records that could not be read
	incomplete  error            // see Scan.incomplete
	denied      map[string]error // by target; why it accepts no record
	nextOffsets map[int32]int64  // the offset after the latest record of each partition
	saveErr     error            // first error from saving the progress
}

// letter pairs the position of a dead letter with the record to produce to its original topic.
type letter struct {
	letterPosition
	restored *kgo.Record
}

// Maximum number of records and bytes in a batch.
const (
	RedriveBatch      = 500
	redriveBatchBytes = 8 << 20
)

// selectChosen selects the records that the options list, once each and in the order of the dead-letter topic.
func (j *redriveJob) selectChosen() error {
	chosen := slices.Compact(slices.SortedFunc(slices.Values(j.opts.Records), func(a, b RecordRef) int {
		return cmp.Or(cmp.Compare(a.Partition, b.Partition), cmp.Compare(a.Offset, b.Offset))
	}))

	j.progress.Total = jsontype.Int64(len(chosen))
	for _, ref := range chosen {
		r, err := j.read(j.plan.Topic, ref.Partition, int64(ref.Offset))
		if err != nil {
			return err
		}
		if err := j.selectLetter(r); err != nil {
			return err
		}
	}
	return nil
}

// selectAll selects the records that a scan of the plan finds.
func (j *redriveJob) selectAll() error {
	scan := j.plan.Scan(noBudget)
	scan.expand = j.withPayload
	j.progress.Total = scan.Progress.Total
	err := scan.Run(j.ctx, j.selectLetter)
	j.warnings, j.incomplete = scan.Warnings(), scan.incomplete()
	return err
}

// selectLetter selects a dead letter, unless it has already been redriven. The letters of a partition must come in offset order.
func (j *redriveJob) selectLetter(record *kgo.Record) error {
	from := record.Offset
	// If nothing is filtered out, the offsets between the previous record and this one have no record to redrive. Transaction markers and
	// compaction leave such gaps, each of which would otherwise take up room in the log.
	if len(j.opts.Records) == 0 && j.plan.Filter == nil && j.plan.Query.Until == nil {
		from, j.nextOffsets[record.Partition] = j.nextOffsets[record.Partition], record.Offset+1
	}

	if !j.opts.Again && j.log.Has(record.Partition, record.Offset) {
		j.log.redriven[record.Partition].AddRange(from, record.Offset)
		j.progress.Seen++
		j.progress.Before++
		return j.report()
	}

	if j.opts.MaxSorted > 0 && len(j.selected.turns) == j.opts.MaxSorted {
		j.split = true
		if err := j.sendSelected(); err != nil {
			return err
		}
	}
	j.selected.add(record, from)
	return j.report()
}

// sendSelected sends the selected letters in their original order.
func (j *redriveJob) sendSelected() error {
	order := j.selected
	j.selected, j.batchBytes = letterOrder{}, 0
	order.sort()

	for len(order.turns) > 0 {
		positions := order.take()
		loaded, err := j.load(positions)
		if err != nil {
			return err
		}
		for _, at := range positions {
			if err := j.send(at, loaded[at]); err != nil {
				return err
			}
		}
	}
	return j.flush()
}

// send adds a dead letter to the batch, and sends the batch if it is full. record is nil if it no longer exists.
func (j *redriveJob) send(at letterPosition, record *kgo.Record) error {
	j.progress.Seen++
	if record == nil {
		j.countFailure(failure.NotFound("The dead letter was deleted during the redrive."))
	} else if restored, err := j.restore(record); err != nil {
		j.countFailure(err)
	} else {
		j.batch = append(j.batch, letter{at, restored})
		j.batchBytes += RecordBytes(restored)
	}

	if len(j.batch) >= RedriveBatch || j.batchBytes >= redriveBatchBytes {
		if err := j.flush(); err != nil {
			return err
		}
	}
	return j.report()
}

// report calls Progress if that is due.
func (j *redriveJob) report() error {
	if now := j.plan.rw.Now(); now.Sub(j.reported) >= reportEvery {
		j.reported = now
		return j.opts.Progress(j.currentProgress())
	}
	return nil
}

// countFailure counts a record that cannot be redriven.
func (j *redriveJob) countFailure(err error) {
	const maxReasons = 20
	f, _ := failure.Explain(err)
	j.progress.Failed++
	if _, known := j.reasons[f.Message]; known || len(j.reasons) < maxReasons {
		j.reasons[f.Message]++
	} else {
		j.reasons["Other reasons."]++
	}
}

// restore reconstructs the original record from a dead letter. The record gets a new timestamp, because retention could
// delete a record with an old one immediately.
func (j *redriveJob) restore(record *kgo.Record) (*kgo.Record, error) {
	if record.Attrs.IsControl() {
		return nil, failure.Invalid("", "The record is a transaction marker.")
	}

	origin := deadletter.Of(record.Headers)
	target, err := j.destination(origin)
	if err != nil {
		return nil, err
	}
	if target.Name == j.plan.Topic.Name {
		return nil, failure.Invalid("", "The destination is the dead letter topic itself.")
	}
	if target.Name == SchemasTopic { // anyone who can write a dead letter chooses its headers
		return nil, failure.Invalid("", "The destination is "+SchemasTopic+", which only the schema registry should write to.")
	}

	if err := j.checkTarget(target.Name); err != nil {
		return nil, err
	}

	restored := &kgo.Record{
		Topic: target.Name, Key: record.Key, Value: record.Value, Headers: deadletter.Without(record.Headers), Timestamp: j.plan.rw.Now(),
	}
	if lacksPayload(record, origin) {
		original, err := j.original(record, origin)
		if err != nil {
			return nil, err
		}
		restored.Key, restored.Value, restored.Headers = original.Key, original.Value, original.Headers
	}
	if err := j.refuseClearText(restored); err != nil {
		return nil, err
	}

	// The original partition applies only if the record returns to its own topic, and the partition still exists.
	var partition *int32
	toOrigin := origin != nil && origin.Topic == target.Name
	if !j.opts.ByKey && toOrigin && origin.Partition >= 0 && int(origin.Partition) < len(target.Partitions) {
		partition = &origin.Partition
	}
	restored.Partition = j.plan.rw.ChoosePartition(target, partition, restored.Key)
	return restored, nil
}

// NoOrigin is the reason why a record without the headers of a dead letter cannot be redriven.
const NoOrigin = "The record has no header that identifies its original topic."

// destination returns the topic to send a dead letter to. origin is nil if its headers do not name an origin.
func (j *redriveJob) destination(origin *deadletter.Origin) (*clusterinfo.Topic, error) {
	switch {
	case j.opts.To != "":
		return j.metadata.Topic(j.opts.To)
	case origin == nil:
		return nil, failure.Invalid("", NoOrigin)
	}
	return j.originalTopic(origin)
}

func (j *redriveJob) originalTopic(origin *deadletter.Origin) (*clusterinfo.Topic, error) {
	topic, err := j.metadata.Topic(origin.Topic)
	if err != nil {
		return nil, failure.NotFound("The original topic " + wording.Clip(ValidUTF8(origin.Topic), 249) +
			" no longer exists, or you may not describe it.")
	}
	return topic, nil
}

// lacksPayload reports whether the key and value of a dead letter exist only in the original topic. That is the case if a share
// group does not copy its records, or could not copy this one.
func lacksPayload(record *kgo.Record, origin *deadletter.Origin) bool {
	return origin != nil && origin.By == "share" && record.Key == nil && record.Value == nil
}

// original reads the record to which a dead letter without a payload points.
func (j *redriveJob) original(record *kgo.Record, origin *deadletter.Origin) (*kgo.Record, error) {
	topic, err := j.originalTopic(origin)
	if err != nil {
		return nil, err
	}

	original, err := j.read(topic, origin.Partition, origin.Offset)
	if err != nil {
		switch f, _ := failure.Explain(err); f.Code {
		case failure.CodeNotFound:
			return nil, failure.NotFound("The dead letter has no payload, and the original record no longer exists.")
		case kerr.CorruptMessage.Message:
			return nil, failure.Invalid("", "The dead letter has no payload, and the original record is corrupt or too large to read.")
		}
		return nil, err
	}

	// The headers have no topic ID, so only the time can show that the offset now belongs to another record.
	const clockSkew = time.Second
	originalIsNewer := record.Timestamp.UnixMilli() > 0 && original.Timestamp.Sub(record.Timestamp) > clockSkew
	if originalIsNewer && !j.opts.IgnoreTimestamps {
		return nil, failure.NotFound("The dead letter has no payload, and the record at its original offset is newer than the failure. " +
			"The topic " + topic.Name +
			" was probably re-created. If its timestamps are in the future instead, use brolga redrive --ignore-timestamps.")
	}
	return original, nil
}

// withPayload returns a dead letter as the filter should see it: with the key, value and headers that would be sent. If the filter
// needs them and they cannot be read, it counts a failure and returns nil.
func (j *redriveJob) withPayload(record *kgo.Record) *kgo.Record {
	origin := deadletter.Of(record.Headers)
	if !lacksPayload(record, origin) {
		return record
	}

	original, err := j.original(record, origin)
	if err == nil {
		whole := *record
		whole.Key, whole.Value = original.Key, original.Value
		whole.Headers = slices.Concat(original.Headers, record.Headers)
		return &whole
	}

	// The filter may be able to decide without the payload, for example by the offset.
	input := j.plan.Decoder.Decode(record).ForFilter()
	input.KeyUndecoded, input.ValueUndecoded, input.HeadersIncomplete = true, true, true
	if _, matchErr := j.plan.Filter.Match(input); !errors.Is(matchErr, filter.ErrUndecoded) {
		return record
	}
	if j.opts.Again || !j.log.Has(record.Partition, record.Offset) {
		j.countFailure(err)
	}
	return nil
}

// flush produces the batch and saves the progress.
func (j *redriveJob) flush() error {
	if len(j.batch) == 0 {
		return nil
	}
	batch := j.batch
	j.batch, j.batchBytes = nil, 0

	if j.writer == nil { // a dry run
		for _, l := range batch {
			j.countSent(l)
			j.log.add(l.letterPosition)
		}
		j.overflowed = j.overflowed || !j.log.fits()
		return j.ctx.Err()
	}

	if j.opts.MustTrack && j.progress.Sent == 0 { // find out whether commits succeed before anything is sent
		j.log.dirty[batch[0].partition] = true // otherwise save may send nothing
		if err := j.log.save(j.ctx); err != nil {
			return j.untrackable(err)
		}
	}

	records := make([]*kgo.Record, len(batch))
	for i, l := range batch {
		records[i] = l.restored
	}

	// Finish the batch even if the request is canceled, so that the progress reflects what was written.
	failed, firstErr := j.writer.write(context.WithoutCancel(j.ctx), records)
	for _, l := range batch {
		if err := failed[l.restored]; err != nil {
			j.countFailure(ExplainProduceError(err))
			continue
		}
		j.countSent(l)
		j.log.add(l.letterPosition)
	}

	err := j.log.save(j.ctx)
	if j.log.lock != nil && lostLock(err) {
		return redriveLockLost()
	}
	j.saveErr = cmp.Or(j.saveErr, err)

	if j.writer.broken != nil {
		return ExplainProduceError(firstErr) // the remaining batches would fail too
	}
	if j.opts.MustTrack && j.saveErr != nil {
		return j.untrackable(j.saveErr)
	}
	return j.ctx.Err()
}

// ErrUntrackable is the failure of a redrive that cannot read or save which records have been redriven.
var ErrUntrackable = errors.New("failed to track which records have been redriven")

// untrackable returns ErrUntrackable with the explanation of its cause. A cancellation is returned as it is.
func (j *redriveJob) untrackable(err error) error {
	if errors.Is(err, context.Canceled) {
		return err
	}
	f, _ := failure.Explain(err)
	if failure.Denied(err) {
		return fmt.Errorf("%w. %s", ErrUntrackable, failure.Need("READ", "group "+RedriveGroup(j.plan.Topic.Name)))
	}
	return fmt.Errorf("%w. %s", ErrUntrackable, f.Message)
}

// countSent counts a record that was sent, or would be in a dry run.
func (j *redriveJob) countSent(l letter) {
	const maxTargets = 100
	j.progress.Sent++
	if _, known := j.targets[l.restored.Topic]; known || len(j.targets) < maxTargets || j.opts.MaxSorted == 0 {
		j.targets[l.restored.Topic]++
	}
}

func (j *redriveJob) currentProgress() RedriveProgress {
	p := j.progress
	p.Targets, p.Reasons = sortedCounts(j.targets), sortedCounts(j.reasons)
	return p
}

// sortedCounts returns the counts in descending order.
func sortedCounts(counts map[string]int64) []TopicCount {
	var all []TopicCount
	for name, n := range counts {
		all = append(all, TopicCount{Name: name, Count: jsontype.Int64(n)})
	}
	slices.SortFunc(all, func(a, b TopicCount) int {
		if a.Count != b.Count {
			return int(b.Count - a.Count)
		}
		return strings.Compare(a.Name, b.Name)
	})
	return all
}

func (j *redriveJob) message() string {
	verb := "redriven"
	if j.opts.DryRun {
		verb = "will be redriven"
	}

	text := fmt.Sprintf("%s from %s %s.", wording.Count(int(j.progress.Sent), "record"), j.plan.Topic.Name, verb)
	if j.progress.Before > 0 {
		text += fmt.Sprintf(" %d already redriven.", j.progress.Before)
	}
	if j.progress.Failed > 0 {
		text += fmt.Sprintf(" %d cannot be redriven.", j.progress.Failed)
	}
	return text
}
