package httpproxy

import (
	"cmp"
	"context"
	"crypto/rand"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
)

// The values of auto.offset.reset.
const (
	resetEarliest = "earliest"
	resetLatest   = "latest"
	resetNone     = "none"
)

const (
	// maxAssigned limits the partitions, and maxSubscribed the topics, that a request for a consumer instance names.
	maxAssigned   = 4096
	maxSubscribed = 256
	maxNameBytes  = 255
	maxPollWait   = time.Minute
)

// instanceKey includes the user, so that nobody else can find an instance or occupy its name.
type instanceKey struct{ user, group, name string }

// instance is a consumer instance of API v2. It buffers no records: its positions advance only past those that it has sent.
type instance struct {
	server      *Server
	key         instanceKey
	format      format
	reset       string
	autoCommit  bool
	minBytes    int64
	timeout     time.Duration
	releaseSlot func()
	// owner has the credentials of the latest request, which can differ from those of the first.
	owner atomic.Pointer[owner]
	// wake interrupts the wait for records, and settled the wait for a commit before a rebalance.
	wake, settled chan struct{}

	// Guarded by server.mu:
	requests int         // in progress
	usedAt   time.Time   // when the instance was created, or a request last ended
	checker  *time.Timer // runs check

	// changing is held while the subscription changes. Leaving a group needs mu, so that cannot be used.
	changing sync.Mutex
	member   atomic.Pointer[kgo.Client] // nil without a subscription; it only heartbeats and rebalances

	mu        sync.Mutex
	removed   bool
	topics    []string
	pattern   string                                            // replaces topics
	rejected  error                                             // why the instance cannot join its group
	positions map[clusterinfo.TopicPartition]*partitionPosition // the assigned partitions
	awaited   map[string]bool                                   // topics that were missing during a poll, so that all their records are new
	commitAt  time.Time                                         // when the next automatic commit is due
	// processing means that the last response had records, and the client has neither committed nor asked for more.
	processing   bool
	revoking     bool      // a rebalance is waiting for that to end
	lost         bool      // the positions after the last response were lost in a rebalance
	pending      error     // for the next request for records
	failingSince time.Time // since when partitions have been unavailable, or zero
}

// owner is the caller who last used an instance. The instance counts in the refs of that caller's session, so that stays open.
type owner struct {
	identity
	session *session
}

// partitionPosition is the position of an instance in a partition.
type partitionPosition struct {
	cursor
	topicID [16]byte
	known   bool // false until the position has been determined
	reading bool // the position comes from a fetch, not from a commit or a seek
}

// ownerLogin presents the current credentials of an instance's owner.
type ownerLogin struct{ inst *instance }

func (l ownerLogin) Name() string { return l.inst.owner.Load().SASL.Name() }

func (l ownerLogin) Authenticate(ctx context.Context, host string) (sasl.Session, []byte, error) {
	return l.inst.owner.Load().SASL.Authenticate(ctx, host)
}

type instanceConfig struct {
	ID         string    `json:"id"`
	Name       string    `json:"name"`
	Format     string    `json:"format"`
	Reset      string    `json:"auto.offset.reset"`
	AutoCommit jsonValue `json:"auto.commit.enable"`
	MinBytes   jsonValue `json:"fetch.min.bytes"`
	TimeoutMs  jsonValue `json:"consumer.request.timeout.ms"`
	// Older names of the last two.
	OldMinBytes  jsonValue `json:"responseMinBytes"`
	OldTimeoutMs jsonValue `json:"requestWaitMs"`
}

// newInstance validates a configuration and returns an instance with it, which the server does not know yet.
func (c *call) newInstance(config instanceConfig) (*instance, error) {
	name := cmp.Or(config.ID, config.Name, "rest-consumer-"+strings.ToLower(rand.Text()))
	inst := &instance{
		server:    c.Server,
		key:       instanceKey{user: c.User, group: strings.Clone(c.request.PathValue("group")), name: name},
		timeout:   c.opts.PollTimeout,
		format:    cmp.Or(format(strings.ToUpper(config.Format)), formatBinary),
		reset:     cmp.Or(strings.ToLower(config.Reset), c.opts.OffsetReset),
		wake:      make(chan struct{}, 1),
		settled:   make(chan struct{}, 1),
		usedAt:    time.Now(),
		positions: map[clusterinfo.TopicPartition]*partitionPosition{},
		awaited:   map[string]bool{},
	}

	autoCommit := strings.ToLower(config.AutoCommit.unquoted())
	inst.autoCommit = autoCommit != "false"
	// The default of -1 means not to wait for more than the first record, and to use the proxy's timeout.
	minBytes, minErr := strconv.ParseInt(cmp.Or(config.MinBytes.unquoted(), config.OldMinBytes.unquoted(), "-1"), 10, 64)
	timeoutMs, timeoutErr := strconv.ParseInt(cmp.Or(config.TimeoutMs.unquoted(), config.OldTimeoutMs.unquoted(), "-1"), 10, 64)
	switch {
	case !inst.format.isV2():
		return nil, fail(codeInvalidConfig, "Invalid consumer configuration: format must be binary, json, avro, protobuf or jsonschema.")
	case inst.reset != resetEarliest && inst.reset != resetLatest && inst.reset != resetNone:
		return nil, fail(codeInvalidConfig, "Invalid consumer configuration: auto.offset.reset must be earliest, latest or none.")
	case autoCommit != "" && autoCommit != "true" && autoCommit != "false":
		return nil, fail(codeInvalidConfig, "Invalid consumer configuration: auto.commit.enable must be true or false.")
	case len(name) > maxNameBytes || len(inst.key.group) > maxNameBytes || strings.Trim(name, ".") == "":
		return nil, fail(codeInvalidConfig, "Invalid consumer configuration: names must have at most %d bytes, not only periods.", maxNameBytes)
	case timeoutErr != nil:
		return nil, fail(codeInvalidConfig, "Invalid consumer configuration: consumer.request.timeout.ms must be an integer.")
	case minErr != nil || minBytes < -1 || minBytes > 10_000_000:
		return nil, fail(codeConfigConstraint, "Invalid consumer configuration: fetch.min.bytes must be between -1 and 10000000.")
	case inst.format.schemaType() != "" && c.session.registry == nil:
		return nil, fail(codeInvalidConfig, "Invalid consumer configuration. %v", errNoRegistry)
	}

	inst.minBytes = minBytes
	if timeoutMs >= 0 {
		inst.timeout = time.Duration(min(timeoutMs, maxPollWait.Milliseconds())) * time.Millisecond
	}
	inst.owner.Store(&owner{c.identity, c.session})
	return inst, nil
}

// createInstance is POST /consumers/{group}.
func (c *call) createInstance() (any, error) {
	var config instanceConfig
	if err := c.decode(&config); err != nil {
		return nil, err
	}
	inst, err := c.newInstance(config)
	if err != nil {
		return nil, err
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	// Close removes the instances under the same lock, and would miss one that is added afterwards.
	if c.closing.Err() != nil {
		return nil, errClosing
	}
	if c.instances[inst.key] != nil {
		return nil, fail(codeInstanceExists, "A consumer instance with this name already exists in the group.")
	}

	if inst.releaseSlot, err = c.instanceSlots.try(c.User, 1); err != nil {
		return nil, err
	}

	c.session.refs++ // for the instance, until it is removed or gets another owner
	c.instances[inst.key] = inst
	inst.checker = time.AfterFunc(c.timing.check, inst.check)
	return object{"instance_id": inst.key.name, "base_uri": c.link("consumers", inst.key.group, "instances", inst.key.name)}, nil
}

var errNoInstance = fail(codeInstanceNotFound, "Consumer instance not found. It may have expired, or be on another proxy.")

// withInstance passes the instance in the path to a handler.
func withInstance(handle func(*call, *instance) (any, error)) func(*call) (any, error) {
	return func(c *call) (any, error) {
		if c.request.Header.Get("Sec-Fetch-Mode") == "navigate" { // following a link in an email must not consume records
			return nil, fail(codeForbidden, "A browser can use consumer instances only from a page of an allowed origin.")
		}

		inst := c.useInstance()
		if inst == nil {
			return nil, errNoInstance
		}
		return handle(c, inst)
	}
}

// useInstance returns the instance in the path, or nil. It does not expire until the call has ended.
func (c *call) useInstance() *instance {
	c.mu.Lock()
	defer c.mu.Unlock()
	inst := c.instances[instanceKey{user: c.User, group: c.request.PathValue("group"), name: c.request.PathValue("instance")}]
	if inst == nil {
		return nil
	}

	// The instance moves to this call's session, so that it keeps working when its user changes credentials, such as an expiring token.
	c.session.refs++
	previous := inst.owner.Swap(&owner{c.identity, c.session}).session
	previous.refs--
	previous.usedSinceSweep = true

	inst.requests++
	c.hold(func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		inst.requests--
		inst.usedAt = time.Now()
	})
	return inst
}

// check removes an instance that is idle, or whose owner would no longer be admitted.
func (in *instance) check() {
	s := in.server
	if !s.beginTask() {
		return
	}
	defer s.running.Done()

	err := s.recheck(in.owner.Load().identity)
	s.mu.Lock()
	idle := in.requests == 0 && time.Since(in.usedAt) > s.opts.InstanceTimeout
	rejected := err != nil && !explain(err).temporary()
	if !idle && s.instances[in.key] == in {
		in.checker.Reset(s.timing.check)
	}
	s.mu.Unlock()
	if idle || rejected {
		in.remove()
	}
}

// remove commits the positions if that is automatic, and leaves the group.
func (in *instance) remove() {
	s := in.server
	s.mu.Lock()
	found := s.instances[in.key] == in
	if found {
		delete(s.instances, in.key)
		in.checker.Stop()
	}
	s.mu.Unlock()
	if !found {
		return // another call is removing it, or has done so
	}

	in.changing.Lock()
	defer in.changing.Unlock()
	in.leave()
	in.mu.Lock()
	in.removed = true
	in.mu.Unlock()

	in.owner.Load().session.release()
	in.releaseSlot()
}

func (c *call) deleteInstance(inst *instance) (any, error) {
	inst.remove()
	return noContent{}, nil
}

// checkPartitions validates the topics and the partitions in a request, and limits their number. of returns those of an element.
func checkPartitions[T any](list []T, of func(T) clusterinfo.TopicPartition) error {
	topics := map[string]bool{}
	for _, element := range list {
		at := of(element)
		topics[at.Topic] = true
		if at.Partition < 0 || checkTopicName(at.Topic) != nil {
			return invalid("Invalid request: each element needs a valid topic and a partition that is not negative.")
		}
	}

	if len(list) > maxAssigned || len(topics) > maxSubscribed {
		return fail(http.StatusRequestEntityTooLarge, "The request names more than %d partitions or %d topics.", maxAssigned, maxSubscribed)
	}
	return nil
}
