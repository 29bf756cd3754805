package membership

import (
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// logEndsInterval is the interval at which reports are resent, because a new active controller does not have them.
const logEndsInterval = time.Second

// LogEndReporter reports this broker's log ends for leaderless partitions to the active controller, for use in unclean
// elections. It is idle while all partitions have a leader.
type LogEndReporter struct {
	opts LogEndReporterOptions
	wake chan struct{} // capacity 1
	stop chan struct{}
	done sync.WaitGroup

	mu         sync.Mutex
	epoch      int64                          // broker epoch
	leaderless map[metadata.PartitionID]int32 // the partitions to report, with their leader epochs
}

// LogEndReporterOptions configures a LogEndReporter.
type LogEndReporterOptions struct {
	Log    *slog.Logger
	Broker int32
	// LogEnd returns the fields LastEpoch and EndOffset of wire.LogEnd for a replica.
	LogEnd func(topic wire.UUID, partition int32) (lastEpoch int32, end int64)
	// Send fails without sending if the active controller does not support the request.
	Send func(*wire.ReportLogEndsRequest) (*wire.ReportLogEndsResponse, error)
}

// StartLogEndReporter returns a running reporter.
func StartLogEndReporter(o LogEndReporterOptions) *LogEndReporter {
	r := &LogEndReporter{opts: o, wake: make(chan struct{}, 1), stop: make(chan struct{}), leaderless: map[metadata.PartitionID]int32{}}
	r.done.Go(r.run)
	return r
}

// Close stops the reporter and waits for it.
func (r *LogEndReporter) Close() {
	close(r.stop)
	r.done.Wait()
}

// Step is called by the metadata publisher for each image. It must run after the replicas have applied the image, so
// that their logs no longer change.
func (r *LogEndReporter) Step(image *metadata.Image, delta *metadata.Delta) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if b := image.Broker(r.opts.Broker); b != nil && r.epoch == 0 { // the first image has this process's registration
		r.epoch = b.Epoch
	}

	for _, t := range delta.DeletedTopics {
		for number := range t.Partitions() {
			delete(r.leaderless, metadata.PartitionID{TopicID: t.ID, Partition: number})
		}
	}
	for _, t := range delta.CreatedTopics {
		for number, p := range t.Partitions() {
			r.trackLocked(metadata.PartitionID{TopicID: t.ID, Partition: number}, p)
		}
	}
	for _, c := range delta.ChangedTopics {
		for _, number := range c.Partitions {
			r.trackLocked(metadata.PartitionID{TopicID: c.New.ID, Partition: number}, c.New.Partition(number))
		}
	}
}

// trackLocked decides whether to report a partition. A replica in the ISR or ELR is not reported: it will be elected
// cleanly.
func (r *LogEndReporter) trackLocked(id metadata.PartitionID, p *metadata.Partition) {
	self := r.opts.Broker
	leaderlessHere := p != nil && p.Leader == metadata.NoLeader && slices.Contains(p.Replicas, self)
	if !leaderlessHere || slices.Contains(p.ISR, self) || slices.Contains(p.ELR, self) {
		delete(r.leaderless, id)
		return
	}
	r.leaderless[id] = p.LeaderEpoch
	sched.Notify(r.wake)
}

func (r *LogEndReporter) run() {
	var again <-chan time.Time
	for {
		select {
		case <-r.stop:
			return
		case <-r.wake:
		case <-again:
		}

		again = nil
		if r.report() {
			again = time.After(logEndsInterval)
		}
	}
}

// report sends the log ends, and returns false if there are none.
func (r *LogEndReporter) report() bool {
	r.mu.Lock()
	epoch := r.epoch
	ends := make([]wire.LogEnd, 0, len(r.leaderless))
	for id, leaderEpoch := range r.leaderless {
		ends = append(ends, wire.LogEnd{TopicId: id.TopicID, Partition: id.Partition, CurrentLeaderEpoch: leaderEpoch})
	}
	r.mu.Unlock()

	for i := range ends {
		ends[i].LastEpoch, ends[i].EndOffset = r.opts.LogEnd(ends[i].TopicId, ends[i].Partition)
	}

	for part := range slices.Chunk(ends, wire.MaxLogEnds) {
		resp, err := r.opts.Send(&wire.ReportLogEndsRequest{BrokerId: r.opts.Broker, BrokerEpoch: epoch, Partitions: part})
		if err == nil && resp.ErrorCode != wire.None {
			err = resp.ErrorCode
		}
		if err != nil {
			r.opts.Log.Debug("Failed to report the log ends of leaderless partitions", "err", err)
			break // the next report includes all partitions again
		}
	}
	return len(ends) > 0
}

// ReportLogEnds sends the request to the active controller, which may be this node.
func (c *Channel) ReportLogEnds(req *wire.ReportLogEndsRequest) (*wire.ReportLogEndsResponse, error) {
	return callController(c, c.Requests, req, c.Local.ReportLogEnds)
}
