package simulator

import (
	"encoding/binary"
	"slices"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/brolga-io/brolga/internal/broker/shard"
)

const (
	voters = 3 // number of voters; further nodes are learners
	// entryOffsets is the number of offsets that each Raft log entry reserves for its records.
	entryOffsets = 1 << 14
	tick         = 100 * time.Millisecond
	// never is an election timeout that the Raft core never reaches, because the simulation triggers elections itself.
	never = 1 << 30
)

// quorum is a process's member of the metadata quorum, built on the Raft core. It implements shard.Log and
// shard.Confirmer for the controller. Its storage is treated as synced.
type quorum struct {
	p       *process
	rn      *raft.RawNode
	storage *raft.MemoryStorage

	writing           bool   // a Ready is being stored
	last              uint64 // index of the last entry in the Raft log
	term              uint64
	lead              uint64
	leads             bool
	lastLeaderContact time.Duration // time of the last message from a leader
	electionTimeout   time.Duration // current election timeout

	applied       uint64
	end           int64           // exclusive offset of the last applied record
	ended         map[int32]int64 // value of end for each epoch in which this node led
	onCommit      []func()
	confirms      map[uint64]confirm
	confirmed     uint64
	notifiedEpoch int32 // epoch in which the controller was last made active, or 0 after it resigned
	notifying     bool
}

type confirm struct {
	epoch int32
	done  func(error)
}

// newStorage returns the storage of a node that has never run.
func newStorage(nodes int) *raft.MemoryStorage {
	conf := &raftpb.ConfState{}
	for id := range uint64(nodes) {
		if id < voters {
			conf.Voters = append(conf.Voters, id+1)
		} else {
			conf.Learners = append(conf.Learners, id+1)
		}
	}
	s := raft.NewMemoryStorage()
	first := &raftpb.Snapshot{Metadata: &raftpb.SnapshotMetadata{ConfState: conf, Index: proto.Uint64(1), Term: proto.Uint64(1)}}
	must(s.ApplySnapshot(first))
	must(s.SetHardState(&raftpb.HardState{Term: proto.Uint64(1), Vote: proto.Uint64(0), Commit: proto.Uint64(1)}))
	return s
}

// newQuorum starts the Raft core from the stored state. Entries after the snapshot are applied again.
func newQuorum(p *process) *quorum {
	q := &quorum{p: p, storage: p.node.storage, ended: map[int32]int64{}, confirms: map[uint64]confirm{}}
	snapshot, err := q.storage.Snapshot()
	must(err)
	q.applied = snapshot.GetMetadata().GetIndex()
	q.last, _ = q.storage.LastIndex()
	q.rn, err = raft.NewRawNode(&raft.Config{
		ID: uint64(p.node.id), ElectionTick: never, HeartbeatTick: 1, Storage: q.storage, Applied: q.applied,
		MaxSizePerMsg: 1 << 16, MaxInflightMsgs: 64, PreVote: true, Logger: quietLogger{}, DisableProposalForwarding: true,
	})
	must(err)
	q.applySnapshot(snapshot)
	q.lastLeaderContact = p.w.now()
	q.resetElectionTimeout()
	p.w.every(tick, p, "tick", q.tick)
	return q
}

func (q *quorum) resetElectionTimeout() {
	q.electionTimeout = 300*time.Millisecond + time.Duration(q.p.rng.IntN(600))*time.Millisecond
}

// tick makes a leader send heartbeats, and starts an election if there is no leader.
func (q *quorum) tick() {
	q.rn.Tick()
	if !q.leads && q.p.node.id <= voters && q.p.w.now()-q.lastLeaderContact > q.electionTimeout {
		q.campaign()
	}
	q.pump()
}

func (q *quorum) campaign() {
	q.lastLeaderContact = q.p.w.now()
	q.resetElectionTimeout()
	must(q.rn.Campaign())
}

// resign makes a leader step down, as a real one does when it has lost its majority. Only a later term makes the Raft core do that here.
func (q *quorum) resign() {
	if q.leads {
		me := uint64(q.p.node.id)
		q.receive(&raftpb.Message{Type: raftpb.MsgAppResp.Enum(), From: new(me%voters + 1), To: new(me), Term: new(q.term + 1)})
	}
}

// receive processes a message from another node.
func (q *quorum) receive(m *raftpb.Message) {
	switch m.GetType() {
	case raftpb.MsgApp, raftpb.MsgHeartbeat, raftpb.MsgSnap:
		q.lastLeaderContact = q.p.w.now()
	}
	if err := q.rn.Step(m); err != nil && err != raft.ErrStepPeerNotFound && err != raft.ErrProposalDropped {
		panic("BUG: raft: " + err.Error())
	}
	q.pump()
}

// pump takes the next Ready from the Raft core and processes it after a simulated disk delay.
func (q *quorum) pump() {
	if q.writing || !q.rn.HasReady() {
		return
	}
	rd := q.rn.Ready()
	q.writing = true
	if n := len(rd.Entries); n > 0 {
		q.last = rd.Entries[n-1].GetIndex()
	}
	if !raft.IsEmptySnap(rd.Snapshot) {
		q.last = rd.Snapshot.GetMetadata().GetIndex()
	}
	q.p.w.after(q.p.diskDelay(), q.p, "stored", func() { q.stored(rd) })
}

func (q *quorum) stored(rd raft.Ready) {
	if !raft.IsEmptySnap(rd.Snapshot) {
		must(q.storage.ApplySnapshot(rd.Snapshot))
		q.applied = rd.Snapshot.GetMetadata().GetIndex()
		q.applySnapshot(rd.Snapshot)
		q.p.w.note("node %d installs the metadata snapshot at %d", q.p.node.id, q.applied)
	}
	must(q.storage.Append(rd.Entries))
	if !raft.IsEmptyHardState(rd.HardState) {
		must(q.storage.SetHardState(rd.HardState))
		q.term = rd.HardState.GetTerm()
	}
	if rd.SoftState != nil {
		q.lead, q.leads = rd.SoftState.Lead, rd.SoftState.RaftState == raft.StateLeader
	}
	for _, m := range rd.Messages {
		to := int32(m.GetTo())
		if !q.p.w.net.quorumCut(q.p.node.id, to) {
			q.p.w.send(q.p.node.id, to, "raft", func(p *process) { p.quorum.receive(m) })
		}
		if m.GetType() == raftpb.MsgSnap {
			q.rn.ReportSnapshot(m.GetTo(), raft.SnapshotFinish)
		}
	}
	q.apply(rd.CommittedEntries)
	q.rn.Advance(rd)
	q.writing = false
	q.confirmReads(rd.ReadStates)
	q.notifyController()
	if len(rd.CommittedEntries) > 0 {
		q.compact()
		for _, fn := range q.onCommit {
			fn()
		}
	}
	q.pump()
}

// apply passes committed entries to the metadata feed.
func (q *quorum) apply(entries []*raftpb.Entry) {
	for _, e := range entries {
		q.applied = e.GetIndex()
		if len(e.GetData()) == 0 {
			continue
		}
		recs := decodeRecords(e.GetData())
		q.end = baseOf(e.GetIndex()) + int64(len(recs))
		q.p.feed.add(batchOf{end: q.end, epoch: int32(e.GetTerm()), records: recs})
	}
	if q.leads {
		q.ended[int32(q.term)] = q.end
	}
}

func baseOf(index uint64) int64 { return int64(index) * entryOffsets }

// active returns the epoch in which this node is the active controller, or 0. It is not active
// before it has applied all older entries.
func (q *quorum) active() int32 {
	if term, err := q.storage.Term(q.applied); q.leads && err == nil && term == q.term {
		return int32(term)
	}
	return 0
}

// notifyController notifies the controller when a leadership begins or ends. The notification is
// delayed, and contains the state at the time of delivery.
func (q *quorum) notifyController() {
	if q.notifying || q.active() == q.notifiedEpoch || q.p.controller == nil {
		return
	}
	q.notifying = true
	late := q.p.shortDelay()
	if q.p.rng.IntN(4) == 0 {
		late = time.Duration(q.p.rng.IntN(400)) * time.Millisecond
	}
	q.p.w.after(late, q.p, "leadership", func() {
		q.notifying, q.notifiedEpoch = false, q.active()
		if q.notifiedEpoch == 0 {
			q.p.controller.Resign()
		} else {
			q.p.w.note("node %d is the controller of epoch %d", q.p.node.id, q.notifiedEpoch)
			q.p.controller.Lead(q.notifiedEpoch)
		}
	})
}

// confirmReads completes pending calls to Confirm.
func (q *quorum) confirmReads(states []raft.ReadState) {
	for _, s := range states {
		id := binary.LittleEndian.Uint64(s.RequestCtx)
		if c, ok := q.confirms[id]; ok {
			delete(q.confirms, id)
			c.done(nil)
		}
	}
	var lost []uint64
	for id, c := range q.confirms {
		if !q.leads || int32(q.term) != c.epoch {
			lost = append(lost, id)
		}
	}
	slices.Sort(lost)
	for _, id := range lost {
		c := q.confirms[id]
		delete(q.confirms, id)
		c.done(shard.ErrNotLeader)
	}
}

// Confirm implements shard.Confirmer.
func (q *quorum) Confirm(epoch int32, done func(error)) {
	if !q.leads || int32(q.term) != epoch {
		done(shard.ErrNotLeader)
		return
	}
	q.confirmed++
	q.confirms[q.confirmed] = confirm{epoch, done}
	q.rn.ReadIndex(binary.LittleEndian.AppendUint64(nil, q.confirmed))
	q.pump()
}

// Append implements shard.Log.
func (q *quorum) Append(epoch int32, recs []shard.Record) (int64, error) {
	if st := q.rn.BasicStatus(); st.RaftState != raft.StateLeader || !q.leads {
		return 0, shard.ErrNotLeader
	} else if int32(st.GetTerm()) != epoch {
		return 0, shard.ErrStaleEpoch
	}
	if len(recs) > entryOffsets {
		return 0, shard.ErrTooLarge
	}
	values := make([][]byte, len(recs))
	for i, r := range recs {
		values[i] = r.Value
	}
	if err := q.rn.Propose(encodeRecords(values)); err != nil {
		return 0, shard.ErrNotLeader // a leadership transfer is in progress
	}
	q.last++
	end := baseOf(q.last) + int64(len(recs))
	q.pump()
	return end, nil
}

// Committed implements shard.Log.
func (q *quorum) Committed(epoch int32) int64 { return q.ended[epoch] }

// OnCommit implements shard.Log.
func (q *quorum) OnCommit(fn func()) { q.onCommit = append(q.onCommit, fn) }

// Read implements shard.Log.
func (q *quorum) Read(from int64, fn func(offset int64, r shard.Record) error) (int64, error) {
	snapshot, _ := q.storage.Snapshot()
	next := from
	if end, _, recs := decodeSnapshot(snapshot.GetData()); end > from {
		for _, value := range recs {
			if err := fn(end-1, shard.Record{Value: value}); err != nil {
				return 0, err
			}
		}
		next = end
	}
	first, _ := q.storage.FirstIndex()
	last, _ := q.storage.LastIndex()
	if last < first {
		return next, nil
	}
	entries, err := q.storage.Entries(first, last+1, 1<<40)
	if err != nil {
		return 0, err
	}
	for _, e := range entries {
		for i, value := range decodeRecords(e.GetData()) {
			offset := baseOf(e.GetIndex()) + int64(i)
			if offset < next {
				continue // included in the snapshot
			}
			if err := fn(offset, shard.Record{Value: value}); err != nil {
				return 0, err
			}
			next = offset + 1
		}
	}
	return next, nil
}
