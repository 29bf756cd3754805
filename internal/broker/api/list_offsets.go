package api

// ListOffsets (key 2), versions 1–11.
//
//	v2   isolation level
//	v4   leader epochs (KIP-320)
//	v5   OFFSET_NOT_AVAILABLE instead of LEADER_NOT_AVAILABLE
//	v6   flexible
//	v7   -3, the record with the largest timestamp (KIP-734)
//	v8   -4, the start of the local log (KIP-405)
//	v9   -5, the last tiered offset (KIP-1005)
//	v10  timeout for remote lookups
//	v11  -6, the first offset not tiered yet (KIP-1023)
//
// Differences from Kafka: an unknown isolation level is INVALID_REQUEST, and -3 also finds a record in remote storage.

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// consumerReplicaID is the replica ID of clients that are not brokers.
const consumerReplicaID = -1

// timestampServed reports whether a version supports a special timestamp.
func timestampServed(timestamp int64, version int16) bool {
	switch timestamp {
	case replica.LatestTimestamp, replica.EarliestTimestamp:
		return true
	case replica.MaxTimestamp:
		return version >= 7
	case replica.EarliestLocalTimestamp:
		return version >= 8
	case replica.LatestTieredTimestamp:
		return version >= 9
	case replica.EarliestPendingUploadTimestamp:
		return version >= 11
	}
	return timestamp >= 0
}

func (a *API) listOffsets(c *Call, req *wire.ListOffsetsRequest) *wire.ListOffsetsResponse {
	duplicates := duplicateOffsets(req)
	unconfirmed := a.confirmLeaderships(c, req)

	var remote []offsetLookup
	resp := &wire.ListOffsetsResponse{}
	resp.SetDefaults()
	for i := range req.Topics {
		requested := &req.Topics[i]
		topic := wire.ListOffsetsResponseListOffsetsTopicResponse{
			Name:       requested.Name,
			Partitions: make([]wire.ListOffsetsResponseListOffsetsPartitionResponse, len(requested.Partitions)),
		}
		for j := range requested.Partitions {
			entry, result := &requested.Partitions[j], &topic.Partitions[j]
			result.SetDefaults()
			result.PartitionIndex = entry.PartitionIndex
			if duplicates[commitlog.TopicPartition{Topic: requested.Name, Partition: entry.PartitionIndex}] {
				result.ErrorCode = wire.InvalidRequest
				continue
			}

			lookup := a.offsetLookup(c, req, requested.Name, entry, result)
			switch {
			case lookup.part == nil: // result has the error
			case unconfirmed[lookup.part]:
				result.ErrorCode = wire.NotLeaderOrFollower
			case lookup.part.NeedsStore(entry.Timestamp):
				remote = append(remote, lookup)
			default:
				a.searchLocally(c, &lookup, entry.Timestamp)
			}
		}
		resp.Topics = append(resp.Topics, topic)
	}

	if len(remote) > 0 {
		a.lookUpRemote(c, req, remote)
	}
	return resp
}

// confirmTimeout is how long a request waits for the followers to confirm their leader.
const confirmTimeout = 2 * time.Second

// confirmLeaderships returns the partitions of a request whose end offset may be outdated, because this broker has no session with the
// controller and the followers have not confirmed it as their leader.
func (a *API) confirmLeaderships(c *Call, req *wire.ListOffsetsRequest) (unconfirmed map[*replica.Partition]bool) {
	if a.Replicas.Alive() {
		return nil
	}

	// A partition counts as unconfirmed until its followers have confirmed it, unless only its earliest offset is requested.
	unconfirmed = map[*replica.Partition]bool{}
	for _, t := range req.Topics {
		for _, q := range t.Partitions {
			if part, err := a.Replicas.Find(c.Image, t.Name, q.PartitionIndex); err == nil && q.Timestamp != replica.EarliestTimestamp {
				unconfirmed[part] = true
			}
		}
	}

	type outcome struct {
		part *replica.Partition
		err  error
	}
	// The channel has room for every outcome, so that a callback does not block after the timeout.
	outcomes := make(chan outcome, len(unconfirmed))
	pending := 0
	for part := range unconfirmed {
		if epoch, leads := part.Leads(); leads && part.Confirmable() {
			pending++
			part.Confirm(epoch, func(err error) { outcomes <- outcome{part, err} })
		}
	}

	timeout := time.After(confirmTimeout)
	for range pending {
		select {
		case o := <-outcomes:
			unconfirmed[o.part] = o.err != nil
		case <-timeout:
			return unconfirmed
		}
	}
	return unconfirmed
}

// minSearches is the least number of searches that a user can run at a time. They may wait for the disk.
const minSearches = 4

// searchLocally looks up an offset in the local log. A search by timestamp decompresses a batch, so those take turns.
func (a *API) searchLocally(c *Call, lookup *offsetLookup, timestamp int64) {
	if timestamp >= 0 || timestamp == replica.MaxTimestamp {
		_ = a.searches.Acquire(context.Background(), c.memory.Owner(), 1) // it fails only if the context ends
		defer a.searches.Release(c.memory.Owner(), 1)
	}

	lookup.part.Log().AwaitDescriptors()
	lookup.respond(lookup.part.OffsetFor(lookup.query))
}

// offsetLookup is the lookup for one partition of a ListOffsets request.
type offsetLookup struct {
	part   *replica.Partition
	query  replica.OffsetQuery
	result *wire.ListOffsetsResponseListOffsetsPartitionResponse
}

func (l *offsetLookup) respond(found replica.FoundOffset, err error) {
	l.result.Offset = found.Offset
	l.result.Timestamp = found.Timestamp
	l.result.LeaderEpoch = found.LeaderEpoch
	l.result.ErrorCode = errorCode(err)
}

// lookUpRemote performs the lookups that wait for the object store, concurrently and within one timeout (KIP-1075).
func (a *API) lookUpRemote(c *Call, req *wire.ListOffsetsRequest, lookups []offsetLookup) {
	timeout := time.Duration(req.TimeoutMs) * time.Millisecond
	if timeout <= 0 {
		timeout = a.Replicas.RemoteConfig().ListOffsetsTimeout
	}
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()

	if c.Conn != nil { // nil for an in-process request
		stopping := c.Conn.Stopping()
		go func() {
			select {
			case <-stopping:
				cancel()
			case <-ctx.Done():
			}
		}()
	}

	begin := time.Now()
	concurrently(len(lookups), func(i int) {
		lookup := &lookups[i]
		lookup.respond(lookup.part.OffsetForContext(ctx, lookup.query))
	})
	c.waited += time.Since(begin)
}

// maxConcurrentPartitions is the number of partitions for which one request waits concurrently.
const maxConcurrentPartitions = 16

// concurrently calls fn for 0 to n-1 and waits for the calls to return.
func concurrently(n int, fn func(i int)) {
	var (
		next atomic.Int64
		wg   sync.WaitGroup
	)
	work := func() {
		for i := int(next.Add(1)) - 1; i < n; i = int(next.Add(1)) - 1 {
			fn(i)
		}
	}

	// The calling goroutine is one of the workers.
	for range min(n, maxConcurrentPartitions) - 1 {
		wg.Go(work)
	}
	work()
	wg.Wait()
}

// ListOffsets handles an in-process request for partitions that this broker leads.
func (a *API) ListOffsets(req *wire.ListOffsetsRequest) *wire.ListOffsetsResponse {
	return a.listOffsets(&Call{Version: listOffsetsVersion, Image: a.Image()}, req)
}

// listOffsetsVersion is the highest supported version.
const listOffsetsVersion = 11

// offsetLookup validates the request for one partition. If it is invalid, offsetLookup sets the error in result and returns
// no partition.
func (a *API) offsetLookup(c *Call, req *wire.ListOffsetsRequest, topic string,
	entry *wire.ListOffsetsRequestListOffsetsPartition, result *wire.ListOffsetsResponseListOffsetsPartitionResponse) offsetLookup {
	switch {
	case !timestampServed(entry.Timestamp, c.Version):
		result.ErrorCode = wire.UnsupportedVersion
		return offsetLookup{}
	case req.IsolationLevel != readUncommitted && req.IsolationLevel != readCommitted:
		result.ErrorCode = wire.InvalidRequest
		return offsetLookup{}
	}

	p, err := a.Replicas.Find(c.Image, topic, entry.PartitionIndex)
	result.ErrorCode = errorCode(err)
	return offsetLookup{part: p, result: result, query: replica.OffsetQuery{
		Timestamp:     entry.Timestamp,
		LeaderEpoch:   entry.CurrentLeaderEpoch,
		CommittedOnly: req.IsolationLevel == readCommitted,
		ToLogEnd:      req.ReplicaId != consumerReplicaID,
	}}
}

// duplicateOffsets maps each partition of a request to whether it is requested more than once.
func duplicateOffsets(req *wire.ListOffsetsRequest) map[commitlog.TopicPartition]bool {
	seen := make(map[commitlog.TopicPartition]bool)
	for i := range req.Topics {
		for j := range req.Topics[i].Partitions {
			tp := commitlog.TopicPartition{Topic: req.Topics[i].Name, Partition: req.Topics[i].Partitions[j].PartitionIndex}
			_, again := seen[tp]
			seen[tp] = again
		}
	}
	return seen
}
