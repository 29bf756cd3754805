package tables

import (
	"context"
	"log/slog"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
	"github.com/brolga-io/brolga/internal/model/adminapi"
)

const (
	// After a visit, a table lets others that become due go first, for yieldFactor times its duration and at most maxYield.
	yieldFactor = 20
	maxYield    = 2 * time.Minute
	// behindAfter is how long a round may be overdue before the table counts as behind.
	behindAfter = 5 * time.Minute
)

// Topic is a topic whose table is enabled.
type Topic struct {
	Name      string
	Retention time.Duration // of the rows; 0 is unlimited
	RawJSON   bool          // JSON without a schema ID gets no columns
}

// WriterOptions configure a Writer. SharedSubjects and RegistryLag are optional.
type WriterOptions struct {
	Warehouse *Warehouse
	// Client has the seed brokers and the security settings.
	Client []kgo.Opt
	// Registry is called in each round that meets a schema ID. An error fails the round. If the client is nil, such records
	// become error rows.
	Registry func() (*schemaclient.Client, error)
	// RegistryLag is how far a server of the registry may be behind without knowing. A round waits that long, once, for unknown IDs.
	RegistryLag time.Duration
	// Secured is called after Registry. If it returns true, a table uses only its topic's subjects and SharedSubjects, which are
	// names, or prefixes that end with *. Keys are always restricted in that way. An error fails the round.
	Secured        func(context.Context, *kgo.Client) (bool, error)
	SharedSubjects []string
	// Topics returns the tables to write now. It is called concurrently, and for each commit.
	Topics func() []Topic
	// Interval is the time between the rounds of a table that is current.
	Interval time.Duration
	// Maintenance enables merging, retention, the expiry of snapshots and garbage collection.
	Maintenance bool
	Log         *slog.Logger
}

// Writer visits tables one at a time, so its memory does not grow with their number. Several writers may have the same table,
// which only wastes work. It is safe for concurrent use.
type Writer struct {
	o      WriterOptions
	limits limits
	wake   chan struct{}
	client *kgo.Client // used only by Run; nil while there are no tables

	mu   sync.Mutex
	jobs map[string]*job
}

// job is the schedule and the status of a table. None of it decides which records are copied.
type job struct {
	// Guarded by Writer.mu:
	topic  Topic
	status adminapi.Table
	fresh  time.Time // when the table was last current, or else when the job began

	// Used only by Run:
	due, cleanupDue   time.Time
	took              time.Duration // the last visit
	retention         time.Duration // at the last cleanup
	published         string        // the progress that the group has
	failures          int           // consecutive rounds
	maintenanceFailed bool          // since the last complete cleanup
	// paused has the record at which each partition waits for more memory.
	paused map[int32]pausedRecord
}

// precedes reports whether j is visited before other. It lets a small table overtake large ones.
func (j *job) precedes(other *job, now time.Time) bool {
	if j.due.After(now) || other.due.After(now) {
		return j.due.Before(other.due)
	}

	turn := func(j *job) time.Time { return j.due.Add(min(yieldFactor*j.took, maxYield)) }
	return turn(j).Before(turn(other))
}

// NewWriter returns a Writer that does nothing until Run is called.
func NewWriter(o WriterOptions) *Writer {
	// With a negative argument, SetMemoryLimit only reads the limit.
	return &Writer{o: o, limits: limitsFor(debug.SetMemoryLimit(-1)), wake: make(chan struct{}, 1)}
}

// Wake tells the Writer that the result of WriterOptions.Topics may have changed. It does not block.
func (w *Writer) Wake() { sched.Notify(w.wake) }

// Run writes the tables until ctx is done. While there are none, it has no connection and no timer.
func (w *Writer) Run(ctx context.Context) {
	defer w.disconnect()
	for ctx.Err() == nil {
		var due <-chan time.Time // while it is nil, only Wake or ctx ends the wait
		if j, topic := w.next(); j == nil {
			w.disconnect()
		} else if wait := time.Until(j.due); wait > 0 {
			due = time.After(wait)
		} else {
			began := time.Now()
			w.visit(ctx, j, topic)
			j.took = time.Since(began)
			continue
		}

		select {
		case <-due:
		case <-w.wake:
		case <-ctx.Done():
		}
	}
}

func (w *Writer) connect() (err error) {
	if w.client == nil {
		w.client, err = kgo.NewClient(append([]kgo.Opt{kgo.ClientID(adminapi.TableGroup)}, w.o.Client...)...)
	}
	return err
}

func (w *Writer) disconnect() {
	if w.client != nil {
		w.client.Close()
		w.client = nil
	}
}

func (w *Writer) isEnabled(topic string) bool {
	return slices.ContainsFunc(w.o.Topics(), func(t Topic) bool { return t.Name == topic })
}

// next returns the job to visit next, or nil.
func (w *Writer) next() (first *job, topic Topic) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.updateJobsLocked()

	now := time.Now()
	for _, j := range w.jobs {
		if first == nil || j.precedes(first, now) {
			first, topic = j, j.topic
		}
	}
	return first, topic
}

// updateJobsLocked gives each enabled table a job, and drops the jobs of the others.
func (w *Writer) updateJobsLocked() {
	jobs := map[string]*job{}
	for _, topic := range w.o.Topics() {
		j := w.jobs[topic.Name]
		if j == nil {
			starting := adminapi.TableProgress{State: adminapi.TableStarting, Lag: -1}
			j = &job{status: adminapi.Table{Topic: topic.Name, TableProgress: starting}, fresh: time.Now(), paused: map[int32]pausedRecord{}}
		}
		j.topic = topic
		jobs[topic.Name] = j
	}

	w.jobs = jobs
}

// Status returns the Writer's tables as of their last rounds, sorted by topic and without columns. It performs no I/O.
func (w *Writer) Status() []adminapi.Table {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.updateJobsLocked()

	var all []adminapi.Table
	for _, j := range w.jobs {
		status := j.status
		stale := time.Since(j.fresh)
		status.StaleMs = stale.Milliseconds()
		status.Behind = stale > w.o.Interval+behindAfter
		all = append(all, status)
	}

	slices.SortFunc(all, func(a, b adminapi.Table) int { return strings.Compare(a.Topic, b.Topic) })
	return all
}
