package simulator

import (
	"fmt"
	"hash/fnv"
	"maps"
	"slices"

	"github.com/brolga-io/brolga/internal/broker/share"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/test/framework/history"
)

// orderedLocks is the in-flight window of ordered runs. It is small, so that keys are read in many steps.
const orderedLocks = 30

// orderKey returns the key of a value that would have none in other runs. In ordered runs, most have one of a few keys.
func (w *simulation) orderKey(value string) []byte {
	const keys = 12
	hash := fnv.New32a()
	hash.Write([]byte(value))
	n := hash.Sum32() % (keys + 2)
	switch {
	case !w.run.Ordered || n > keys:
		return nil
	case n == keys:
		return []byte{}
	}
	return fmt.Append(nil, "k", n)
}

// keyOrder checks invariant I33: no record is delivered before the completion of its predecessors is stored, or while a member holds one.
// Its clock is the number of observations, because several can have the same simulated time.
type keyOrder struct {
	clock  int
	stored map[history.Partition]map[int64]int // when a coordinator first confirmed that an offset is complete
	starts map[history.Partition]int64         // the highest start offset that a coordinator has confirmed
	// delivered has the time of each record's first delivery.
	delivered map[partitionKey]map[int64]int
}

// partitionKey is a record key within a partition.
type partitionKey struct {
	history.Partition
	key string
}

func newKeyOrder() *keyOrder {
	return &keyOrder{
		stored: map[history.Partition]map[int64]int{}, starts: map[history.Partition]int64{}, delivered: map[partitionKey]map[int64]int{},
	}
}

// complete records that the offsets in [first, last] are stored as complete.
func (o *keyOrder) complete(at history.Partition, first, last int64) {
	if o.stored[at] == nil {
		o.stored[at] = map[int64]int{}
	}
	o.clock++
	for offset := first; offset <= last; offset++ {
		if o.stored[at][offset] == 0 {
			o.stored[at][offset] = o.clock
		}
	}
}

// completed returns the number of records that are stored as complete. It is 0 without key order.
func (o *keyOrder) completed() (count int) {
	for _, offsets := range o.stored {
		count += len(offsets)
	}
	return count
}

// watchedStates reports what the coordinators have confirmed to a leader. A write whose response was lost shows in the next leader's read.
type watchedStates struct {
	share.StateStore
	w *simulation
}

// Write implements share.StateStore.
func (s watchedStates) Write(req *wire.WriteShareGroupStateRequest) *wire.WriteShareGroupStateResponse {
	resp := s.StateStore.Write(req)
	if data := req.Topics[0].Partitions[0]; resp.Results[0].Partitions[0].ErrorCode == wire.None {
		var batches []wire.ReadShareGroupStateResponseStateBatch
		for _, b := range data.StateBatches {
			batches = append(batches, wire.ReadShareGroupStateResponseStateBatch(b))
		}
		s.observe(req.GroupId, sharedPartition{req.Topics[0].TopicId, data.Partition}, data.StartOffset, batches)
	}
	return resp
}

// Read implements share.StateStore.
func (s watchedStates) Read(req *wire.ReadShareGroupStateRequest) *wire.ReadShareGroupStateResponse {
	resp := s.StateStore.Read(req)
	if data := resp.Results[0].Partitions[0]; data.ErrorCode == wire.None {
		s.observe(req.GroupId, sharedPartition{req.Topics[0].TopicId, data.Partition}, data.StartOffset, data.StateBatches)
	}
	return resp
}

func (s watchedStates) observe(group string, p sharedPartition, start int64, batches []wire.ReadShareGroupStateResponseStateBatch) {
	const storedAccepted, storedArchived = 2, 4
	if !s.w.run.Ordered || group != shareGroupID {
		return
	}

	order, at := s.w.shared.order, s.w.shared.at(p)
	order.complete(at, order.starts[at], start-1)
	order.starts[at] = max(order.starts[at], start)
	for _, b := range batches {
		if b.DeliveryState == storedAccepted || b.DeliveryState == storedArchived {
			order.complete(at, b.FirstOffset, b.LastOffset)
		}
	}
}

// checkOrder compares a delivery with those of the other records with its key. A predecessor that was skipped is noticed when it is
// delivered after all.
func (r *sharedRecords) checkOrder(at history.Partition, offset int64, key string, when acquisition) {
	order, id := r.order, partitionKey{at, key}
	if order.delivered[id] == nil {
		order.delivered[id] = map[int64]int{}
	}
	delivered := order.delivered[id]
	if order.clock++; delivered[offset] == 0 {
		delivered[offset] = order.clock
	}

	for _, other := range slices.Sorted(maps.Keys(delivered)) {
		earlier, later := min(other, offset), max(other, offset)
		if stored := order.stored[at][earlier]; other != offset && (stored == 0 || stored > delivered[later]) {
			r.w.fail("I33 key order: %v@%d was delivered before the completion of %d, which also has key %q, was stored", at, later, earlier, key)
		}

		// Deleting a record completes it, but must not free its key while a member works on it.
		rec := r.records[at][other]
		sameLeader := rec.last.leader == when.leader && rec.last.epoch == when.epoch
		if other < offset && sameLeader && rec.until > when.at && !rec.by.ended {
			r.w.fail("I33 key order: %v@%d was delivered while %s holds %d, which also has key %q", at, offset, rec.by.member, other, key)
		}
	}
}

// stuckKey describes a remaining record of the shortened or the compacted topic that was never delivered, or returns "" if there is none.
func (r *sharedRecords) stuckKey() string {
	image := r.w.newestImage()
	for _, name := range []string{shortTopic, keyedTopic} {
		topic := image.TopicByName(name)
		part, err := r.w.node(topic.Partition(0).Leader).proc.replicas.FindByID(image, topic.ID, 0)
		if err != nil {
			return fmt.Sprintf("I33 key order: %v", err)
		}

		latest, _ := lastValues(part) // it fails if the log starts in the object store, and then only the steady topic shows stuck keys
		at := r.at(sharedPartition{topic.ID, 0})
		for _, key := range slices.Sorted(maps.Keys(latest)) {
			// A deletion that the group has passed is undone if its leader fails before the followers learn of it.
			deleted := name == shortTopic && latest[key].offset < r.order.starts[at]
			if r.records[at][latest[key].offset] == nil && !deleted {
				return fmt.Sprintf("I33 key order: key %q is stuck, because %v@%d was never delivered", key, at, latest[key].offset)
			}
		}
	}
	return ""
}
