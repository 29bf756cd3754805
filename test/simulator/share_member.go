package simulator

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/group"
	"github.com/brolga-io/brolga/internal/share"
	"github.com/brolga-io/brolga/internal/wire"
)

// sharer is a member of a share group (KIP-932). It fetches from the leaders of its partitions, and
// accepts, releases, rejects, renews or forgets what it gets. Now and then its process ends and another
// takes its place.
type sharer struct {
	client
	c        *clients
	name     string
	topics   []string
	lives    int
	epoch    int32
	beaten   time.Duration // when it sent the last heartbeat
	owned    map[wire.UUID][]int32
	sessions map[int32]*shareSession // by broker
}

// shareSession is a member's session with a broker, on a connection of its own.
type shareSession struct {
	member string
	broker int32
	epoch  int32
	asked  map[sharedPartition]bool
	held   []delivery
	gaps   []delivery // offsets that it got without a record, such as the end of a transaction
	gone   func()     // what a fetch that waits wants to be called when the connection ends
	over   bool       // its records may be available again
}

// Stopping implements share.Conn.
func (s *shareSession) Stopping() <-chan struct{} { return nil }

// WatchPeer implements share.Conn.
func (s *shareSession) WatchPeer(gone func()) func() {
	s.gone = gone
	return func() { s.gone = nil }
}

type sharedPartition struct {
	topic  wire.UUID
	number int32
}

// delivery is a record that a member got, and what it has decided about it.
type delivery struct {
	sharedPartition
	offset int64
	kind   int8
	mine   bool // nobody had got it since when the decision was sent
	late   bool // the lock may have ended by then
	open   bool // the decision made the record's fate uncertain
}

const sharersID = "sharers"

// Kinds of results in the protocol.
const (
	noRecord      int8 = 0
	acceptRecord  int8 = 1
	releaseRecord int8 = 2
	rejectRecord  int8 = 3
	renewRecord   int8 = 4
)

func (c *clients) addSharer(topics ...string) {
	m := &sharer{
		client: c.client(), c: c, name: fmt.Sprint("sharer", len(c.sharers)), topics: topics, owned: map[wire.UUID][]int32{},
		sessions: map[int32]*shareSession{},
	}
	c.sharers = append(c.sharers, m)
	m.refresh(m.tick)
}

func (m *sharer) id() string { return fmt.Sprint(m.name, "-", m.lives) }

func (m *sharer) tick() {
	least, most := 20*time.Millisecond, 400*time.Millisecond
	if m.w.stopped {
		most = 60 * time.Millisecond // what is left is soon done
	}
	again := func() { m.w.after(m.pause(least, most), nil, "sharer", m.tick) }
	switch {
	case m.epoch == 0 || m.w.now()-m.beaten > consumerSession/5:
		m.heartbeat(again)
	case !m.w.stopped && m.rng.IntN(60) == 0:
		m.restart(m.rng.IntN(2) == 0, again)
	default:
		m.fetch(again)
	}
}

// restart ends the member's process and starts another, which is a new member.
func (m *sharer) restart(orderly bool, then func()) {
	old := m.id()
	for _, broker := range slices.Sorted(maps.Keys(m.sessions)) {
		m.disconnect(m.sessions[broker])
	}
	m.lives++
	m.epoch, m.owned = 0, map[wire.UUID][]int32{}
	if !orderly {
		m.refresh(then)
		return
	}
	m.beat(&wire.ShareGroupHeartbeatRequest{GroupId: sharersID, MemberId: old, MemberEpoch: leaves}, func(*wire.ShareGroupHeartbeatResponse) {
		m.refresh(then)
	})
}

// disconnect closes the connection of a session.
func (m *sharer) disconnect(s *shareSession) {
	delete(m.sessions, s.broker)
	m.hangUp(s)
}

// hangUp closes a connection. Its broker hears of it unless the network is cut.
func (c *client) hangUp(s *shareSession) {
	c.w.send(c.id, s.broker, "disconnected", func(p *process) {
		s.over = true
		if s.gone != nil {
			s.gone()
		}
		p.call(func() { p.shares.Disconnected(s) })
	})
}

func (m *sharer) beat(req *wire.ShareGroupHeartbeatRequest, done func(*wire.ShareGroupHeartbeatResponse)) {
	m.askCoordinator(sharersID, &m.c.sharersPartition, "share heartbeat", func(g *group.Coordinator) any {
		return g.ShareGroupHeartbeat(group.Client{ID: "c", Host: "10.0.0.1"}, req)
	}, func(answer any) {
		resp, _ := answer.(*wire.ShareGroupHeartbeatResponse)
		done(resp)
	})
}

func (m *sharer) heartbeat(then func()) {
	req := &wire.ShareGroupHeartbeatRequest{GroupId: sharersID, MemberId: m.id(), MemberEpoch: m.epoch, SubscribedTopicNames: m.topics}
	m.beaten = m.w.now()
	m.beat(req, func(resp *wire.ShareGroupHeartbeatResponse) {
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

// leaders returns the partitions that the member has, by their leaders.
func (m *sharer) leaders() map[int32][]sharedPartition {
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

// fetch asks one of the leaders for records, and says what became of earlier ones.
func (m *sharer) fetch(then func()) {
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
	broker := brokers[m.rng.IntN(len(brokers))]
	s := m.sessions[broker]
	if s == nil {
		s = &shareSession{member: m.id(), broker: broker, asked: map[sharedPartition]bool{}}
		m.sessions[broker] = s
	}
	q := m.request(s, wanted[broker])
	m.w.ask(m.client.id, nil, broker, "share fetch", groupWait, func(p *process, reply func(any)) {
		p.call(func() { reply(p.serveShareFetch(s, q)) })
	}, func(answer any, err error) {
		got, _ := answer.(*shared)
		switch {
		case got == nil || got.err != nil:
			m.w.note("%s asked node %d and got %+v, %v", s.member, broker, got, err)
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

// shareRequest is a ShareFetch, and the decisions in it.
type shareRequest struct {
	wire.ShareFetchRequest
	results []delivery
}

// request decides about some of the records that the member holds.
func (m *sharer) request(s *shareSession, wanted []sharedPartition) *shareRequest {
	groupID, member := sharersID, s.member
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
			return choice == 99 // it is forgotten, so that its lock ends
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

// fill adds the partitions that the session does not have yet, and the results.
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
	q.Topics = make([]wire.ShareFetchRequestFetchTopic, 0, 16) // rows point into it
	for _, at := range wanted {
		if !s.asked[at] {
			s.asked[at] = true
			row(at)
		}
	}
	said := slices.Concat(q.results, s.gaps)
	s.gaps = nil
	slices.SortStableFunc(said, func(a, b delivery) int { return int(a.offset - b.offset) })
	for _, d := range said {
		r := row(d.sharedPartition)
		r.AcknowledgementBatches = append(r.AcknowledgementBatches, wire.ShareFetchRequestAcknowledgementBatch{
			FirstOffset: d.offset, LastOffset: d.offset, AcknowledgeTypes: []int8{d.kind},
		})
	}
}

// shared is the answer to a ShareFetch.
type shared struct {
	records []delivery
	gaps    []delivery
	moved   bool // a partition has another leader
	err     error
}

// serveShareFetch handles a ShareFetch like package api.
func (p *process) serveShareFetch(s *shareSession, q *shareRequest) *shared {
	seen := p.w.shared
	if q.ShareSessionEpoch == 0 {
		seen.begins(s)
	}
	began := p.w.now()
	seen.asked(s, q.results)
	got, err := p.shares.Fetch(s, &q.ShareFetchRequest, func(string) bool { return true })
	if err != nil {
		seen.refused(q.results)
		return &shared{err: err}
	}
	defer got.Release()
	out := &shared{}
	for i := range got.Parts {
		part := &got.Parts[i]
		at := sharedPartition{part.Topic, part.Number}
		out.moved = out.moved || part.Err != nil || part.ResultErr != nil
		seen.decided(s, at, q.results, part.ResultErr, began)
		records := seen.given(p, s, part, time.Duration(got.LockMs)*time.Millisecond)
		out.records = append(out.records, records...)
		out.gaps = append(out.gaps, gapsOf(at, part.Acquired, records)...)
	}
	return out
}

// gapsOf returns what a member got without a record.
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

// unsettledSharers is I28: all members of the share group are in the newest epoch, and each partition has
// some. It returns "" when that is so.
func (c *clients) unsettledSharers() string {
	held := map[sharedPartition]int{}
	for _, m := range c.sharers {
		if m.epoch != c.sharers[0].epoch || m.epoch == 0 || len(m.owned) == 0 {
			return fmt.Sprintf("%s is in epoch %d with %v, %s in %d", m.id(), m.epoch, m.owned, c.sharers[0].id(), c.sharers[0].epoch)
		}
		for topic, numbers := range m.owned {
			for _, number := range numbers {
				held[sharedPartition{topic, number}]++
			}
		}
	}
	for _, name := range []string{steadyTopic, oftenTopic} {
		if t := c.w.newest().TopicByName(name); t != nil {
			for number := range int32(t.PartitionCount()) {
				if held[sharedPartition{t.ID, number}] == 0 {
					return fmt.Sprintf("nobody shares %s-%d", name, number)
				}
			}
		}
	}
	return ""
}
