package api

// Fetch (key 1), versions 4–18.
//
//	v5   log start offset
//	v7   fetch sessions (KIP-227)
//	v9   the client's current leader epoch (KIP-320)
//	v11  rack, preferred read replica (KIP-392)
//	v12  flexible, diverging epoch (KIP-595)
//	v13  topic ids instead of names (KIP-516)
//	v15  replica state (KIP-903)
//	v16  leader hints (KIP-951)
//	v18  high watermark of the fetching replica (KIP-1166)
//
// Differences from Kafka: an out-of-range response to a follower includes the leader's log start offset, which saves a request. A
// failed remote read is KAFKA_STORAGE_ERROR. Followers must use version 15 or later. Batches are never truncated, and a consumer gets an
// empty batch only as the last one. An unknown isolation level is INVALID_REQUEST. The maximum wait time is capped. Brokers report their
// condition to each other in tagged fields (wire/private/tagged).

import (
	"slices"

	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// The first versions of Fetch that have a feature.
const (
	fetchTopLevelErrorFrom = 7
	fetchReplicaStateFrom  = 15
	fetchLeaderHintsFrom   = 16
)

// fetchCall is a Fetch in progress. It is pooled together with its buffers. It lives until the response has been sent,
// because the records are sent directly from the log files.
type fetchCall struct {
	api   *API
	conn  *server.Conn
	image *metadata.Image
	nowMs int64

	reader wire.Reader // the strings of the request alias the frame
	req    wire.FetchRequest
	resp   wire.FetchResponse
	fetch  *replica.Fetch
	hints  []int32 // the brokers that leader hints in the response refer to
	// large is true if the request has so many partitions that its buffers are not reused.
	large bool
	// follower is true if the request comes from a broker.
	follower bool
}

// fetch handles Fetch. It does not use typed, because it reuses the request and response and sends records directly
// from files.
func fetch(a *API, c *Call, body *wire.Reader, out *server.Response) error {
	f, _ := a.fetches.Get().(*fetchCall)
	if f == nil {
		f = &fetchCall{api: a}
		f.reader.AliasStrings()
	}
	out.Owner = f // the server calls Release when it has finished with the response

	f.image, f.nowMs = c.Image, c.NowMs
	f.reader.Reset(body.Rest())
	err := a.decode(c, &f.reader, &f.req)
	f.large = c.memory.Reserved() > largeReservation // set even after an error, because Release reads it
	if err != nil {
		return err
	}
	f.req.MaxWaitMs = c.limitWait(f.req.MaxWaitMs)

	f.resp.SetDefaults()
	limited, err := f.begin(c)
	if err != nil {
		f.reject(c.Version, fetchErrorCode(c.Version, err))
		f.resp.ThrottleTimeMs = a.throttleTimeMs(c)
		out.B = f.resp.Append(out.B, c.Version)
		f.countErrors(c)
		return nil
	}

	if a.Authorizer != nil && !f.follower {
		// Denied partitions stay in the fetch session and are authorized again for each request.
		lastTopic, allowed := "", false // partitions of a topic are adjacent
		f.fetch.Restrict(func(topic string) bool {
			if topic != lastTopic {
				lastTopic, allowed = topic, a.checkTopicAccess(c, auth.Read, topic)
			}
			return allowed
		})
	}

	if limited != nil {
		f.fetch.Throttle(limited.admit, &stateOf(c.Conn).fetchTurns)
		defer limited.end(out)
	}
	if !f.follower {
		f.conn = c.Conn
		f.fetch.Observe(f)
	}

	// Run reads the partitions and waits for records. It calls the functions that were set above.
	f.fetch.Run(c.Conn.Stopping())
	c.waited = f.fetch.Waited()

	f.fill(c)
	f.resp.ThrottleTimeMs = a.throttleTimeMs(c)
	out.B = f.resp.Append(out.B, c.Version)
	f.addFiles(out)
	f.countErrors(c)
	return nil
}

// begin checks the request and starts f.fetch. It returns the client's quota, or nil if it has none. An error fails the fetch as a
// whole, but does not close the connection.
func (f *fetchCall) begin(c *Call) (limited *fetchQuota, err error) {
	if err := f.check(c); err != nil {
		return nil, err
	}
	if c.quotas.table != nil {
		limited = f.limitToQuota(c)
	}

	f.fetch, err = f.api.Replicas.BeginFetch(c.Image, c.Version, &f.req, c.NowMs, c.memory.Account())
	if err != nil {
		return nil, err
	}

	// Faults are matched only now, because a request in a session does not repeat its partitions.
	if f.api.Faults != nil {
		err = f.injectFault(c)
	}
	return limited, err
}

// limitToQuota limits the size of the response to the client's consumer_byte_rate. It returns nil if the client has none.
func (f *fetchCall) limitToQuota(c *Call) *fetchQuota {
	if f.follower {
		c.quotas = callQuotas{} // replication has its own throttles
		return nil
	}
	limited := f.api.beginFetchQuota(c)
	if limited != nil {
		allowed, _ := limited.limit.Allowance()
		f.req.MaxBytes = min(f.req.MaxBytes, allowed)
	}
	return limited
}

// fetchErrorCode returns the error code for a Fetch response of that version.
func fetchErrorCode(version int16, err error) wire.ErrorCode {
	return downgradesOf(wire.APIKeyFetch).forVersion(version, errorCode(err))
}

// countErrors adds the error codes of the response to the metrics.
func (f *fetchCall) countErrors(c *Call) {
	var tally errorCounts
	if f.resp.ErrorCode != wire.None || len(f.resp.Responses) == 0 {
		tally.add(f.resp.ErrorCode)
	}
	for i := range f.resp.Responses {
		parts := f.resp.Responses[i].Partitions
		for j := range parts {
			tally.add(parts[j].ErrorCode)
		}
	}
	c.row.countErrors(&tally)
}

// Isolation levels.
const (
	readUncommitted = 0
	readCommitted   = 1
)

// check sets f.follower, and rejects requests that are invalid as a whole.
func (f *fetchCall) check(c *Call) error {
	replicaID := f.req.ReplicaId
	if c.Version >= fetchReplicaStateFrom {
		replicaID = f.req.ReplicaState.ReplicaId
	}
	f.follower = replicaID >= 0 // consumers and tools send negative IDs

	switch {
	case f.follower && !f.api.checkClusterAccess(c, auth.ClusterAction):
		return wire.ClusterAuthorizationFailed
	case f.follower && !f.isBroker(replicaID):
		// Only a broker may report fetched offsets (CVE-2018-1288).
		return wire.ClusterAuthorizationFailed
	case f.req.IsolationLevel != readUncommitted && f.req.IsolationLevel != readCommitted:
		return wire.InvalidRequest
	}
	return nil
}

// isBroker reports whether the request comes from the process that is registered with that ID:
// only that process and the controllers know its epoch (KIP-903). An epoch is the end offset
// of the metadata log at the registration. If the follower is ahead of this broker's metadata,
// isBroker waits for that offset.
func (f *fetchCall) isBroker(id int32) bool {
	epoch := f.req.ReplicaState.ReplicaEpoch
	if epoch >= f.image.EndOffset() && f.api.AwaitOffset != nil {
		f.api.AwaitOffset(epoch + 1)
		f.image = f.api.Image()
	}
	b := f.image.Broker(id)
	return b != nil && id != f.api.BrokerID && epoch == b.Epoch
}

// reject fails the whole request, with a top-level error or, before version 7, an error for every partition.
func (f *fetchCall) reject(version int16, code wire.ErrorCode) {
	f.resp.ErrorCode = code
	if version >= fetchTopLevelErrorFrom {
		return
	}

	for i := range f.req.Topics {
		requested := &f.req.Topics[i]
		topic := f.topic(requested.Topic, requested.TopicId)
		for j := range requested.Partitions {
			row := nextPartition(topic)
			row.PartitionIndex, row.ErrorCode = requested.Partitions[j].Partition, code
			row.HighWatermark = unknownOffset
		}
	}
}

// fill builds the response from the results.
func (f *fetchCall) fill(c *Call) {
	f.resp.SessionId = f.fetch.SessionID()
	var topic *wire.FetchResponseFetchableTopicResponse
	for i := range f.fetch.Results {
		result := &f.fetch.Results[i]
		if topic == nil || topic.Topic != result.Part.Name || topic.TopicId != result.Part.ID {
			topic = f.topic(result.Part.Name, result.Part.ID)
		}
		f.fillPartition(c, nextPartition(topic), result)
	}

	if len(f.hints) > 0 {
		for _, e := range nodeEndpoints(f.image, c.Conn.Listener(), f.hints) {
			f.resp.NodeEndpoints = append(f.resp.NodeEndpoints, wire.FetchResponseNodeEndpoint{
				NodeId: e.id, Host: e.host, Port: e.port, Rack: e.rack,
			})
		}
		f.hints = f.hints[:0]
	}
}

// fillPartition converts the result for one partition. It also records a client error if the consumer's records were deleted.
func (f *fetchCall) fillPartition(c *Call, row *wire.FetchResponsePartitionData, result *replica.FetchResult) {
	row.PartitionIndex = result.Part.Number
	row.HighWatermark = result.HighWatermark
	row.LastStableOffset = result.LastStable
	row.LogStartOffset = result.LogStart
	row.PreferredReadReplica = result.Preferred
	if result.Diverging {
		row.DivergingEpoch.Epoch, row.DivergingEpoch.EndOffset = result.Epoch, result.EndOffset
	}
	result.FillTaggedFields(row)

	row.RecordsSize = int32(result.Bytes)
	if result.Bytes > 0 {
		row.Records = nil // the records are sent from the file
	}

	if result.Err != nil {
		row.ErrorCode = fetchErrorCode(c.Version, result.Err)
		if row.ErrorCode == wire.NotLeaderOrFollower || row.ErrorCode == wire.FencedLeaderEpoch {
			f.addLeaderHint(c, row, result)
		}
		if result.Missed > 0 {
			f.api.recordOvertaken(c, result)
		}
		return
	}

	if f.req.IsolationLevel == readCommitted {
		row.AbortedTransactions = noneAborted // an empty list instead of null
		for _, t := range result.Aborted {
			row.AbortedTransactions = append(row.AbortedTransactions,
				wire.FetchResponseAbortedTransaction{ProducerId: t.ProducerID, FirstOffset: t.FirstOffset})
		}
	}
}

// addLeaderHint adds the partition's current leader to the response (KIP-951).
func (f *fetchCall) addLeaderHint(c *Call, row *wire.FetchResponsePartitionData, result *replica.FetchResult) {
	leader := f.fetch.Leader(result.Part)
	if c.Version < fetchLeaderHintsFrom || leader == nil || leader.Leader == f.api.BrokerID {
		return // a hint that points back to this broker would not help
	}
	row.CurrentLeader.LeaderId, row.CurrentLeader.LeaderEpoch = leader.Leader, leader.LeaderEpoch
	if !slices.Contains(f.hints, leader.Leader) {
		f.hints = append(f.hints, leader.Leader)
	}
}

// addFiles inserts the records into the encoded response. fill has added one partition for each result, in the same order.
func (f *fetchCall) addFiles(out *server.Response) {
	i := 0
	for t := range f.resp.Responses {
		parts := f.resp.Responses[t].Partitions
		for p := range parts {
			if parts[p].RecordsSize > 0 {
				out.AddFile(parts[p].RecordsAt, &f.fetch.Results[i])
			}
			i++
		}
	}
}

// topic appends a topic to the response and reuses its memory.
func (f *fetchCall) topic(name string, id wire.UUID) *wire.FetchResponseFetchableTopicResponse {
	f.resp.Responses = grow(f.resp.Responses)
	t := &f.resp.Responses[len(f.resp.Responses)-1]
	t.SetDefaults()
	t.Topic, t.TopicId = name, id
	return t
}

// nextPartition appends a partition without records to a topic of the response, and reuses its memory.
func nextPartition(t *wire.FetchResponseFetchableTopicResponse) *wire.FetchResponsePartitionData {
	t.Partitions = grow(t.Partitions)
	p := &t.Partitions[len(t.Partitions)-1]
	p.SetDefaults()
	p.AbortedTransactions, p.Records = nil, noRecords
	return p
}

// Empty, non-null values for partitions.
var (
	noRecords   = []byte{}
	noneAborted = []wire.FetchResponseAbortedTransaction{}
)

// grow returns s with one more element, and reuses that element's memory.
func grow[T any](s []T) []T {
	if len(s) < cap(s) {
		return s[:len(s)+1]
	}
	var zero T
	return append(s, zero)
}

// maxKeptFetchTopics is the number of topics whose memory a call keeps for the next one.
const maxKeptFetchTopics = 256

// Release implements server.Releaser.
func (f *fetchCall) Release() {
	a := f.api
	if f.fetch != nil {
		f.fetch.Finish(f.nowMs)
		f.fetch = nil
	}

	f.image, f.conn = nil, nil
	if f.large || cap(f.req.Topics) > maxKeptFetchTopics || cap(f.resp.Responses) > maxKeptFetchTopics {
		return // its buffers are too large to keep
	}
	a.fetches.Put(f)
}
