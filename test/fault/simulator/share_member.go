package simulator

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/broker/memory"
	"github.com/brolga-io/brolga/internal/broker/share"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// shareMember is a member of a share group (KIP-932). It fetches from the leaders of its partitions and accepts, releases,
// rejects, renews or ignores the records. It occasionally restarts as a new member.
type shareMember struct {
	client
	c             *clients
	name          string
	topics        []string
	restarts      int
	epoch         int32
	lastHeartbeat time.Duration // send time of the last heartbeat
	owned         map[wire.UUID][]int32
	sessions      map[int32]*shareSession // keyed by broker
}

// shareSession is a member's session with a broker, on a dedicated connection.
type shareSession struct {
	member    string
	broker    int32
	epoch     int32
	requested map[sharedPartition]bool
	held      []delivery
	gaps      []delivery // acquired offsets that have no record, such as transaction markers
	gone      func()     // callback of a waiting fetch, called when the connection closes
	ended     bool       // the session has ended, so its records may be redelivered
}

// Stopping implements share.Conn.
func (s *shareSession) Stopping() <-chan struct{} { return nil }

// Memory implements share.Conn.
func (s *shareSession) Memory() *memory.Meter { return nil }

// WatchPeer implements share.Conn.
func (s *shareSession) WatchPeer(gone func()) func() {
	s.gone = gone
	return func() { s.gone = nil }
}

type sharedPartition struct {
	topic  wire.UUID
	number int32
}

// delivery is a record delivered to a member, and the member's acknowledgement of it.
type delivery struct {
	sharedPartition
	offset     int64
	count      int16 // delivery count; set only for the share offset admin
	kind       int8
	acquired   acquisition // the record's latest acquisition when the acknowledgement was sent
	stillOwned bool        // the record had not been redelivered when the acknowledgement was sent
	late       bool        // the lock may have expired by then
	open       bool        // the acknowledgement made the record's state uncertain
}

const shareGroupID = "sharers"

// Acknowledgement types in the protocol.
const (
	noRecord      int8 = 0
	acceptRecord  int8 = 1
	releaseRecord int8 = 2
	rejectRecord  int8 = 3
	renewRecord   int8 = 4
)

func (c *clients) addShareMember(topics ...string) {
	m := &shareMember{
		client: c.client(), c: c, name: fmt.Sprint("sharer", len(c.shareMembers)), topics: topics, owned: map[wire.UUID][]int32{},
		sessions: map[int32]*shareSession{},
	}
	c.shareMembers = append(c.shareMembers, m)
	m.refresh(m.tick)
}

func (m *shareMember) id() string { return fmt.Sprint(m.name, "-", m.restarts) }

func (m *shareMember) tick() {
	least, most := 20*time.Millisecond, 400*time.Millisecond
	if m.w.stopped {
		most = 60 * time.Millisecond // drain the remaining records quickly
	}
	again := func() { m.w.after(m.pause(least, most), nil, "sharer", m.tick) }
	switch {
	case m.epoch == 0 || m.w.now()-m.lastHeartbeat > consumerSession/5:
		m.heartbeat(again)
	case !m.w.stopped && m.rng.IntN(60) == 0:
		m.restart(m.rng.IntN(2) == 0, again)
	default:
		m.fetch(again)
	}
}

// restart restarts the client as a new member.
func (m *shareMember) restart(graceful bool, then func()) {
	old := m.id()
	for _, broker := range slices.Sorted(maps.Keys(m.sessions)) {
		m.disconnect(m.sessions[broker])
	}
	m.restarts++
	m.epoch, m.owned = 0, map[wire.UUID][]int32{}
	if !graceful {
		m.refresh(then)
		return
	}
	leave := &wire.ShareGroupHeartbeatRequest{GroupId: shareGroupID, MemberId: old, MemberEpoch: leaveEpoch}
	m.sendHeartbeat(leave, func(*wire.ShareGroupHeartbeatResponse) {
		m.refresh(then)
	})
}

// disconnect closes the connection of a session.
func (m *shareMember) disconnect(s *shareSession) {
	delete(m.sessions, s.broker)
	m.closeConn(s)
}

// closeConn closes a connection. The broker is notified unless the network drops the message.
func (c *client) closeConn(s *shareSession) {
	c.w.send(c.id, s.broker, "disconnected", func(p *process) {
		s.ended = true
		if s.gone != nil {
			s.gone()
		}
		p.call(func() { p.shares.Disconnected(s) })
	})
}

func (m *shareMember) sendHeartbeat(req *wire.ShareGroupHeartbeatRequest, done func(*wire.ShareGroupHeartbeatResponse)) {
	m.callCoordinator(shareGroupID, &m.c.shareGroupPartition, "share heartbeat", func(g *group.Coordinator) any {
		return g.ShareGroupHeartbeat(group.Client{ID: "c", Host: "10.0.0.1"}, req)
	}, func(response any) {
		resp, _ := response.(*wire.ShareGroupHeartbeatResponse)
		done(resp)
	})
}

func (m *shareMember) heartbeat(then func()) {
	req := &wire.ShareGroupHeartbeatRequest{GroupId: shareGroupID, MemberId: m.id(), MemberEpoch: m.epoch, SubscribedTopicNames: m.topics}
	m.lastHeartbeat = m.w.now()
	m.sendHeartbeat(req, func(resp *wire.ShareGroupHeartbeatResponse) {
		switch {
		case resp == nil:
			m.refresh(then)
		case resp.ErrorCode == wire.FencedMemberEpoch || resp.ErrorCode == wire.UnknownMemberId:
			m.w.note("%s is fenced: %v", m.id(), resp.ErrorCode)
			m.epoch = 0
			then()
		case resp.ErrorCode != wire.None:
			m.refresh(then)
		default:
			m.epoch = resp.MemberEpoch
			if resp.Assignment != nil {
				m.owned = map[wire.UUID][]int32{}
				for _, t := range resp.Assignment.TopicPartitions {
					m.owned[t.TopicId] = t.Partitions
				}
			}
			then()
		}
	})
}

// leaders returns the member's assigned partitions, grouped by leader.
func (m *shareMember) leaders() map[int32][]sharedPartition {
	all := map[int32][]sharedPartition{}
	for _, topic := range slices.SortedFunc(maps.Keys(m.owned), func(a, b wire.UUID) int { return bytes.Compare(a[:], b[:]) }) {
		t := m.image.TopicByID(topic)
		for _, number := range m.owned[topic] {
			if t != nil && t.Partition(number) != nil && t.Partition(number).Leader > 0 {
				leader := t.Partition(number).Leader
				all[leader] = append(all[leader], sharedPartition{topic, number})
			}
		}
	}
	return all
}

// fetch fetches records from one of the leaders and acknowledges earlier ones.
func (m *shareMember) fetch(then func()) {
	wanted := m.leaders()
	brokers := slices.Collect(maps.Keys(wanted))
	for broker := range m.sessions {
		if wanted[broker] == nil {
			brokers = append(brokers, broker)
		}
	}
	if len(brokers) == 0 {
		m.refresh(then)
		return
	}
	slices.Sort(brokers)
	broker := m.chooseBroker(brokers)
	s := m.sessions[broker]
	if s == nil {
		s = &shareSession{member: m.id(), broker: broker, requested: map[sharedPartition]bool{}}
		m.sessions[broker] = s
	}
	q := m.request(s, wanted[broker])
	m.w.request(m.client.id, nil, broker, "share fetch", groupWait, func(p *process, reply func(any)) {
		p.call(func() { reply(p.serveShareFetch(s, q)) })
	}, func(response any, err error) {
		got, _ := response.(*shareFetchResult)
		switch {
		case got == nil || got.err != nil:
			m.w.note("share fetch by %s on node %d failed: %+v, %v", s.member, broker, got, err)
			m.disconnect(s)
			m.refresh(then)
		default:
			s.epoch++
			s.held = append(s.held, got.records...)
			s.gaps = append(s.gaps, got.gaps...)
			if got.moved {
				m.refresh(then)
				return
			}
			then()
		}
	})
}

// chooseBroker returns the broker for the next fetch. Unlike a real client, a member fetches from one broker at a time. A
// remote read returns at most one segment, which may hold only a few records, so a member that is draining a tiered
// partition must not wait for idle brokers in between.
func (m *shareMember) chooseBroker(brokers []int32) int32 {
	if m.w.stopped && m.w.tier != nil {
		for _, broker := range brokers {
			if s := m.sessions[broker]; s != nil && len(s.held) > 0 {
				return broker
			}
		}
	}
	return brokers[m.rng.IntN(len(brokers))]
}

// shareRequest is a ShareFetch request and the acknowledgements in it.
type shareRequest struct {
	wire.ShareFetchRequest
	results []delivery
}

// request builds a ShareFetch request that acknowledges a random subset of the member's records.
func (m *shareMember) request(s *shareSession, wanted []sharedPartition) *shareRequest {
	groupID, member := shareGroupID, s.member
	q := &shareRequest{}
	q.GroupId, q.MemberId, q.ShareSessionEpoch = &groupID, &member, s.epoch
	q.MaxWaitMs, q.MinBytes, q.MaxBytes, q.MaxRecords = int32(m.rng.IntN(300)), 1, 1<<16, int32(1+m.rng.IntN(50))
	if m.w.stopped {
		q.MaxRecords = 500
	}
	q.BatchSize, q.ShareAcquireMode = q.MaxRecords, int8(m.rng.IntN(2))
	renews := !m.w.stopped && m.rng.IntN(10) == 0
	s.held = slices.DeleteFunc(s.held, func(d delivery) bool {
		choice := m.rng.IntN(100)
		switch {
		case m.w.stopped:
			d.kind = acceptRecord
		case renews:
			if d.kind = renewRecord; choice < 50 {
				q.results = append(q.results, d)
			}
			return false
		case choice < 70:
			d.kind = acceptRecord
		case choice < 80:
			d.kind = releaseRecord
		case choice < 84:
			d.kind = rejectRecord
		default:
			return choice == 99 // drop the record without acknowledging it, so that its lock expires
		}
		q.results = append(q.results, d)
		return true
	})
	if renews = renews && len(q.results) > 0; renews {
		q.IsRenewAck, q.MaxWaitMs, q.MinBytes, q.MaxBytes, q.MaxRecords, q.BatchSize = true, 0, 0, 0, 0, 0
	}
	q.fill(s, wanted)
	return q
}

// fill adds the acknowledgements, and the partitions that are not in the session yet, to the request.
func (q *shareRequest) fill(s *shareSession, wanted []sharedPartition) {
	rows := map[sharedPartition]*wire.ShareFetchRequestFetchPartition{}
	row := func(at sharedPartition) *wire.ShareFetchRequestFetchPartition {
		if rows[at] == nil {
			q.Topics = append(q.Topics, wire.ShareFetchRequestFetchTopic{
				TopicId: at.topic, Partitions: []wire.ShareFetchRequestFetchPartition{{PartitionIndex: at.number}},
			})
			rows[at] = &q.Topics[len(q.Topics)-1].Partitions[0]
		}
		return rows[at]
	}
	q.Topics = make([]wire.ShareFetchRequestFetchTopic, 0, 16) // preallocated, because rows points into it
	for _, at := range wanted {
		if !s.requested[at] {
			s.requested[at] = true
			row(at)
		}
	}
	acks := slices.Concat(q.results, s.gaps)
	s.gaps = nil
	slices.SortStableFunc(acks, func(a, b delivery) int { return int(a.offset - b.offset) })
	for _, d := range acks {
		r := row(d.sharedPartition)
		r.AcknowledgementBatches = append(r.AcknowledgementBatches, wire.ShareFetchRequestAcknowledgementBatch{
			FirstOffset: d.offset, LastOffset: d.offset, AcknowledgeTypes: []int8{d.kind},
		})
	}
}

// shareFetchResult is the response to a ShareFetch.
type shareFetchResult struct {
	records []delivery
	gaps    []delivery
	moved   bool // a partition's leader has changed
	err     error
}

// serveShareFetch handles a ShareFetch like package api.
func (p *process) serveShareFetch(s *shareSession, q *shareRequest) *shareFetchResult {
	seen := p.w.shared
	if q.ShareSessionEpoch == 0 {
		seen.begins(s)
	}
	began := p.w.now()
	seen.acksSent(s, q.results)
	got, err := p.shares.Fetch(s, &q.ShareFetchRequest, func(string) bool { return true })
	if err != nil {
		seen.rejected(q.results)
		return &shareFetchResult{err: err}
	}
	defer got.Release()
	out := &shareFetchResult{}
	for i := range got.Parts {
		part := &got.Parts[i]
		at := sharedPartition{part.Topic, part.Number}
		out.moved = out.moved || part.Err != nil || part.AckErr != nil
		seen.acksCompleted(s, at, q.results, part.AckErr, began)
		records := seen.delivered(p, s, part, time.Duration(got.LockMs)*time.Millisecond)
		out.records = append(out.records, records...)
		out.gaps = append(out.gaps, gapsOf(at, part.Acquired, records)...)
	}
	return out
}

// gapsOf returns the acquired offsets that have no record.
func gapsOf(at sharedPartition, acquired []share.Acquired, records []delivery) (gaps []delivery) {
	for _, a := range acquired {
		for offset := a.First; offset <= a.Last; offset++ {
			if !slices.ContainsFunc(records, func(d delivery) bool { return d.offset == offset }) {
				gaps = append(gaps, delivery{sharedPartition: at, offset: offset, kind: noRecord})
			}
		}
	}
	return gaps
}

// checkShareMembersConverged checks invariant I28: all members of the share group are in the same epoch, and every partition is
// assigned. It returns a description of the violation, or "".
func (c *clients) checkShareMembersConverged() string {
	held := map[sharedPartition]int{}
	for _, m := range c.shareMembers {
		if m.epoch != c.shareMembers[0].epoch || m.epoch == 0 || len(m.owned) == 0 {
			return fmt.Sprintf("%s is in epoch %d with assignment %v, and %s is in epoch "+
				"%d", m.id(), m.epoch, m.owned, c.shareMembers[0].id(), c.shareMembers[0].epoch)
		}
		for topic, numbers := range m.owned {
			for _, number := range numbers {
				held[sharedPartition{topic, number}]++
			}
		}
	}
	for _, name := range []string{steadyTopic, recreatedTopic} {
		if t := c.w.newestImage().TopicByName(name); t != nil {
			for number := range int32(t.PartitionCount()) {
				if held[sharedPartition{t.ID, number}] == 0 {
					return fmt.Sprintf("%s-%d is not assigned to any share group member", name, number)
				}
			}
		}
	}
	return ""
}
