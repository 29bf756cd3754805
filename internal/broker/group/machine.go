package group

import (
	"context"
	"log/slog"
	"math"
	"slices"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// machine is the state machine of one partition's shard. The shard's loop owns all of it, except for deleted.
type machine struct {
	shard.Operations

	partition int32
	config    Config
	topics    func() Topics
	// groupConfig returns the settings of a consumer group.
	groupConfig func(id string) ConsumerGroupConfig
	// shareConfig returns the settings of a share group.
	shareConfig func(id string) ConsumerGroupConfig
	// streamsConfig returns the settings of a streams group.
	streamsConfig   func(id string) *StreamsGroupConfig
	shareStates     ShareStates
	onExpiry        func(Expiry) // may be nil
	newUUID         func() wire.UUID
	metadataVersion func() int16 // may be nil
	maxBytes        func() int   // Options.MaxMessageBytes
	metrics         *metrics.Group
	log             *slog.Logger
	deleted         deletedTopics // has its own lock, because TopicDeleted adds to it from outside the loop
	restoredEnd     func(partition int32) int64
	// initializeStates is that of the Coordinator. It blocks.
	initializeStates func(*wire.InitializeShareGroupStateRequest) initResult

	// state is the replicated state. All following fields are soft state.
	state state
	// groups holds the classic groups that have members or pending joins.
	groups map[string]*classicGroup
	// sessions holds the sessions of the members of consumer, share and streams groups.
	sessions map[sessionKey]*consumerSession
	// streamsSessions holds the streams groups that have members.
	streamsSessions map[string]*streamsSession
	// assigning is the set of groups whose target assignment is being computed.
	assigning map[string]bool
	// bursts holds the groups whose target assignment is postponed because many members are joining.
	bursts map[string]joinBurst
	// initializing is the set of share groups whose share partitions are being initialized, or that are backing off after a failure.
	initializing map[string]bool
	// staggered is a counter used to spread heartbeats over time; see groupChange.interval.
	staggered uint32
	// topicsVersion is the version of the last image in which topics changed.
	topicsVersion int64
	// pendingJoins counts the pending joins of all groups.
	pendingJoins int
	expiry       expirySweep
	// guards holds the transaction verification state of each producer, by producer ID.
	guards map[int64]offsetGuard
	backup backupMembers
}

func newMachine(partition int32, opts *Options) *machine {
	m := &machine{
		partition:       partition,
		config:          opts.Config,
		topics:          opts.Topics,
		groupConfig:     opts.ConsumerGroup,
		shareConfig:     opts.ShareGroup,
		streamsConfig:   opts.StreamsGroup,
		shareStates:     opts.ShareStates,
		newUUID:         opts.NewUUID,
		metadataVersion: opts.MetadataVersion,
		maxBytes:        opts.MaxMessageBytes,
		metrics:         opts.Metrics,
		restoredEnd:     opts.RestoredEnd,
		onExpiry:        opts.Expired,
		log:             opts.Log.With("topic", offsetsTopic, "partition", partition),
	}
	m.reset()
	return m
}

// reset drops the replicated and soft state of all groups. It replaces the maps, because computations in progress still refer to the
// old ones.
func (m *machine) reset() {
	m.state = *newState()
	m.groups = map[string]*classicGroup{}
	m.sessions = map[sessionKey]*consumerSession{}
	m.assigning = map[string]bool{}
	m.bursts = map[string]joinBurst{}
	m.initializing = map[string]bool{}
	m.streamsSessions = map[string]*streamsSession{}
	m.backup = backupMembers{}
	m.ForgetOperations()
	m.pendingJoins = 0
	m.expiry = expirySweep{}
	m.guards = map[int64]offsetGuard{}
}

// Replay implements shard.Machine.
func (m *machine) Replay(offset int64, r shard.Record) error {
	if !m.backup.found {
		m.findBackupMembers(offset)
	}

	if r.Txn.Ends() {
		m.state.endTransaction(&r.Txn)
		return nil
	}

	deleted, err := m.state.apply(offset, r)
	if deleted != "" {
		m.forget(deleted)
	}
	return err
}

// Loaded implements shard.Machine. It starts a new session for each member restored from the log.
func (m *machine) Loaded(int64) {
	members := 0
	var active []string // sorted below, for determinism
	for id, stored := range m.state.groups {
		hasClassicMembers := stored.exists && stored.meta != nil && len(stored.meta.Members) > 0
		if stored.consumer != nil || hasClassicMembers {
			active = append(active, id)
		}
	}
	slices.Sort(active)

	for _, id := range active {
		stored := m.state.groups[id]
		if stored.meta != nil {
			members += len(stored.meta.Members)
			m.restoreGroup(id, stored.meta)
		}
		if stored.consumer != nil {
			members += len(stored.consumer.members)
			m.restoreConsumerGroup(id, stored.consumer)
		}
	}

	// If no record follows those from the backup, Replay has not reached their end.
	if !m.backup.found {
		m.findBackupMembers(math.MaxInt64)
	}
	m.removeBackupMembers()

	m.topicsVersion = m.topics().Version()
	m.scheduleExpiry()
	m.findReplacedTopics()
	m.Submit(nil, m.deleteTopics)

	level := slog.LevelDebug // most partitions are empty
	if len(m.state.groups) > 0 {
		level = slog.LevelInfo
	}
	m.log.Log(context.Background(), level, "Finished loading groups", "groups", len(m.state.groups), "members", members)
}

// Unloaded implements shard.Machine.
func (m *machine) Unloaded(err error) {
	for _, g := range m.groups {
		g.abandon(shard.CodeOf(err))
	}
	m.reset()
}

// group returns the classic group, or nil if it does not exist. A caller that modifies it must register it with keep.
func (m *machine) group(id string) *classicGroup {
	if g := m.groups[id]; g != nil {
		return g
	}
	if stored := m.state.group(id); stored != nil && stored.consumer == nil {
		return emptyGroup(m, id, stored.meta)
	}
	return nil
}

// keep registers a group so that its soft state is retained.
func (m *machine) keep(g *classicGroup) { m.groups[g.id] = g }

// forget drops a classic group's soft state and timers, if any, and fails its pending requests.
func (m *machine) forget(id string) {
	group := m.groups[id]
	if group == nil {
		return
	}

	group.cancelTimers()
	m.pendingJoins -= len(group.pendingJoins)

	code := wire.UnknownMemberId
	if group.upgrading {
		code = wire.RebalanceInProgress // the members rejoin the upgraded group
	}
	group.abandon(code)

	delete(m.groups, id)
	m.SetSoftBytes(id, 0)
}

// forgetIfIdle drops the soft state of a group without members and pending joins.
func (m *machine) forgetIfIdle(g *classicGroup) {
	if m.groups[g.id] != g || g.state != empty || len(g.pendingJoins) > 0 {
		return
	}
	if stored := m.state.group(g.id); stored != nil && stored.meta != nil && len(stored.meta.Members) > 0 {
		return // the append of the empty group's record failed
	}
	delete(m.groups, g.id)
	m.SetSoftBytes(g.id, 0)
}
