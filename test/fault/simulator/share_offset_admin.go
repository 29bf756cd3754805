package simulator

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// shareOffsetAdmin is an admin client that lists, alters and deletes the offsets of share groups, and acts as their only member in
// between. It also changes the configs of active share groups, including the multi-member one. If the outcome of a
// change is unknown, the change may still be applied later, so it switches to a new group.
type shareOffsetAdmin struct {
	script
	c        *clients
	groups   []*alteredGroup // the last one is in use
	members  int
	member   string
	epoch    int32
	sessions map[int32]*shareSession
	denied   int // number of changes rejected because the group had a member
	moves    int // number of accepted changes
}

func (c *clients) addShareOffsetAdmin() {
	m := &shareOffsetAdmin{c: c}
	c.shareOffsetAdmin = m
	c.perform(&m.script, m.run)
}

func (m *shareOffsetAdmin) run() {
	for m.image.TopicByName(steadyTopic) == nil && !m.w.stopped {
		m.update()
	}
	m.next()
	for !m.w.stopped {
		g := m.groups[len(m.groups)-1]
		if g.open {
			m.next()
			continue
		}
		m.move(g)
		if m.rng.IntN(2) == 0 {
			m.list(g)
		}
		if m.rng.IntN(2) == 0 {
			m.configure(g.id, true)
		}
		m.work(g)
	}
}

// next switches to a new group.
func (m *shareOffsetAdmin) next() {
	g := &alteredGroup{id: fmt.Sprint("moved-", len(m.groups))}
	g.begin(m.w, nil)
	m.groups = append(m.groups, g)
}

// move alters or deletes the offsets of an empty group, or deletes the group.
func (m *shareOffsetAdmin) move(g *alteredGroup) {
	choice := m.rng.IntN(8)
	if choice == 7 && len(g.periods) > 1 {
		return // the next member resumes from the current offsets
	}
	g.changing = true
	code, starts := m.change(g.id, choice)
	g.changing = false
	switch {
	case code == wire.None:
		m.moves++
		g.begin(m.w, starts)
		m.w.note("%s starts at %v", g.id, starts)
	case code == wire.GroupIdNotFound && choice > 3,
		code == wire.UnknownTopicOrPartition && choice > 3 && g.periods[len(g.periods)-1].starts == nil:
		// There was nothing to delete.
	case code == wire.NonEmptyGroup:
		m.sleep(10*time.Millisecond, 100*time.Millisecond) // a deposed coordinator may still see the old member
	default:
		m.w.note("%s: change %d failed: %v", g.id, choice, code)
		g.markUnknown()
		m.update()
	}
}

// change alters the group's offsets, deletes them, or deletes the group, depending on choice. It returns the new start
// offsets, if any.
func (m *shareOffsetAdmin) change(id string, choice int) (code wire.ErrorCode, starts []int64) {
	switch {
	case choice > 5:
		return m.remove(id), nil
	case choice > 3:
		req := &wire.DeleteShareGroupOffsetsRequest{GroupId: id, Topics: []wire.DeleteShareGroupOffsetsRequestTopic{{TopicName: steadyTopic}}}
		resp, _ := m.callGroup(id, "admin deletes shares", func(c *group.Coordinator) any {
			return c.DeleteShareGroupOffsets(req)
		}).(*wire.DeleteShareGroupOffsetsResponse)
		if resp == nil {
			return wire.RequestTimedOut, nil
		}
		if resp.ErrorCode == wire.None {
			resp.ErrorCode = resp.Responses[0].ErrorCode
		}
		return resp.ErrorCode, nil
	}
	topic := wire.AlterShareGroupOffsetsRequestTopic{TopicName: steadyTopic}
	for number := range int32(2) {
		start := m.rng.Int64N(m.w.endOf(number) + 1)
		starts = append(starts, start)
		topic.Partitions = append(topic.Partitions, wire.AlterShareGroupOffsetsRequestPartition{PartitionIndex: number, StartOffset: start})
	}
	req := &wire.AlterShareGroupOffsetsRequest{GroupId: id, Topics: []wire.AlterShareGroupOffsetsRequestTopic{topic}}
	resp, _ := m.callGroup(id, "admin alters shares", func(c *group.Coordinator) any {
		return c.AlterShareGroupOffsets(req)
	}).(*wire.AlterShareGroupOffsetsResponse)
	if resp == nil {
		return wire.RequestTimedOut, nil
	}
	for _, t := range resp.Responses {
		for _, p := range t.Partitions {
			resp.ErrorCode = cmp.Or(resp.ErrorCode, p.ErrorCode)
		}
	}
	return resp.ErrorCode, starts
}

// endOf returns an offset up to which the records of a partition of the steady topic are committed and readable.
func (w *simulation) endOf(number int32) int64 {
	image, end := w.newestImage(), int64(0)
	t := image.TopicByName(steadyTopic)
	for _, n := range w.nodes {
		if p := n.proc; t != nil && p != nil && !p.dead && t.Partition(number).Leader == n.id {
			if part, err := p.replicas.FindByID(image, t.ID, number); err == nil {
				if _, _, stable, err := part.Readable(true); err == nil {
					end = stable
				}
			}
		}
	}
	return end
}

// list verifies the listed offsets against the last change. A deposed coordinator may briefly return stale ones.
func (m *shareOffsetAdmin) list(g *alteredGroup) {
	for e := g.period(); !e.hadMember && !g.open && !m.w.stopped; m.sleep(20*time.Millisecond, 200*time.Millisecond) {
		sentAt := m.w.now()
		row := m.startsOf(g.id)
		if row == nil {
			if m.w.now()-e.since > staleResponseWindow {
				return // faults are preventing a response
			}
			continue
		}
		reason := e.differs(row)
		if reason == "" {
			return
		}
		if sentAt-e.since > staleResponseWindow {
			m.w.fail("I12 group offsets: %s at %v, altered at %v: %s", g.id, sentAt, e.since, reason)
			return
		}
	}
}

// startsOf lists the offsets of a share group. It returns nil if the request fails for any partition.
func (m *shareOffsetAdmin) startsOf(id string) *wire.DescribeShareGroupOffsetsResponseGroup {
	req := &wire.DescribeShareGroupOffsetsRequest{Groups: []wire.DescribeShareGroupOffsetsRequestGroup{{GroupId: id}}}
	resp, _ := m.callGroup(id, "admin lists shares", func(c *group.Coordinator) any {
		return c.DescribeShareGroupOffsets(req)
	}).(*wire.DescribeShareGroupOffsetsResponse)
	if resp == nil || resp.Groups[0].ErrorCode != wire.None {
		return nil
	}
	for _, t := range resp.Groups[0].Topics {
		for _, p := range t.Partitions {
			if p.ErrorCode != wire.None {
				return nil
			}
		}
	}
	return &resp.Groups[0]
}

// configure changes a random config of a group. It changes share.auto.offset.reset only while the group is empty.
func (m *shareOffsetAdmin) configure(id string, empty bool) {
	settings := [][]string{
		{"share.delivery.count.limit", "2", "3", "4", "6"},
		{"share.record.lock.duration.ms", strconv.FormatInt(shareLock.Milliseconds(), 10), "1500"},
		{"share.isolation.level", "read_committed", "read_uncommitted"},
		{"share.auto.offset.reset", "earliest", "latest"},
	}
	switch {
	case id == shareGroupID:
		// This group's checker requires read_committed from the earliest offset. It also needs a high delivery limit,
		// because the final attempt delivers records one at a time, which is too slow if it is already the second
		// attempt.
		settings = [][]string{{"share.delivery.count.limit", strconv.Itoa(shareDeliveries), "6"}, settings[1]}
	case !empty:
		settings = settings[:3]
	}
	s := settings[m.rng.IntN(len(settings))]
	value := s[1+m.rng.IntN(len(s)-1)]
	m.wait(func(done func()) { m.c.admin.configure(metadata.GroupResource, id, s[0], value, done) })
	m.w.note("%s of %s is %s", s[0], id, value)
}

// work joins the group as its only member, consumes for a while, and leaves.
func (m *shareOffsetAdmin) work(g *alteredGroup) {
	m.members++
	g.period().hadMember = true
	m.member, m.epoch, m.sessions = fmt.Sprint("mover-", m.members), 0, map[int32]*shareSession{}
	ready := false
	for tries := 0; tries < 15 && !ready && !m.w.stopped; tries++ {
		ready = m.sendHeartbeat(g.id)
		m.sleep(5*time.Millisecond, 60*time.Millisecond)
	}
	joined := m.w.now()
	for rounds := 3 + m.rng.IntN(10); ready && rounds > 0 && !m.w.stopped && m.w.now()-joined < consumerSession/2; rounds-- {
		switch m.rng.IntN(12) {
		case 0:
			m.tryForbiddenChange(g)
		case 1:
			m.configure(g.id, false)
		case 2:
			m.configure(shareGroupID, false)
		default:
			m.fetch(g)
		}
		m.sleep(5*time.Millisecond, 60*time.Millisecond)
	}
	for _, broker := range slices.Sorted(maps.Keys(m.sessions)) {
		g.period().recordUnknownAcks(m.sessions[broker].held)
		m.closeConn(m.sessions[broker])
	}
	m.leave(g)
}

// leave leaves the group. If no attempt succeeds, the group's state becomes unknown.
func (m *shareOffsetAdmin) leave(g *alteredGroup) {
	req := &wire.ShareGroupHeartbeatRequest{GroupId: g.id, MemberId: m.member, MemberEpoch: leaveEpoch}
	for range 3 {
		resp := m.heartbeat(req)
		if resp != nil && (resp.ErrorCode == wire.None || resp.ErrorCode == wire.UnknownMemberId) {
			return
		}
		m.update()
	}
	g.markUnknown()
}

func (m *shareOffsetAdmin) heartbeat(req *wire.ShareGroupHeartbeatRequest) *wire.ShareGroupHeartbeatResponse {
	resp, _ := m.callGroup(req.GroupId, "mover heartbeat", func(c *group.Coordinator) any {
		return c.ShareGroupHeartbeat(group.Client{ID: "c", Host: "10.0.0.1"}, req)
	}).(*wire.ShareGroupHeartbeatResponse)
	return resp
}

// sendHeartbeat sends a heartbeat. It returns true once the member is assigned all partitions.
func (m *shareOffsetAdmin) sendHeartbeat(id string) bool {
	resp := m.heartbeat(&wire.ShareGroupHeartbeatRequest{
		GroupId: id, MemberId: m.member, MemberEpoch: m.epoch, SubscribedTopicNames: []string{steadyTopic},
	})
	switch {
	case resp == nil:
		return false
	case resp.ErrorCode != wire.None:
		m.epoch = 0
		m.update()
		return false
	}
	m.epoch = resp.MemberEpoch
	return resp.Assignment != nil && len(resp.Assignment.TopicPartitions) == 1 && len(resp.Assignment.TopicPartitions[0].Partitions) == 2
}

// tryForbiddenChange attempts to alter or delete the offsets of the non-empty group, which must be rejected.
func (m *shareOffsetAdmin) tryForbiddenChange(g *alteredGroup) {
	if !m.sendHeartbeat(g.id) {
		return
	}
	switch code, _ := m.change(g.id, m.rng.IntN(8)); code {
	case wire.None:
		m.w.fail("I12 group offsets: the offsets of %s were altered or deleted although %s is a member", g.id, m.member)
	case wire.NonEmptyGroup:
		m.denied++
	default:
		g.markUnknown() // the change may still be applied after the member leaves
	}
}

// brokers returns the leaders of the partitions.
func (m *shareOffsetAdmin) brokers() (all []int32) {
	for number := range int32(2) {
		if leader := m.image.TopicByName(steadyTopic).Partition(number).Leader; leader > 0 && !slices.Contains(all, leader) {
			all = append(all, leader)
		}
	}
	return all
}

// fetch fetches records from one of the leaders and acknowledges the previous ones.
func (m *shareOffsetAdmin) fetch(g *alteredGroup) {
	brokers := m.brokers()
	if len(brokers) == 0 {
		m.update()
		return
	}
	broker, t := brokers[m.rng.IntN(len(brokers))], m.image.TopicByName(steadyTopic)
	s := m.sessions[broker]
	if s == nil {
		s = &shareSession{member: m.member, broker: broker, requested: map[sharedPartition]bool{}}
		m.sessions[broker] = s
	}
	q := &shareRequest{}
	q.GroupId, q.MemberId, q.ShareSessionEpoch = &g.id, &s.member, s.epoch
	q.MaxWaitMs, q.MinBytes, q.MaxBytes, q.MaxRecords = int32(m.rng.IntN(50)), 1, 1<<16, int32(1+m.rng.IntN(20))
	q.BatchSize, q.ShareAcquireMode = q.MaxRecords, int8(m.rng.IntN(2))
	for _, d := range s.held {
		switch choice := m.rng.IntN(10); {
		case choice < 5:
			d.kind = acceptRecord
		case choice < 9:
			d.kind = releaseRecord
		default:
			d.kind = rejectRecord
		}
		q.results = append(q.results, d)
	}
	s.held = nil
	var wanted []sharedPartition
	for number := range int32(2) {
		if t.Partition(number).Leader == broker {
			wanted = append(wanted, sharedPartition{t.ID, number})
		}
	}
	q.fill(s, wanted)
	e := g.period()
	got, _ := m.request(broker, "mover fetch", groupWait, func(p *process) any {
		return p.serveShareOffsetAdmin(g, e, s, q)
	}).(*shareFetchResult)
	if got == nil || got.err != nil {
		e.recordUnknownAcks(q.results)
		e.uncertain = true
		delete(m.sessions, broker)
		m.closeConn(s)
		m.update()
		return
	}
	s.epoch++
	s.held, s.gaps = got.records, got.gaps
	if got.moved {
		m.update()
	}
}
