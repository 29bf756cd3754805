package mirror

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/broker/peer"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// The newest versions that a mirror sends. Connections negotiate older ones, back to those of Kafka 2.4.
const (
	fetchVersion           = 13 // the first with topic IDs, from Kafka 3.1
	metadataVersion        = 12
	listOffsetsVersion     = 7
	describeConfigsVersion = 4
	listGroupsVersion      = 5
	describeGroupsVersion  = 5
	findCoordinatorVersion = 3
	offsetFetchVersion     = 8 // the first with several groups

	findShareCoordinatorVersion = 6 // the first with share partitions
	shareSummaryVersion         = 1

	oldestFetchVersion = 11
)

// errMalformed is retried, because it says nothing about the source's log.
var errMalformed = errors.New("malformed response from the source")

// link is a connection to a broker that has proved to be in the source cluster. One goroutine uses it at a time.
type link struct {
	m         *Manager
	conn      Conn
	clusterID string // empty until identify has succeeded
	broken    bool
	// abandoned, if not nil, reports that waiting for a quota has become pointless.
	abandoned func() bool
	// releaseBuffer returns the memory of the last response, or is nil.
	releaseBuffer func()
	// allowance is charged for the responses, and held is what the last one has taken from it, in bytes.
	allowance *allowance
	held      int
}

// connect opens a link with the current connection file. An empty id.clusterID accepts any cluster. If budgeted is set, each response
// counts against the memory budget until release or the next request.
func (m *Manager) connect(id identity, address string, budgeted bool) (*link, error) {
	source, err := m.o.Source(id.name)
	if err != nil {
		return nil, err
	}

	l := &link{m: m, allowance: m.newAllowance()}
	buffer := l.allocate
	if budgeted {
		buffer = l.takeBuffer
	}
	if l.conn, err = source.Connect(address, buffer, l.chargeElements); err != nil {
		return nil, err
	}

	// The link is registered before its first request, so that Manager.Stop can interrupt that.
	m.locked(func() { m.links = append(m.links, l) })
	if err := l.identify(id, address); err != nil {
		l.close()
		return nil, err
	}
	return l, nil
}

// identify makes the link's first request, which checks the broker's version and cluster ID.
func (l *link) identify(id identity, address string) error {
	var resp wire.MetadataResponse
	err := l.call(&wire.MetadataRequest{Topics: []wire.MetadataRequestTopic{}}, metadataVersion, &resp)
	switch {
	case errors.Is(err, peer.ErrLogin):
		return fmt.Errorf("%w; check the credentials in %s.properties", err, id.name)
	case err != nil:
		return fmt.Errorf("%w; check that the source runs Kafka 2.4 or later, and the addresses and security settings in %s.properties",
			err, id.name)
	case !l.serves(wire.APIKeyFetch, oldestFetchVersion):
		return fmt.Errorf("the broker at %s is older than Kafka 2.4: upgrade it, or use MirrorMaker", address)
	case resp.ClusterId == nil || *resp.ClusterId == "":
		return fmt.Errorf("%w: %s has no cluster ID", errMalformed, address)
	case id.clusterID != "" && *resp.ClusterId != id.clusterID:
		return fmt.Errorf("wrong cluster: %s has cluster ID %.64s, but the mirror copies %s; check bootstrap.servers in %s.properties",
			address, *resp.ClusterId, id.clusterID, id.name)
	}

	l.clusterID = *resp.ClusterId
	return nil
}

// takeBuffer provides a response's buffer from the memory budget, and may wait for it.
func (l *link) takeBuffer(size int) (b []byte, err error) {
	l.release()
	if limit := 2 * l.allowance.limit; int64(size) > limit {
		return nil, tooLarge(limit)
	}

	b, l.releaseBuffer, err = l.m.memory.take(l.m.ctx, size)
	return b, err
}

// allocate provides a response's buffer from the heap, and charges the allowance for it.
func (l *link) allocate(size int) ([]byte, error) {
	if err := l.charge(size); err != nil {
		return nil, err
	}
	return make([]byte, size), nil
}

// charge takes n bytes from the allowance until release.
func (l *link) charge(n int) error {
	l.held += n
	return l.allowance.take(n)
}

func (l *link) chargeElements(n int) error { return l.charge(n * elementBytes) }

// useAllowance releases the last response, and charges later ones to a.
func (l *link) useAllowance(a *allowance) {
	l.release()
	l.allowance = a
}

// release returns the memory of the last response, and thereby invalidates its byte slices. l may be nil.
func (l *link) release() {
	if l == nil {
		return
	}
	l.allowance.used.Add(-int64(l.held))
	l.held = 0
	if l.releaseBuffer != nil {
		l.releaseBuffer()
		l.releaseBuffer = nil
	}
}

// call sends a request in the given version or an older one, after releasing the last response. A failed round trip closes the link.
func (l *link) call(req wire.Request, version int16, resp wire.Message) error {
	l.release()
	if l.m.ctx.Err() != nil {
		return errClosed
	}
	if l.broken {
		return peer.ErrClosed
	}

	err := l.conn.RoundTrip(req, version, resp)
	if err != nil {
		l.close()
	}

	if errors.Is(err, peer.ErrSize) && l.clusterID != "" { // before that, the cause is the wrong protocol
		return fmt.Errorf("%w; %s", err, sizeAdvice)
	}
	return err
}

// serves reports whether the broker supports an API in the given version or a newer one.
func (l *link) serves(key, version int16) bool {
	_, highest, ok := l.conn.Serves(key)
	return ok && highest >= version
}

func (l *link) usable() bool { return l != nil && !l.broken }

// close does nothing if l is nil or already closed.
func (l *link) close() {
	if !l.usable() {
		return
	}
	l.broken = true
	l.release()
	l.conn.Close()
	l.m.locked(func() { l.m.links = slices.DeleteFunc(l.m.links, func(other *link) bool { return other == l }) })
}

// maxQuotaDelay limits the throttle time that a source can impose on a mirror.
const maxQuotaDelay = 5 * time.Minute

// waitForQuota waits for the source's throttle time, up to maxQuotaDelay. Any wait releases the last response. It closes
// the link if the manager stops or the wait is abandoned.
func (l *link) waitForQuota(throttleMs int32) {
	for left := min(millis(int64(throttleMs)), maxQuotaDelay); left > 0 && l.usable(); left -= pollInterval {
		l.release()
		if !l.m.o.Sched.Sleep(l.m.ctx, min(left, pollInterval)) || (l.abandoned != nil && l.abandoned()) {
			l.close()
		}
	}
}

// errRejected tells the source's error codes from those of this cluster.
var errRejected = errors.New("the source responded with")

// sourceError explains an error code from the source. It returns nil for wire.None.
func sourceError(code wire.ErrorCode) error {
	advice := ""
	switch code {
	case wire.None:
		return nil
	case wire.TopicAuthorizationFailed:
		advice = "; grant the mirror's principal READ and DESCRIBE_CONFIGS on the topic, by name: a wildcard can lock others out"
	case wire.GroupAuthorizationFailed:
		advice = "; grant the mirror's principal DESCRIBE on the group, by name: a wildcard can lock others out"
	case wire.OffsetNotAvailable:
		advice = "; its new leader has unreplicated records; if this lasts, bring its followers back in sync"
	case wire.UnstableOffsetCommit:
		advice = "; an open transaction is committing offsets; wait until it ends"
	}
	return fmt.Errorf("%w %s (%w)%s", errRejected, code.Name(), code, advice)
}

// offsetQuery asks a source leader for one offset, and receives the result.
type offsetQuery struct {
	commitlog.TopicPartition
	epoch  int32
	offset int64
	err    error
}

var errOmitted = fmt.Errorf("%w: a requested entry is missing", errMalformed)

// offsetKind holds the ListOffsets arguments that select an offset of a partition.
type offsetKind struct {
	replicaID int32
	timestamp int64
	isolation int8
}

var (
	// The replica ID -1 is that of a consumer.
	logStart = offsetKind{replicaID: -1, timestamp: replica.EarliestTimestamp}
	// A new leader whose high watermark may be behind rejects a query for it.
	highWatermark = offsetKind{replicaID: -1, timestamp: replica.LatestTimestamp}
	// The log end includes records that the leader has acknowledged with acks=1, but not yet replicated. The replica ID is Kafka's
	// ListOffsetsRequest.DEBUGGING_REPLICA_ID, which needs only DESCRIBE on the topic.
	logEnd = offsetKind{replicaID: -2, timestamp: replica.LatestTimestamp}
	// Isolation level 1 is read_committed.
	lastStable = offsetKind{replicaID: -1, timestamp: replica.LatestTimestamp, isolation: 1}
)

// listOffsets sets the offset or the err of each query. It returns an error only if the whole request has failed.
func (l *link) listOffsets(kind offsetKind, queries []*offsetQuery) error {
	req := &wire.ListOffsetsRequest{ReplicaId: kind.replicaID, IsolationLevel: kind.isolation}
	byName, index := map[commitlog.TopicPartition]*offsetQuery{}, map[string]int{}
	for _, query := range queries {
		query.err = errOmitted // until the response mentions it
		byName[query.TopicPartition] = query

		if _, ok := index[query.Topic]; !ok {
			index[query.Topic] = len(req.Topics)
			req.Topics = append(req.Topics, wire.ListOffsetsRequestListOffsetsTopic{Name: query.Topic})
		}
		t := &req.Topics[index[query.Topic]]
		t.Partitions = append(t.Partitions,
			wire.ListOffsetsRequestListOffsetsPartition{PartitionIndex: query.Partition, CurrentLeaderEpoch: query.epoch, Timestamp: kind.timestamp})
	}

	var resp wire.ListOffsetsResponse
	if err := l.call(req, listOffsetsVersion, &resp); err != nil {
		return err
	}

	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			query := byName[commitlog.TopicPartition{Topic: t.Name, Partition: p.PartitionIndex}]
			if query == nil {
				continue
			}
			query.offset, query.err = p.Offset, sourceError(p.ErrorCode)
			if query.err == nil && query.offset < 0 {
				query.err = fmt.Errorf("%w: offset %d", errMalformed, query.offset)
			}
		}
	}

	l.waitForQuota(resp.ThrottleTimeMs)
	return nil
}

// admin runs an operation of a brolga source's Admin API. Other sources fail with UNSUPPORTED_VERSION.
func (l *link) admin(operation string, arguments, result any) error {
	if !l.serves(wire.APIKeyAdmin, 0) {
		return wire.UnsupportedVersion
	}

	text, err := json.Marshal(arguments)
	if err != nil {
		return err
	}

	var resp wire.DocumentResponse
	if err := l.call(&wire.AdminRequest{Operation: operation, Arguments: text}, 0, &resp); err != nil {
		return err
	}
	if err := resp.Err(); err != nil {
		return err
	}

	if err := l.chargeElements(web.CountJSONValues(resp.Body)); err != nil {
		return err
	}
	return json.Unmarshal(resp.Body, result)
}
