package group

import (
	"context"
	"log/slog"
	"slices"

	"github.com/brolga-io/brolga/internal/metrics"
	"github.com/brolga-io/brolga/internal/shard"
	"github.com/brolga-io/brolga/internal/wire"
)

// machine is the state machine of one partition's shard. The shard's loop owns all of it.
type machine struct {
	shard.Turns

	partition int32
	config    Config
	topics    func() Topics
	// groupConfig returns the settings of a group with the consumer protocol.
	groupConfig func(id string) ConsumerGroupConfig
	// shareConfig returns those of a share group.
	shareConfig func(id string) ConsumerGroupConfig
	shareStates ShareStates
	newUUID     func() wire.UUID
	maxBytes    func() int
	metrics     *metrics.Group
	log         *slog.Logger
	deleted     deletedTopics

	// state is replicated; everything below it is soft.
	state state
	// groups are the groups with soft state: members, or pending joins. All others have no
	// members.
	groups map[string]*classicGroup
	// sessions are the members of groups with the consumer protocol.
	sessions map[sessionKey]*consumerSession
	// assigning has the groups whose targets are being computed.
	assigning map[string]bool
	// rushes has the groups whose targets wait for more members.
	rushes map[string]rush
	// initializing has the share groups whose partitions wait for their state.
	initializing map[string]bool
	// told counts the members that were told to wait, see interval.
	told uint32
	// topicsVersion is the image with the newest topics.
	topicsVersion int64
	// pendingJoins counts the pending joins of all groups.
	pendingJoins int
	expiry       expirySweep
	// guards are the producers that have begun a transaction here, or are allowed to.
	guards map[int64]offsetGuard
}

func newMachine(partition int32, o *Options) *machine {
	m := &machine{
		partition: partition, config: o.Config, topics: o.Topics, groupConfig: o.ConsumerGroup, shareConfig: o.ShareGroup,
		shareStates: o.ShareStates, newUUID: o.NewUUID,
		maxBytes: o.MaxMessageBytes, metrics: o.Metrics,
		log: o.Log.With("topic", offsetsTopic, "partition", partition),
	}
	m.reset()
	return m
}

func (m *machine) reset() {
	m.state = *newState()
	m.groups = map[string]*classicGroup{}
	m.sessions, m.assigning, m.rushes, m.initializing = map[sessionKey]*consumerSession{}, map[string]bool{},
		map[string]rush{}, map[string]bool{}
	m.ForgetTurns()
	m.pendingJoins, m.expiry, m.guards = 0, expirySweep{}, map[int64]offsetGuard{}
}

// Replay implements shard.Machine.
func (m *machine) Replay(offset int64, r shard.Record) error {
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

// Loaded implements shard.Machine: members from the log get a fresh session.
func (m *machine) Loaded(int64) {
	members := 0
	var active []string // in an order that does not depend on chance
	for id, gs := range m.state.groups {
		if gs.consumer != nil || gs.exists && gs.meta != nil && len(gs.meta.Members) > 0 {
			active = append(active, id)
		}
	}
	slices.Sort(active)
	for _, id := range active {
		gs := m.state.groups[id]
		if gs.meta != nil {
			members += len(gs.meta.Members)
			m.restoreGroup(id, gs.meta)
		}
		if gs.consumer != nil {
			members += len(gs.consumer.members)
			m.restoreConsumerGroup(id, gs.consumer)
		}
	}
	m.topicsVersion = m.topics().Version()
	m.scheduleExpiry()
	m.findReplacedTopics()
	m.Submit(nil, m.deleteTopics)
	level := slog.LevelDebug // most partitions are empty
	if len(m.state.groups) > 0 {
		level = slog.LevelInfo
	}
	m.log.Log(context.Background(), level, "loaded the groups", "groups", len(m.state.groups), "members", members)
}

// Unloaded implements shard.Machine.
func (m *machine) Unloaded(err error) {
	for _, g := range m.groups {
		g.abandon(shard.CodeOf(err))
	}
	m.reset()
}

// group returns the classic group, nil if it does not exist. A caller that changes it has to register
// it with keep.
func (m *machine) group(id string) *classicGroup {
	if g := m.groups[id]; g != nil {
		return g
	}
	if gs := m.state.group(id); gs != nil && gs.consumer == nil {
		return emptyGroup(m, id, gs.meta)
	}
	return nil
}

// keep registers a group that is about to get soft state.
func (m *machine) keep(g *classicGroup) { m.groups[g.id] = g }

// forget drops a group's soft state and timers, if there are any.
func (m *machine) forget(id string) {
	if g := m.groups[id]; g != nil {
		g.cancelTimers()
		m.pendingJoins -= len(g.pendingJoins)
		code := wire.UnknownMemberId
		if g.upgrading {
			code = wire.RebalanceInProgress // they join again, and find the new protocol
		}
		g.abandon(code)
		delete(m.groups, id)
	}
}

// forgetIfIdle drops the soft state of a group without members and pending joins.
func (m *machine) forgetIfIdle(g *classicGroup) {
	if m.groups[g.id] != g || g.state != empty || len(g.pendingJoins) > 0 {
		return
	}
	if gs := m.state.group(g.id); gs != nil && gs.meta != nil && len(gs.meta.Members) > 0 {
		return // the record that makes it empty was refused
	}
	delete(m.groups, g.id)
}
