// Package topiclog follows a compacted topic with one partition and appends to it with compare-and-swap semantics. It is
// a Kafka protocol client and works with any broker that supports idempotent producers.
//
// # Invariants
//
// A write is based on everything before it: its producer ID and epoch are derived from the offset up to which the writer
// has read, so the partition leader accepts one write per offset and fences all others. See
// internal/service/registry/DESIGN.md. Nothing is written to a topic that this package did not create, or
// that another program has written to, until TakeOver. On a brolga cluster, a schema ID is reserved in the cluster metadata
// before it is written.
//
// # Concurrency
//
// All methods are safe for concurrent use. The StateMachine is changed by one goroutine at a time. There are no
// connections before the first call, and no goroutine until the topic has been found.
package topiclog

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// StateMachine is the state that the records of the topic build up.
type StateMachine interface {
	// Apply applies records in log order. It must not retain them.
	Apply(records []*kgo.Record)
	// Reset empties the state before the topic is read again, after it was recreated or truncated.
	Reset()
	// HasID reports whether a context has or had an ID.
	HasID(context string, id int32) bool
	// IDsSince returns the IDs in the records from an offset on, without Topic.
	IDsSince(offset int64) iter.Seq[adminapi.SchemaIDs]
}

// Options configure a Log.
type Options struct {
	Topic string
	// Client holds the seed brokers and the security settings.
	Client []kgo.Opt
	// ReplicationFactor returns the replication factor for a new topic, given the number of live brokers.
	ReplicationFactor func(liveBrokers int) int
	Now               func() time.Time
	Log               *slog.Logger
	// Passive leaves no checkpoints in the cluster metadata. It is for a process that only reads the topic of another registry.
	Passive bool
}

const (
	// attemptTimeout limits one request, so that a broker that hangs is abandoned for the partition's new leader.
	attemptTimeout = 3 * time.Second
	// fetchTimeout limits a fetch request, which may return fetchBytes.
	fetchTimeout = 10 * time.Second
	fetchBytes   = 4 << 20
	// remoteWait is the maximum wait of other fetch requests, for records that the broker must download first.
	remoteWait = 500 * time.Millisecond
	// watchWait is the maximum wait of the fetch request that watches for new records.
	watchWait = 5 * time.Second
	// The pause after a failed attempt doubles from minBackoff to maxBackoff.
	minBackoff = 20 * time.Millisecond
	maxBackoff = time.Second
)

var errClosed = errors.New("the schema registry is shutting down")

// Log is a topic and the position up to which it has been applied to a StateMachine.
type Log struct {
	o       Options
	machine StateMachine
	ctx     context.Context
	stop    context.CancelFunc
	watcher sync.WaitGroup

	reading, writing semaphore
	// started counts the attempts to catch up. finished, guarded by reading, is the number of the last successful one.
	started  atomic.Uint64
	finished uint64
	loaded   atomic.Bool
	// deciding, guarded by writing, is the view that the write in progress is based on.
	deciding view
	// reserved, guarded by writing, is the new ID that the write in progress has reserved, if its ID is not 0.
	reserved adminapi.SchemaReservation
	// settled wakes keepCheckpoint.
	settled chan struct{}

	mu       sync.Mutex
	client   *kgo.Client
	watching bool
	view     view
	pending  pendingWrite
	reported string // the read-only reason that was last logged
}

// view is what is known about the topic.
type view struct {
	location
	located  bool  // false if the leader must be looked up again
	position int64 // next offset to apply
	epoch    int32 // leader epoch of the last applied record, or -1
	owned    bool  // an ownership record has been applied, and no foreign record since
	wasOwned bool
	// orphaned is true while the state is that of a deleted topic whose successor is empty. Any client can recreate the
	// topic by asking for it, which must not discard the last copy of the schemas.
	orphaned bool
	settings settings
	// start is the log start offset. trimmed is set if it has passed records that were applied, so that the state has schemas
	// that the topic lacks.
	start   int64
	trimmed bool
	// claimedAt is the offset of an ownership record that was applied since start was last read, or 0.
	claimedAt int64
	cluster   adminapi.SchemaStatus
	settled   adminapi.SchemaLog // as of the last time that the end was reached
}

// semaphore is a mutex whose Lock can be canceled.
type semaphore chan struct{}

func (s semaphore) lock(ctx context.Context) error {
	select {
	case s <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (s semaphore) unlock() { <-s }

// New returns a Log. It does not connect to the cluster.
func New(o Options, machine StateMachine) *Log {
	l := &Log{o: o, machine: machine, reading: make(semaphore, 1), writing: make(semaphore, 1), view: view{epoch: -1}}
	l.settled = make(chan struct{}, 1)
	l.ctx, l.stop = context.WithCancel(context.Background())
	return l
}

// Close closes the connections and waits for the watcher to exit.
func (l *Log) Close() {
	l.mu.Lock()
	l.stop()
	client := l.client
	l.client = nil
	l.mu.Unlock()

	if client != nil {
		client.Close()
	}
	l.watcher.Wait()
}

// Loaded reports whether the topic has been read to its end at least once since the state was last reset.
func (l *Log) Loaded() bool { return l.loaded.Load() }

func (l *Log) snapshot() view {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.view
}

func (l *Log) change(f func(*view)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	f(&l.view)
}

func (l *Log) connect() (client *kgo.Client, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.ctx.Err() != nil {
		return nil, errClosed
	}
	if l.client == nil {
		l.client, err = l.newClient()
	}
	return l.client, err
}

func (l *Log) newClient() (*kgo.Client, error) {
	opts := []kgo.Opt{kgo.ClientID("brolga-schema-registry"), kgo.RequestRetries(0), kgo.DisableClientMetrics()}
	opts = append(opts, adminapi.ClientOptions()...)
	return kgo.NewClient(append(opts, l.o.Client...)...)
}

// CatchUp applies every record that was committed before the call. It retries until ctx is done. Concurrent calls share
// their requests. A topic that does not exist counts as empty.
func (l *Log) CatchUp(ctx context.Context) error {
	arrived := l.started.Load()
	return l.retry(ctx, func() error {
		if err := l.reading.lock(ctx); err != nil {
			return err
		}
		defer l.reading.unlock()

		// An attempt that began after this call did has seen every record that the call must see.
		if l.finished > arrived {
			return nil
		}

		attempt := l.started.Add(1)
		if err := l.readToEnd(ctx); err != nil {
			return err
		}

		l.finished = attempt
		l.loaded.Store(true)
		l.report()
		return nil
	})
}

// Refresh is like CatchUp, but also reads the topic's metadata and configuration again.
func (l *Log) Refresh(ctx context.Context) error {
	l.change(func(v *view) { v.located = false })
	return l.CatchUp(ctx)
}

// retry calls attempt until it succeeds, fails permanently or ctx is done. It returns the most informative error.
func (l *Log) retry(ctx context.Context, attempt func() error) error {
	waitCtx, cancel := context.WithCancel(ctx) // also ends when the log is closed
	defer cancel()
	defer context.AfterFunc(l.ctx, cancel)()

	var last error
	backoff := sched.Backoff{Min: minBackoff, Max: maxBackoff}
	for {
		err := attempt()
		if err == nil {
			return nil
		}

		// Once ctx has ended, the error of an attempt says less than the one before it.
		if last == nil || ctx.Err() == nil {
			last = err
		}
		// The failure may be due to a new leader or a new topic.
		l.change(func(v *view) { v.located = false })

		if isPermanent(err) {
			return fmt.Errorf("failed to access topic %s: %w", l.o.Topic, err)
		}
		if sched.Sleep(waitCtx, backoff.Next()) != nil {
			return fmt.Errorf("failed to access topic %s: %w", l.o.Topic, last)
		}
	}
}

// isPermanent reports whether repeating a request is pointless. Network errors and timeouts are not permanent.
func isPermanent(err error) bool {
	if code, ok := errors.AsType[wire.ErrorCode](err); ok {
		if code == wire.UnknownTopicOrPartition { // from the controller, whose metadata is never behind
			return true
		}
		err = kerr.ErrorForCode(int16(code))
	}
	var code *kerr.Error
	return errors.Is(err, errClosed) || (errors.As(err, &code) && !code.Retriable)
}

// Status describes the topic as of the last time it was read.
type Status struct {
	ClusterID string
	Exists    bool
	// Offset is the next offset to apply.
	Offset int64
	// ReadOnly explains why writes are rejected and how to fix that. It is empty if they are accepted.
	ReadOnly string
	// Mirrored is set if the reason is a mirror, which is not a fault.
	Mirrored bool
	// Reserves is set if IDs are reserved in the cluster metadata. Loss is adminapi.SchemaStatus.Loss.
	Reserves bool
	Loss     string
}

// Status returns the status without sending a request.
func (l *Log) Status() Status {
	v := l.snapshot()
	return Status{
		ClusterID: v.clusterID, Exists: v.exists, Offset: v.position, ReadOnly: v.readOnly(l.o.Topic),
		Reserves: v.cluster.Reserves, Loss: v.cluster.Loss, Mirrored: v.cluster.Mirrored,
	}
}

// readOnly returns the reason why the topic must not be written to, or "".
func (v *view) readOnly(topic string) string {
	const takeOver = "run `brolga schema take-over`"
	switch unfit := v.unfit(topic); {
	case v.exists && v.cluster.Mirrored:
		return unfit // a mirror takes precedence over all other reasons
	case v.orphaned, !v.exists && v.position > 0:
		return "topic " + topic + " has been deleted, and its schemas exist only in this process's memory. Save them with `brolga schema " +
			"export` before restarting. Then restore the topic from a backup or " + takeOver + " to start a new one, and import them"
	case v.trimmed:
		return "records of topic " + topic + " have been deleted, and their schemas exist only in this process's memory. Save them with " +
			"`brolga schema export` before restarting, then " + takeOver + ", and import them"
	case v.cluster.Loss != "" && !v.owned && !v.wasOwned:
		return "topic " + topic + " " + v.cluster.Loss + ". Restore it with `brolga restore topic`, or " + takeOver +
			" to continue without the lost schemas"
	case unfit != "":
		return unfit
	case !v.exists, v.owned, v.position == 0 && v.settings.createdHere:
		return ""
	case v.wasOwned:
		return "another schema registry has written to topic " + topic + ". Stop it, then " + takeOver
	}
	return "topic " + topic + " was not created by brolga. Stop any other schema registry that uses it, then " + takeOver
}

// unfit returns the reason why the topic cannot store schemas safely, or "".
func (v *view) unfit(topic string) string {
	switch {
	case !v.exists:
		return ""
	case v.cluster.Mirrored:
		return "topic " + topic + " is mirrored from another cluster. Register schemas there, or run `brolga mirror promote`"
	case v.partitions != 1:
		return fmt.Sprintf("topic %s has %d partitions, but must have exactly one. Save the schemas with `brolga schema export`, "+
			"delete the topic and import them", topic, v.partitions)
	case v.settings.cleanupPolicy != "compact":
		return fmt.Sprintf("topic %s has cleanup.policy=%s, so retention would delete schemas. Run `kafka-configs --bootstrap-server "+
			"HOST:PORT --alter --topic %[1]s --add-config cleanup.policy=compact`", topic, v.settings.cleanupPolicy)
	}
	return ""
}

// report logs changes of the read-only state. The caller holds reading.
func (l *Log) report() {
	l.mu.Lock()
	before, reason := l.reported, l.view.readOnly(l.o.Topic)
	l.reported = reason
	l.mu.Unlock()

	switch {
	case reason == before:
	case reason == "":
		l.o.Log.Info("The schema registry accepts changes again")
	default:
		l.o.Log.Warn("The schema registry is read-only: " + reason)
	}
}
