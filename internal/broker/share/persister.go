package share

import (
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Sender sends requests to the share coordinator on a broker. An error means that it is unknown
// whether the request was processed.
type Sender interface {
	InitializeShareGroupState(broker int32, q *wire.InitializeShareGroupStateRequest) (*wire.InitializeShareGroupStateResponse, error)
	ReadShareGroupState(broker int32, q *wire.ReadShareGroupStateRequest) (*wire.ReadShareGroupStateResponse, error)
	WriteShareGroupState(broker int32, q *wire.WriteShareGroupStateRequest) (*wire.WriteShareGroupStateResponse, error)
	DeleteShareGroupState(broker int32, q *wire.DeleteShareGroupStateRequest) (*wire.DeleteShareGroupStateResponse, error)
	ReadShareGroupStateSummary(broker int32, q *wire.ReadShareGroupStateSummaryRequest) (*wire.ReadShareGroupStateSummaryResponse, error)
}

// PersisterOptions configures a Persister.
type PersisterOptions struct {
	Runtime *shard.Runtime
	// Image returns the latest metadata image.
	Image  func() *metadata.Image
	Sender Sender
	// RetryTimeout is how long requests are retried while a coordinator is moving or loading.
	RetryTimeout time.Duration
}

// Persister routes requests to the share coordinators. Its methods block and return a row for each requested partition.
// COORDINATOR_NOT_AVAILABLE means that the outcome is unknown. All requests are idempotent.
type Persister struct {
	opts   PersisterOptions
	closed atomic.Bool
}

// NewPersister returns a Persister.
func NewPersister(o PersisterOptions) *Persister { return &Persister{opts: o} }

// Close stops all retries. Close the Sender first, so that no request is in flight.
func (p *Persister) Close() { p.closed.Store(true) }

// Initialize creates or resets the state of share partitions.
func (p *Persister) Initialize(req *wire.InitializeShareGroupStateRequest) *wire.InitializeShareGroupStateResponse {
	return initializeResponse(p.run(req.GroupId, initializeItems(req), func(broker int32, items []item) ([]item, error) {
		return roundTrip(broker, initializeRequest(req.GroupId, items), p.opts.Sender.InitializeShareGroupState, initializedItems)
	}))
}

// Read returns the state of share partitions to their leader.
func (p *Persister) Read(req *wire.ReadShareGroupStateRequest) *wire.ReadShareGroupStateResponse {
	return readResponse(p.run(req.GroupId, readItems(req), func(broker int32, items []item) ([]item, error) {
		return roundTrip(broker, readRequest(req.GroupId, items), p.opts.Sender.ReadShareGroupState, foundItems)
	}))
}

// Write stores the delivery state of records.
func (p *Persister) Write(req *wire.WriteShareGroupStateRequest) *wire.WriteShareGroupStateResponse {
	return writeResponse(p.run(req.GroupId, writeItems(req), func(broker int32, items []item) ([]item, error) {
		return roundTrip(broker, writeRequest(req.GroupId, items), p.opts.Sender.WriteShareGroupState, writtenItems)
	}))
}

// Delete deletes the state of share partitions.
func (p *Persister) Delete(req *wire.DeleteShareGroupStateRequest) *wire.DeleteShareGroupStateResponse {
	return deleteResponse(p.run(req.GroupId, deleteItems(req), func(broker int32, items []item) ([]item, error) {
		return roundTrip(broker, deleteRequest(req.GroupId, items), p.opts.Sender.DeleteShareGroupState, deletedItems)
	}))
}

// ReadSummary returns the start offsets of share partitions.
func (p *Persister) ReadSummary(req *wire.ReadShareGroupStateSummaryRequest) *wire.ReadShareGroupStateSummaryResponse {
	return summaryResponse(p.run(req.GroupId, summaryItems(req), func(broker int32, items []item) ([]item, error) {
		return roundTrip(broker, summaryRequest(req.GroupId, items), p.opts.Sender.ReadShareGroupStateSummary, summarizedItems)
	}))
}

// roundTrip sends a request and converts its response to items.
func roundTrip[Q, R any](broker int32, req *Q, send func(int32, *Q) (*R, error), items func(*R) []item) ([]item, error) {
	resp, err := send(broker, req)
	if err != nil {
		return nil, err
	}
	return items(resp), nil
}

// Bounds of the retry backoff.
const (
	minBackoff = 5 * time.Millisecond
	maxBackoff = 500 * time.Millisecond
)

// run sends the items to their coordinators, retrying while a coordinator is unavailable, and returns the results in
// the order of the items.
func (p *Persister) run(group string, items []item, send func(broker int32, items []item) ([]item, error)) []item {
	// An item that never gets a response keeps this error.
	results := make([]item, len(items))
	pending := make([]int, len(items)) // indexes of the items without a result
	for i := range items {
		results[i] = items[i].failed(wire.CoordinatorNotAvailable, wire.CoordinatorNotAvailable.Error())
		pending[i] = i
	}

	begun := p.opts.Runtime.Monotonic()
	backoff := sched.Backoff{Min: minBackoff, Max: maxBackoff}
	for {
		pause := backoff.Next()
		pending = p.round(group, items, results, pending, send)
		if len(pending) == 0 || p.closed.Load() {
			return results
		}
		if elapsed := p.opts.Runtime.Monotonic() - begun; elapsed+pause > p.opts.RetryTimeout {
			return results
		}
		p.opts.Runtime.SleepUnless(nil, pause)
	}
}

// round sends one request to each coordinator in parallel and returns the items that must be retried. The coordinators have disjoint
// items, so their goroutines can write to results without a lock.
func (p *Persister) round(group string, items, results []item, pending []int, send func(broker int32, items []item) ([]item, error)) []int {
	byBroker := map[int32][]int{}
	var retry []int
	for _, i := range pending {
		if broker, known := p.coordinator(group, &items[i]); known {
			byBroker[broker] = append(byBroker[broker], i)
		} else {
			retry = append(retry, i)
		}
	}

	retries := make(chan []int, len(byBroker))
	for _, broker := range slices.Sorted(maps.Keys(byBroker)) {
		indexes := byBroker[broker]
		exchange := func() {
			part := make([]item, len(indexes))
			for n, i := range indexes {
				part[n] = items[i]
			}
			responses, err := send(broker, part)
			retries <- storeResults(items, results, indexes, responses, err)
		}
		if len(byBroker) == 1 {
			exchange()
		} else {
			p.opts.Runtime.Go(exchange)
		}
	}

	for range byBroker {
		sched.Await(p.opts.Runtime.Scheduler, retries)
		retry = append(retry, <-retries...)
	}
	return retry
}

// storeResults stores one coordinator's results and returns the items that must be retried.
func storeResults(items, results []item, indexes []int, responses []item, err error) (retry []int) {
	found := make(map[metadata.PartitionID]*item, len(responses))
	for i := range responses {
		found[metadata.PartitionID{TopicID: responses[i].topic, Partition: responses[i].partition}] = &responses[i]
	}

	for _, i := range indexes {
		response := found[metadata.PartitionID{TopicID: items[i].topic, Partition: items[i].partition}]
		if err != nil || response == nil {
			retry = append(retry, i)
			continue
		}
		switch response.code {
		case wire.NotCoordinator, wire.CoordinatorNotAvailable, wire.CoordinatorLoadInProgress:
			retry = append(retry, i)
		default:
			results[i] = *response
		}
	}
	return retry
}

// coordinator returns the broker that coordinates a share partition.
func (p *Persister) coordinator(group string, it *item) (broker int32, known bool) {
	t := p.opts.Image().TopicByName(metadata.ShareStateTopic)
	if t == nil {
		return 0, false
	}
	number := shard.PartitionOf(KeyOf(group, it.topic, it.partition), int32(t.PartitionCount()))
	leader := t.Partition(number).Leader
	return leader, leader >= 0
}
