package telemetry

import (
	"errors"
	"log/slog"
	"math"
	"strings"
	"sync"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Options configures a Manager. All fields are required.
type Options struct {
	// Config provides telemetry.enable, telemetry.max.bytes and telemetry.max.series.
	Config *config.Static
	// Image returns the newest metadata, which contains the subscriptions.
	Image func() *metadata.Image
	// NowMs returns the time in Unix milliseconds. It must not go backwards.
	NowMs func() int64
	// NewUUID generates client instance IDs.
	NewUUID func() wire.UUID
	// Metrics receives the Manager's own metrics and the series that clients push.
	Metrics *metrics.ClientTelemetry
	Log     *slog.Logger
}

// maxConcurrentDecodes limits the memory and CPU that decoding takes from the rest of the broker.
const maxConcurrentDecodes = 2

// Manager handles the telemetry requests of one broker.
type Manager struct {
	opts     Options
	maxBytes int
	decoding chan struct{} // semaphore

	mu            sync.Mutex
	subscriptions map[string]*subscription
	version       int64 // incremented when subscriptions changes
	store         store
	lastSession   sessionID
}

// New returns a Manager and connects it to o.Metrics.
func New(o Options) *Manager {
	m := &Manager{
		opts: o, maxBytes: o.Config.Int("telemetry.max.bytes"), decoding: make(chan struct{}, maxConcurrentDecodes),
		subscriptions: map[string]*subscription{}, store: newStore(o.Config.Int("telemetry.max.series")),
	}
	o.Metrics.Usage.Set(m.usage)
	o.Metrics.Series.Set(m.allSeries)
	return m
}

// Advertised reports whether clients should be offered the telemetry APIs. By default they are not until a subscription exists,
// because merely asking for subscriptions can make some Java clients send records to the wrong broker (KAFKA-20393).
func (m *Manager) Advertised() bool {
	for range m.opts.Image().ConfigsOfType(metadata.ClientMetricsResource) {
		return true
	}
	return m.opts.Config.Bool("telemetry.enable")
}

// Session is the telemetry state of a connection. The zero value is ready to use. Its requests must not overlap.
type Session struct {
	id      sessionID // assigned at the first request
	current *instance
}

// sessionID identifies a Session. Instances outlive connections, so a pointer would retain the state of closed ones.
type sessionID uint64

const noSession sessionID = 0

// noVersion is the version of an instance whose exchange starts over at its next request.
const noVersion = -1

// never is the time of a request that was not received yet.
const never = math.MinInt64 / 2

// exchange is the protocol state of a client instance, like Kafka's ClientMetricsInstance.
type exchange struct {
	lastGetMs, lastPushMs int64
	terminating           bool
	lastError             wire.ErrorCode
}

func newExchange() exchange { return exchange{lastGetMs: never, lastPushMs: never} }

// instance returns the up-to-date state of a client instance, which it creates if necessary. The caller must hold m.mu.
func (m *Manager) instance(sess *Session, client *Client, id wire.UUID, nowMs int64) *instance {
	m.refreshSubscriptions()
	m.store.expireIfDue(nowMs)
	if sess.id == noSession {
		m.lastSession++
		sess.id = m.lastSession
	}

	key := instanceKey{
		principal: strings.ToValidUTF8(client.Principal.String(), "\uFFFD"),
		address:   client.Address.Addr().Unmap().WithZone(""),
		id:        id,
	}
	inst := m.store.instances[key]
	switch {
	case inst != nil: // it is in the store
	case sess.current != nil && sess.current.key == key: // it is not in the store, so only its connection knows it
		inst = sess.current
	default:
		inst = &instance{key: key, version: noVersion}
	}

	// The exchange starts over if the instance is new or was reset, or the subscriptions have changed.
	if inst.version != m.version {
		inst.version = m.version
		inst.assignment = m.assign(client, id)
		inst.exchange = newExchange()
		inst.origin = sess.id
		m.store.dropUnrequested(inst)
	}

	sess.current = inst
	inst.session, inst.seenMs = sess.id, nowMs
	m.store.touch(inst, client)
	return inst
}

// Disconnected must be called when a connection has closed. As in Kafka, a client whose exchange began on that
// connection may then start over without waiting for its push interval. Its series remain until they expire.
func (m *Manager) Disconnected(sess *Session) {
	if sess.current == nil {
		return
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	inst := sess.current
	if inst.origin == sess.id {
		inst.version, inst.origin = noVersion, noSession
	}
	if inst.session == sess.id {
		inst.session = noSession
		m.store.disconnected(inst)
	}
	sess.current = nil
}

// GetSubscriptions handles GetTelemetrySubscriptions. It returns THROTTLING_QUOTA_EXCEEDED within the push interval of the
// client's previous request, unless the subscriptions have changed or the client's last push told it to ask again.
func (m *Manager) GetSubscriptions(
	sess *Session, client *Client, req *wire.GetTelemetrySubscriptionsRequest,
) *wire.GetTelemetrySubscriptionsResponse {
	id := req.ClientInstanceId
	if id.IsZero() {
		id = m.opts.NewUUID()
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	nowMs := m.opts.NowMs()
	inst := m.instance(sess, client, id, nowMs)

	intervalElapsed := nowMs-max(inst.lastGetMs, inst.lastPushMs) >= int64(inst.assignment.intervalMs)
	mustRequestAgain := inst.lastError == wire.UnknownSubscriptionId || inst.lastError == wire.UnsupportedCompressionType
	switch {
	case intervalElapsed:
		inst.lastGetMs = nowMs
	case !mustRequestAgain:
		return &wire.GetTelemetrySubscriptionsResponse{ErrorCode: wire.ThrottlingQuotaExceeded}
	}

	inst.lastError = wire.None
	return &wire.GetTelemetrySubscriptionsResponse{
		ClientInstanceId: id, SubscriptionId: inst.assignment.id, RequestedMetrics: inst.assignment.prefixesFor(client),
		PushIntervalMs: inst.assignment.intervalMs, TelemetryMaxBytes: int32(m.maxBytes), DeltaTemporality: true,
		// Java 3.8 to 4.0.0 fails in poll if it cannot load the library of the first codec (KAFKA-19506). Pushes are small and
		// rare, so no client is offered one.
		AcceptedCompressionTypes: []int8{},
	}
}

// Push handles PushTelemetry and returns its error code. A payload that cannot be decoded gets INVALID_RECORD, and one that
// decompresses to more than telemetry.max.bytes gets TELEMETRY_TOO_LARGE. Data points that exceed a limit are dropped without an
// error, because most errors make a client stop pushing permanently.
func (m *Manager) Push(sess *Session, client *Client, req *wire.PushTelemetryRequest) wire.ErrorCode {
	code := m.push(sess, client, req)
	if code == wire.None {
		m.opts.Metrics.Pushes.Inc()
	} else {
		m.opts.Metrics.Rejected.Inc()
	}
	return code
}

func (m *Manager) push(sess *Session, client *Client, req *wire.PushTelemetryRequest) wire.ErrorCode {
	if id := req.ClientInstanceId; id.IsZero() || id == (wire.UUID{15: 1}) { // Kafka's reserved IDs
		return wire.InvalidRequest
	}

	m.mu.Lock()
	nowMs := m.opts.NowMs()
	inst := m.instance(sess, client, req.ClientInstanceId, nowMs)
	code := m.admitPush(inst, req, nowMs)
	assigned := inst.assignment // copied for decoding, which runs without the mutex
	inst.lastError = code
	if code == wire.None { // a rejected terminating push may be retried (KAFKA-20898)
		inst.terminating = req.Terminating
	}
	m.mu.Unlock()
	if code != wire.None || len(req.Metrics) == 0 || len(assigned.prefixes) == 0 {
		return code
	}

	m.decoding <- struct{}{}
	defer func() { <-m.decoding }()
	points, dropped, err := decode(batch.Codec(req.CompressionType), req.Metrics, m.maxBytes, assigned.requests)
	if err != nil {
		m.opts.Log.Debug("Rejected client telemetry",
			"principal", client.Principal.String(), "clientInstanceId", inst.key.id.String(), "err", err)
		if e, ok := errors.AsType[*batch.Error](err); ok && e.OverLimit {
			return wire.TelemetryTooLarge // unlike INVALID_RECORD, this does not stop the client's pushes (KAFKA-21076)
		}
		return wire.InvalidRecord
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	dropped += m.store.update(inst, points, nowMs)
	inst.pushedMs, inst.dropped, inst.terminated = nowMs, dropped, req.Terminating
	m.opts.Metrics.Dropped.Add(int64(dropped))
	return wire.None
}

// admitPush validates a push in the order of Kafka's ClientMetricsManager. A push that is on time starts the next interval, even if it is
// then rejected.
func (m *Manager) admitPush(inst *instance, req *wire.PushTelemetryRequest, nowMs int64) wire.ErrorCode {
	if inst.terminating {
		return wire.InvalidRequest
	}

	// The first push after GetTelemetrySubscriptions may be early, because clients add jitter to it.
	firstPush := inst.lastGetMs > inst.lastPushMs
	if firstPush || nowMs-inst.lastPushMs >= int64(inst.assignment.intervalMs) {
		inst.lastPushMs = nowMs
	} else if !req.Terminating {
		return wire.ThrottlingQuotaExceeded
	}

	switch {
	case req.SubscriptionId != inst.assignment.id:
		return wire.UnknownSubscriptionId
	case req.CompressionType < 0 || !batch.Codec(req.CompressionType).Valid():
		return wire.UnsupportedCompressionType
	case len(req.Metrics) > m.maxBytes:
		return wire.TelemetryTooLarge
	}
	return wire.None
}
