package api

// Produce (key 0), versions 3–13; versions 0–2 are advertised but rejected (KAFKA-18659).
//
//	v5   log start offset in the response
//	v7   zstd
//	v8   record errors and error message (KIP-467)
//	v9   flexible
//	v10  leader hints (KIP-951)
//	v12  implicit addition to the transaction (KIP-890)
//	v13  topic ids instead of names (KIP-516)
//
// Differences from Kafka: if a request lists a partition twice, the second entry gets INVALID_REQUEST (Kafka omits one
// of them from the response). Clients cannot write to internal topics, regardless of their client ID.

import (
	"time"

	"github.com/brolga-io/brolga/internal/broker/api/flow"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// produceRun implements server.Run for Produce: requests that arrived together are staged in
// their logs, each log is committed once, and the responses are sent with one write. It is
// pooled, and staging a valid, uncompressed batch allocates nothing.
type produceRun struct {
	api   *API
	conn  *server.Conn
	out   *server.StagedResponses
	image *metadata.Image

	req        produceRequest
	elements   int // of all requests so far; an element is a topic or a partition
	staged     []stagedBatch
	dirty      []dirtyPartition
	dirtyParts []*replica.Partition // the partition of each element of dirty
	hints      []int32              // leader hints of the current response
	lastTopic  *replica.Topic       // topic of the last partition that was found
	lastStaged replica.Staged       // position of the last staged batch

	mayWrite, mayTransact writeDecision // cached decisions, based on the run's image
	quotas                produceQuotas
	lightTurn, heavyTurn  decoderTurn

	begin          time.Time
	errorCounts    errorCounts // error codes of the partitions, except the pending ones, which the server counts
	requests       int64       // staged so far
	recordedErrors int         // client errors that the current request has added to API.clientErrors
}

// stagedBatch is a staged batch whose response is written but not yet valid.
type stagedBatch struct {
	part          *replica.Partition
	dirty         int   // index in produceRun.dirty
	required      int64 // exclusive offset that must be committed for acks=all
	epoch         int32
	acks          int16
	version       int16 // version of its request
	responseIndex int   // index of its response
	errorAt       int   // position of its error code in the responses' bytes
	waitMs        int32
	ticket        uint64
	awaits        batchWait
}

// batchWait is what the error code of a staged batch waits for.
type batchWait uint8

const (
	awaitsNothing batchWait = iota
	awaitsCommit
	awaitsFollowers // acks=1 during a controlled shutdown
)

// dirtyPartition is a partition with staged batches.
type dirtyPartition struct {
	traffic replica.Traffic
	err     error // result of its commit

	topic      wire.UUID
	clientID   *string
	duplicates replica.Traffic // the part of traffic that was already in the log
}

// Values of acks in a Produce request.
const (
	acksAll  = -1
	acksNone = 0
	acksOne  = 1
)

// maxProduceWaitMs limits how long a produce may wait.
const maxProduceWaitMs = 15 * 60 * 1000

// Stages implements server.Handler.
func (a *API) Stages(apiKey int16) bool {
	if apiKey == wire.APIKeyOffsetCommit {
		return a.Faults == nil || !a.Faults.Watches(apiKey) // a fault's delay would hold up the earlier responses of a run
	}
	return apiKey == wire.APIKeyProduce
}

// NewRun implements server.Handler.
func (a *API) NewRun(c *server.Conn, apiKey int16, out *server.StagedResponses) server.Run {
	if apiKey == wire.APIKeyOffsetCommit {
		out.MaxWaiting = maxWaitingCommits
		return &offsetCommitRun{api: a, conn: c, out: out, begin: time.Now()}
	}

	r, _ := a.runs.Get().(*produceRun)
	if r == nil {
		r = &produceRun{api: a}
	}

	r.conn, r.out = c, out
	r.lightTurn = decoderTurn{a.lightDecoders, r}
	r.heavyTurn = decoderTurn{a.heavyDecoders, r}
	r.image = a.Image()
	r.mayWrite, r.mayTransact = writeDecision{}, writeDecision{}
	r.begin = time.Now()
	r.quotas.table = a.Quotas.Table()

	if a.Faults != nil {
		return faultRun{r}
	}
	return r
}

// Stage implements server.Run.
func (r *produceRun) Stage(frame []byte) error {
	req, state := &r.req, stateOf(r.conn)
	reserved := state.reservedElements // nonzero if Prepare has done any reserving that this frame needs
	state.reservedElements = 0

	// A version that Kafka has removed might fail to parse. It is reported below as unsupported, not as malformed.
	if err := r.parse(frame, max(reserved, maxKeptProduceElements)); err != nil && req.version >= r.api.produceRow.min {
		return err
	}
	if err := r.recordClient(); err != nil {
		return err
	}
	if row := r.api.produceRow; req.version < row.min || req.version > row.max {
		return row.versionError("Produce", req.version)
	}
	if r.api.listenerKind(r.conn.Listener()) != wire.BrokerListener {
		return errListener
	}

	// These waits can be long, and earlier requests are waiting for Commit. After ErrNotReady, the server commits those,
	// lets Prepare do the waiting, and stages this frame again.
	hasQuotas := r.quotas.table != nil
	if hasQuotas && r.holdFirstIfOverQuota(len(frame)) {
		return server.ErrNotReady // a new connection must not evade an exhausted quota
	}
	if req.elements > reserved && !r.tryReserve() {
		return server.ErrNotReady // its memory is not available yet, or it was too large to parse without a reservation
	}
	if req.transactionalID != nil && !r.readyToStage() {
		return server.ErrNotReady // the coordinator has yet to verify the transaction
	}
	defer r.clearPrepared()

	r.requests++
	r.recordedErrors = 0
	r.api.produceRow.received(r.api.Metrics, req.version)

	if req.acks == acksNone {
		if hasQuotas {
			r.throttle(len(frame))
		}
		return r.stageWithoutResponse()
	}

	// The response is encoded now, as if Commit will succeed. Commit patches the entries that fail or must wait for replication.
	responseIndex := r.out.Next()
	b := r.appendHead(r.out.Begin())
	for i := range req.topics {
		topic := &req.topics[i]
		b = r.appendTopic(b, topic)
		for j := range req.partitions[topic.first : topic.first+topic.count] {
			b = r.stageWithResponse(b, topic, j, responseIndex)
		}
		b = r.appendNoTags(b)
	}

	var throttleMs int32
	if hasQuotas {
		throttleMs = r.throttle(len(frame))
	}
	b = r.appendTail(b, throttleMs)
	r.out.End(b, req.waitMs(), int16(wire.RequestTimedOut))
	return nil
}

// parse reads a request into r.req, and keeps at most the given number of its elements.
func (r *produceRun) parse(frame []byte, elements int) error {
	if !r.req.parse(frame, elements) {
		return errMalformed
	}
	if limit := r.api.scaled(maxElements); r.req.elements > limit {
		return tooManyElements(limit)
	}
	return nil
}

// freeProduceElements is the number of elements in a run whose memory is not worth a reservation.
const freeProduceElements = 128

// tryReserve reserves the memory for staging the current request. If it returns false, Prepare must wait for it.
func (r *produceRun) tryReserve() bool {
	req := &r.req
	r.elements += req.elements
	if r.elements <= freeProduceElements {
		return true
	}

	parsedCompletely := req.elements <= req.limit
	return parsedCompletely && r.conn.Memory().TryReserve(int64(req.elements)*elementCost)
}

// reserve waits for the memory of a request that was not ready, and parses it.
func (r *produceRun) reserve(frame []byte) error {
	req := &r.req
	// The first pass only counts the elements, so that nothing is allocated for them before the reservation.
	if err := r.parse(frame, 0); err != nil {
		return err
	}

	// A small request never waits for memory, so that it succeeds even if its user has none left. The size of a small frame bounds the
	// number of its elements.
	isSmall := len(frame) <= smallRequestBytes || req.elements <= freeProduceElements
	if !isSmall {
		if err := r.conn.Memory().Reserve(int64(req.elements) * elementCost); err != nil {
			return err
		}
	}

	stateOf(r.conn).reservedElements = req.elements
	req.parse(frame, req.elements) // it cannot fail, because the first pass has succeeded
	return nil
}

// recordClient remembers the client ID.
func (r *produceRun) recordClient() error {
	state, id := stateOf(r.conn), r.req.clientID
	switch {
	case id == nil:
		state.clientID = nil
	case state.clientID == nil || *state.clientID != string(id):
		return setClientID(r.conn, new(string(id)))
	}
	return nil
}

// promisedAcks returns the effective acks of a staged batch. Transactional requests always use acks=all: the coordinator
// commits all acknowledged records, and a record that exists only on the leader could be lost before then.
func (q *produceRequest) promisedAcks(staged *replica.Staged) int16 {
	if q.acks == acksOne && (q.transactionalID != nil || staged.MustReplicate) {
		return acksAll
	}
	return q.acks
}

// minAcksOneWaitMs applies if acks=1 has to wait for replication. Kafka ignores the timeout of such a request, so it may be 0.
const minAcksOneWaitMs = 5000

// waitMs returns how long the client waits for replication.
func (q *produceRequest) waitMs() int32 {
	least := int32(0)
	if q.acks == acksOne {
		least = minAcksOneWaitMs
	}
	return min(max(q.timeoutMs, least), maxProduceWaitMs)
}

// stageWithoutResponse stages a request with acks=0. Such a request has no response, so an error is signaled by closing the
// connection.
func (r *produceRun) stageWithoutResponse() error {
	var failed error
	for i := range r.req.topics {
		topic := &r.req.topics[i]
		for j := range r.req.partitions[topic.first : topic.first+topic.count] {
			part, err := r.stagePartition(topic, j)
			if err != nil {
				r.countRejected(topic, j, err)
				failed = err
				continue
			}
			r.recordStaged(part, len(r.req.partitions[topic.first+j].records), -1, 0) // there is no response to patch
		}
	}
	return failed
}

// stageWithResponse stages one partition and appends its response.
func (r *produceRun) stageWithResponse(b []byte, topic *produceTopic, j, responseIndex int) []byte {
	entry := &r.req.partitions[topic.first+j]
	part, err := r.stagePartition(topic, j)
	if err != nil {
		r.countRejected(topic, j, err)
		return r.appendRejected(b, topic, entry.index, err)
	}
	// In the partition's entry, the error code follows the four bytes of its index.
	r.recordStaged(part, len(entry.records), responseIndex, len(b)+4)
	return r.appendStaged(b, entry.index, &r.lastStaged)
}

// recordStaged records a newly staged batch of size bytes and marks its log as needing a commit. errorAt is the position
// of its error code in the responses.
func (r *produceRun) recordStaged(part *replica.Partition, size, responseIndex, errorAt int) {
	n, clientID := len(r.dirty), stateOf(r.conn).clientID
	if n == 0 || r.dirtyParts[n-1] != part || r.dirty[n-1].clientID != clientID {
		// The same partition may occur again later in the run. Committing it twice is cheaper than
		// searching for it among thousands.
		r.dirty = append(r.dirty, dirtyPartition{topic: r.lastTopic.ID, clientID: clientID})
		r.dirtyParts = append(r.dirtyParts, part)
		n++
	}

	traffic := &r.dirty[n-1].traffic
	traffic.Batches++
	traffic.Records += r.lastStaged.LastOffset - r.lastStaged.BaseOffset + 1
	traffic.Bytes += int64(size)
	if r.lastStaged.Duplicate {
		duplicates := &r.dirty[n-1].duplicates
		duplicates.Records += r.lastStaged.LastOffset - r.lastStaged.BaseOffset + 1
		duplicates.Bytes += int64(size)
	}

	r.staged = append(r.staged, stagedBatch{
		part: part, dirty: n - 1, required: r.lastStaged.Required(), epoch: r.lastStaged.Epoch, acks: r.req.promisedAcks(&r.lastStaged),
		responseIndex: responseIndex, errorAt: errorAt, waitMs: r.req.waitMs(), version: r.req.version,
	})
}

// Commit implements server.Run.
func (r *produceRun) Commit() error {
	replica.CommitAll(r.dirtyParts, r.recordWritten)

	// The session or the leadership may have ended after a batch was staged, while a later one waited.
	alive := len(r.staged) > 0 && r.api.Replicas.Alive()
	handingOver := len(r.staged) > 0 && r.api.Replicas.HandingOver()
	var failed error
	for i := range r.staged {
		staged := &r.staged[i]
		err := r.dirty[staged.dirty].err
		epoch, _ := staged.part.Leads()
		// Without a session or in a new epoch, another leader may never get the batch, so acks=1 waits like acks=all.
		mayHaveLostLeadership := !alive || epoch != staged.epoch
		switch {
		case staged.acks == acksNone && err != nil:
			r.errorCounts.add(produceErrorCode(staged.version, err))
			failed = err
		case err != nil:
			code := produceErrorCode(staged.version, err)
			r.errorCounts.add(code)
			r.rewriteAsError(staged, code)
		case staged.acks == acksAll, staged.acks == acksOne && mayHaveLostLeadership:
			r.completeOrWait(staged)
		case staged.acks == acksOne && handingOver:
			staged.ticket, staged.awaits = r.out.AddPendingCode(staged.responseIndex, staged.errorAt), awaitsFollowers
		default:
			r.errorCounts.none++
		}
	}

	if r.requests > 0 {
		r.measure()
	}
	if r.quotas.table != nil {
		r.chargeTime(false)
		r.quotas = produceQuotas{}
	}
	return failed
}

// recordWritten records the result of writing the batches of a dirty partition.
func (r *produceRun) recordWritten(i int, err error) {
	dirty := &r.dirty[i]
	dirty.err = err
	r.dirtyParts[i].RecordTraffic(dirty.traffic)
	if err == nil {
		counter := r.api.beginFlow(r.conn, dirty.clientID, r.begin).Counter(flow.Produce, dirty.topic)
		counter.Add(dirty.traffic.Records-dirty.duplicates.Records, dirty.traffic.Bytes-dirty.duplicates.Bytes)
	}
}

// measure records what is known about the run's requests. The server records the rest when it has sent their responses.
func (r *produceRun) measure() {
	row, state := r.api.produceRow, stateOf(r.conn)
	local := time.Since(r.begin)
	row.metrics.Local.ObserveN(local, r.requests)
	row.addErrors(&r.errorCounts)
	r.out.Measure(&row.meter, r.begin.Add(-state.prepareTime), local)

	// Requests with acks=0 have no response, so the server records nothing for them.
	if withoutResponse := r.requests - int64(r.out.Next()); withoutResponse > 0 {
		row.metrics.Remote.ObserveN(state.prepareTime, withoutResponse)
		row.metrics.Send.ObserveN(0, withoutResponse)
		row.metrics.Total.ObserveN(state.prepareTime+local, withoutResponse)
	}

	r.requests = 0
	r.errorCounts = errorCounts{}
	state.prepareTime = 0
}

// completeOrWait completes the response to an acks=all batch if the batch is committed, and otherwise leaves its error
// code pending.
func (r *produceRun) completeOrWait(staged *stagedBatch) {
	code, known := staged.part.Committed(staged.required, staged.epoch)
	if known {
		putCode(r.out.Bytes(), staged.errorAt, code)
		r.errorCounts.add(code)
		return
	}
	staged.ticket, staged.awaits = r.out.AddPendingCode(staged.responseIndex, staged.errorAt), awaitsCommit
}

// OnQueued implements server.Run.
func (r *produceRun) OnQueued() {
	for i := range r.staged {
		switch s := &r.staged[i]; s.awaits {
		case awaitsNothing:
		case awaitsCommit:
			s.part.Await(s.required, s.epoch, r.conn, s.ticket, r.conn.NowMs(), r.conn.NowMs()+int64(s.waitMs))
		case awaitsFollowers:
			s.part.AwaitFollowers(s.required, s.epoch, r.conn, s.ticket)
		}
	}
	r.recycle()
}

// maxKeptProduceElements is the number of elements whose memory a run keeps for the next one.
const maxKeptProduceElements = 4096

// recycle returns the run to the pool, without its references to frames, partitions and the connection.
func (r *produceRun) recycle() {
	a := r.api
	clear(r.req.topics)
	clear(r.req.partitions)
	clear(r.staged)
	clear(r.dirty)
	clear(r.dirtyParts)
	r.conn = nil
	r.out = nil
	r.image = nil
	r.lastTopic = nil
	r.elements = 0
	r.req.clientID, r.req.transactionalID = nil, nil
	r.staged, r.dirty, r.dirtyParts = r.staged[:0], r.dirty[:0], r.dirtyParts[:0]

	// One large request must not leave its slices in the pool.
	if max(cap(r.req.partitions), cap(r.req.topics), cap(r.staged)) > maxKeptProduceElements {
		*r = produceRun{api: a}
	}
	a.runs.Put(r)
}
