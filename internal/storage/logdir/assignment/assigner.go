package assignment

import (
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

const (
	// maxAssignments limits the assignments in one request.
	maxAssignments = 2000
	assignPause    = 100 * time.Millisecond // between two requests
)

// Assigner reports the data directory of each replica to the controller (KIP-858). This lets the controller determine
// which replicas are affected by a directory failure, and lets a replica lead again after its directory was replaced.
type Assigner struct {
	AssignerOptions

	wake chan struct{} // capacity 1
	stop chan struct{}
	done chan struct{}

	mu      sync.Mutex
	pending map[metadata.PartitionID]wire.UUID // directory ID to report for each replica
}

// AssignerOptions configures an Assigner.
type AssignerOptions struct {
	Log    *slog.Logger
	Broker int32
	Dirs   *logdir.Dirs
	Epoch  func() int64 // returns this broker's epoch
	Send   func(*wire.AssignReplicasToDirsRequest) (*wire.AssignReplicasToDirsResponse, error)
}

// Step is a metadata publisher step. It must run after the replicas have applied the image.
func (a *Assigner) Step(image *metadata.Image, delta *metadata.Delta) {
	for _, t := range delta.CreatedTopics {
		for index := range t.Partitions() {
			a.Check(t, index)
		}
	}
	for _, c := range delta.ChangedTopics {
		for _, index := range c.Partitions {
			a.Check(c.New, index)
		}
	}
}

// Check compares a replica's actual directory with its assignment in the metadata, and queues an update if they differ.
func (a *Assigner) Check(topic *metadata.Topic, index int32) {
	partition := topic.Partition(index)
	if partition == nil {
		return
	}
	key := metadata.PartitionID{TopicID: topic.ID, Partition: index}
	assigned := partition.Directory(a.Broker)
	actual, known := a.place(commitlog.TopicPartition{Topic: topic.Name, Partition: index}, assigned)

	a.mu.Lock()
	defer a.mu.Unlock()
	if !known || !isReplica(partition, a.Broker) || assigned == actual {
		delete(a.pending, key) // an earlier image may have queued an update
		return
	}
	a.pending[key] = actual
	sched.Notify(a.wake)
}

// place returns the directory of a replica, and false if there is nothing to report. If a replica was not opened and its
// directory was never reported, it must be in a directory that was already offline at startup. Its directory is then reported as
// lost (KIP-858), so that the replica cannot become the leader.
func (a *Assigner) place(tp commitlog.TopicPartition, assigned wire.UUID) (wire.UUID, bool) {
	info, found := a.Dirs.Describe(tp)
	if found {
		return wire.UUID(info.DirectoryID), info.DirectoryID != logdir.UUID{}
	}
	return metadata.LostDir, assigned == metadata.UnassignedDir || assigned == metadata.MigratingDir
}

func isReplica(p *metadata.Partition, broker int32) bool {
	return slices.Contains(p.Replicas, broker)
}

// Run sends pending assignments until Close is called. Accepted assignments appear in a later image; the others are
// retried after a delay.
func (a *Assigner) Run() {
	defer close(a.done)
	for {
		select {
		case <-a.stop:
			return
		case <-a.wake:
		}
		for a.sendPending() {
			if !sched.SleepUnless(a.stop, assignPause) {
				return
			}
		}
	}
}

// sendPending sends one request and reports whether there was anything to send.
func (a *Assigner) sendPending() bool {
	req := a.Request()
	if req == nil {
		return false
	}

	resp, err := a.Send(req)
	if err == nil && resp.ErrorCode != wire.None {
		err = resp.ErrorCode
	}
	if err != nil {
		a.Log.Debug("AssignReplicasToDirs failed; retrying", "err", err)
		return true
	}
	a.removeCompleted(resp)
	return true
}

// Request returns a request for up to maxAssignments pending assignments, or nil if there are none.
func (a *Assigner) Request() *wire.AssignReplicasToDirsRequest {
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.pending) == 0 {
		return nil
	}

	byDir := map[wire.UUID]map[wire.UUID][]int32{} // partitions by directory ID and topic ID
	count := 0
	for key, dir := range a.pending {
		count++
		if count > maxAssignments {
			break
		}
		if byDir[dir] == nil {
			byDir[dir] = map[wire.UUID][]int32{}
		}
		byDir[dir][key.TopicID] = append(byDir[dir][key.TopicID], key.Partition)
	}

	req := &wire.AssignReplicasToDirsRequest{BrokerId: a.Broker, BrokerEpoch: a.Epoch()}
	for dir, topics := range byDir {
		dirData := wire.AssignReplicasToDirsRequestDirectoryData{Id: dir}
		for topic, indexes := range topics {
			topicData := wire.AssignReplicasToDirsRequestTopicData{TopicId: topic}
			for _, index := range indexes {
				topicData.Partitions = append(topicData.Partitions, wire.AssignReplicasToDirsRequestPartitionData{PartitionIndex: index})
			}
			dirData.Topics = append(dirData.Topics, topicData)
		}
		req.Directories = append(req.Directories, dirData)
	}
	return req
}

// removeCompleted drops the assignments that received a non-retriable result. The rest are sent again.
func (a *Assigner) removeCompleted(resp *wire.AssignReplicasToDirsResponse) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, dir := range resp.Directories {
		for _, topic := range dir.Topics {
			for _, partition := range topic.Partitions {
				key := metadata.PartitionID{TopicID: topic.TopicId, Partition: partition.PartitionIndex}
				// If the replica has moved again since the request, its new directory must still be reported.
				if a.pending[key] == dir.Id && !partition.ErrorCode.Retriable() {
					delete(a.pending, key)
				}
			}
		}
	}
}

// NewAssigner returns an Assigner that is not running yet.
func NewAssigner(o AssignerOptions) *Assigner {
	return &Assigner{
		AssignerOptions: o,
		wake:            make(chan struct{}, 1),
		stop:            make(chan struct{}),
		done:            make(chan struct{}),
		pending:         make(map[metadata.PartitionID]wire.UUID),
	}
}

// Close stops the running Assigner and waits for it.
func (a *Assigner) Close() {
	close(a.stop)
	<-a.done
}
