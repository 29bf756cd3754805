package catalog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

const (
	defaultWorkers = 32
	// maxDownloadBytes limits the downloads that are in memory at once, unless there is only one.
	maxDownloadBytes = 256 << 20
	// walkPartitions is the number of partitions whose segments are collected at once.
	walkPartitions = 1024
	// listedObjectBytes estimates the memory of an object's entry in a map.
	listedObjectBytes = 100
)

// Progress describes how much of a backup has been verified or copied.
type Progress struct {
	// Bytes counts the batches that have been processed, including those that needed no download, out of TotalBytes.
	Bytes, TotalBytes int64
	// Objects counts the segments that have been processed.
	Objects int
	// DownloadedObjects and DownloadedBytes count the segments that were downloaded, and the sizes of their objects.
	DownloadedObjects int
	DownloadedBytes   int64
}

// Options configures verification and copying.
type Options struct {
	// Quick makes verification read only the manifests, and check the existence and size of the other objects with a listing.
	// It also downloads the objects that have a corruption marker; see Verifier.UpdateMarkers.
	Quick bool
	// Workers is the number of concurrent requests; 0 means 32. With 1, no goroutines are started.
	Workers int
	// Progress, if not nil, is called after each segment. The calls are not concurrent.
	Progress func(Progress)
	// Sched runs the concurrent requests.
	Sched sched.Scheduler
}

// Problem describes offsets of a backup that cannot be read.
type Problem struct {
	Topic     string
	Partition int32
	// Err has the offsets and names the object.
	Err *remotelog.DamageError
}

func (p Problem) String() string { return fmt.Sprintf("%s-%d: %v", p.Topic, p.Partition, p.Err) }

// DamageError lists the missing and corrupt objects of a backup. It matches ErrDamaged.
type DamageError struct {
	// Problems is sorted by topic, partition and offset, and is not empty.
	Problems []Problem
}

func (e *DamageError) Error() string {
	text := fmt.Sprintf("%v: %v", ErrDamaged, e.Problems[0])
	if more := len(e.Problems) - 1; more > 0 {
		text += fmt.Sprintf(" (and %d more, which brolga backup verify lists)", more)
	}
	return text
}

func (e *DamageError) Unwrap() error { return ErrDamaged }

// Verify checks that the store has all records of a backup: that each partition's segments cover its offsets without gaps or
// overlaps and, unless opts.Quick is set, that every byte is intact. It returns a *DamageError with all the problems that it finds.
// Any other error, which may match ErrNewerFormat, means that the check is unfinished.
func Verify(ctx context.Context, store objstore.Store, d *Descriptor, opts Options) error {
	_, err := NewVerifier(store, opts).VerifyRecords(ctx, d)
	return err
}

// Verifier verifies several backups, and downloads the objects that they share only once. It is not safe for concurrent use.
type Verifier struct {
	walker *walker
	// markers has the corruption markers of each cluster, as they were first listed and as UpdateMarkers has changed them.
	markers  map[wire.UUID]map[remotelog.Object]bool
	suspects map[string]bool // by name
	// verdicts has the results of downloads: why an object is corrupt or, in quick verification, nil. It is guarded by walker.mu.
	verdicts map[objectKey]error
}

// NewVerifier returns a Verifier. The backups must have been listed before its first use.
func NewVerifier(store objstore.Store, opts Options) *Verifier {
	return &Verifier{
		walker:   newWalker(store, opts),
		markers:  map[wire.UUID]map[remotelog.Object]bool{},
		suspects: map[string]bool{},
		verdicts: map[objectKey]error{},
	}
}

// Verify reads both copies of a listed backup's descriptor, and is otherwise like the function Verify. The error matches
// ErrNotFound if the backup has expired in the meantime.
func (v *Verifier) Verify(ctx context.Context, e Entry) (Progress, error) {
	d, err := Read(ctx, v.walker.store, e)
	if err != nil {
		return Progress{}, err
	}

	progress, err := v.VerifyRecords(ctx, d)
	if err == nil && !d.Export {
		_, err = Load(ctx, v.walker.store, d.StorageID, d.Backup)
	}
	return progress, unlessExpired(ctx, v.walker.store, e, err)
}

// VerifyRecords is like the function Verify.
func (v *Verifier) VerifyRecords(ctx context.Context, descriptor *Descriptor) (Progress, error) {
	if !v.walker.opts.Quick {
		return v.walker.walk(ctx, descriptor, func(stored remotelog.StoredSegment) (bool, error) {
			return true, v.download(ctx, descriptor.StorageID, stored)
		})
	}

	marked, err := v.listMarkers(ctx, descriptor.StorageID)
	if err != nil {
		return Progress{}, err
	}
	sizes, err := v.walker.sizes(ctx, v.walker.store, descriptor.StorageID)
	if err != nil {
		return Progress{}, err
	}

	return v.walker.walk(ctx, descriptor, func(stored remotelog.StoredSegment) (bool, error) {
		segment := stored.Segment()
		name := segment.Object.Name(descriptor.StorageID)
		size, exists := sizes[segment.Object]
		if size == stored.Size() {
			if marked[segment.Object] || v.suspects[name] {
				return true, v.download(ctx, descriptor.StorageID, stored)
			}
			return false, nil
		}

		cause := remotelog.ErrMissing
		if exists {
			cause = fmt.Errorf("%w: it has %d bytes instead of %d", remotelog.ErrCorrupt, size, stored.Size())
		}
		return false, &remotelog.DamageError{From: segment.Base, To: segment.End, Err: fmt.Errorf("%s: %w", name, cause)}
	})
}

// objectKey identifies a data object in a store.
type objectKey struct {
	storageID wire.UUID
	remotelog.Object
}

// walker visits the segments of backups.
type walker struct {
	store  objstore.Store
	opts   Options
	listed map[wire.UUID]map[remotelog.Object]int64 // the results of sizes, by storage ID

	mu       sync.Mutex
	released sync.Cond          // signaled when inMemory decreases
	inMemory int64              // bytes of the current downloads
	visited  map[objectKey]bool // true during a visit, and after one that has succeeded
}

func newWalker(store objstore.Store, opts Options) *walker {
	opts.Workers = cmp.Or(opts.Workers, defaultWorkers)
	w := &walker{store: store, opts: opts, listed: map[wire.UUID]map[remotelog.Object]int64{}, visited: map[objectKey]bool{}}
	w.released.L = &w.mu
	return w
}

// sizes returns the sizes of a cluster's data objects. It lists them once, so it must always be given the same store.
func (w *walker) sizes(ctx context.Context, store objstore.Store, storageID wire.UUID) (map[remotelog.Object]int64, error) {
	if sizes, ok := w.listed[storageID]; ok {
		return sizes, nil
	}

	sizes := map[remotelog.Object]int64{}
	err := store.List(ctx, remotelog.DataPrefix(storageID), func(listed objstore.Object) error {
		if o, ok := remotelog.ParseObject(storageID, listed.Name); ok {
			sizes[o] = listed.Size
		}
		return objstore.CheckMemory("the list of objects", listedObjectBytes*int64(len(sizes)))
	})
	if err == nil {
		w.listed[storageID] = sizes
	}
	return sizes, err
}

// reserve waits until a download fits in the memory limit.
func (w *walker) reserve(bytes int64) (release func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for w.inMemory > 0 && w.inMemory+bytes > maxDownloadBytes {
		w.released.Wait()
	}
	w.inMemory += bytes

	return func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.inMemory -= bytes
		w.released.Broadcast()
	}
}

// walk calls visit for each segment of a backup whose object has not been visited successfully before. visit reports whether it
// downloaded the object. walk continues after a *remotelog.DamageError.
func (w *walker) walk(ctx context.Context, descriptor *Descriptor, visit func(remotelog.StoredSegment) (bool, error)) (Progress, error) {
	options := remotelog.Options{Store: w.store, Sched: w.opts.Sched}
	if w.opts.Workers == 1 {
		options.Sched.Stepper = sched.Inline{}
	}
	storage := remotelog.New(options) // not closed, because that would close the caller's store

	progress := Progress{TotalBytes: descriptor.Bytes()}
	var problems []Problem
	// noteLocked adds damage to the problems, and returns the errors that end the walk.
	noteLocked := func(key metadata.PartitionID, err error) error {
		if damage, ok := errors.AsType[*remotelog.DamageError](err); ok {
			topic := descriptor.Image.TopicByID(key.TopicID)
			problems = append(problems, Problem{Topic: topic.Name, Partition: key.Partition, Err: damage})
			return nil
		}
		if errors.Is(err, remotelog.ErrVersion) {
			return fmt.Errorf("%w (%w)", ErrNewerFormat, err)
		}
		return cmp.Or(err, ctx.Err())
	}

	type task struct {
		key     metadata.PartitionID
		segment remotelog.StoredSegment
	}

	for partitions := range slices.Chunk(descriptor.Partitions, walkPartitions) {
		// The segments are collected first, so that the workers can also share those of a single large partition.
		var tasks []task
		err := options.Sched.Parallel(len(partitions), w.opts.Workers, func(i int) error {
			p := &partitions[i]
			for stored, err := range storage.Log(descriptor.StorageID, p.Key, p.Log).StoredSegments(ctx) {
				w.mu.Lock()
				if err == nil {
					tasks = append(tasks, task{p.Key, stored})
				}
				err = noteLocked(p.Key, err)
				w.mu.Unlock()
				if err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			return progress, err
		}

		err = options.Sched.Parallel(len(tasks), w.opts.Workers, func(i int) (err error) {
			current := tasks[i]
			key := objectKey{descriptor.StorageID, current.segment.Segment().Object}
			downloaded := false

			w.mu.Lock()
			defer w.mu.Unlock()
			if !w.visited[key] {
				// A restored topic shares objects with its original, so another worker may reach this one during the visit. That worker
				// skips it, so damage may be reported for only one of the partitions.
				w.visited[key] = true
				w.mu.Unlock()
				downloaded, err = visit(current.segment)
				w.mu.Lock()
				w.visited[key] = err == nil
			}

			progress.Objects++
			progress.Bytes += current.segment.Segment().Bytes
			if downloaded && err == nil {
				progress.DownloadedObjects++
				progress.DownloadedBytes += current.segment.Size()
			}
			if w.opts.Progress != nil {
				w.opts.Progress(progress)
			}
			return noteLocked(current.key, err)
		})
		if err != nil {
			return progress, err
		}
	}

	if len(problems) == 0 {
		return progress, nil
	}
	slices.SortFunc(problems, func(a, b Problem) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition), cmp.Compare(a.Err.From, b.Err.From))
	})
	return progress, &DamageError{problems}
}
