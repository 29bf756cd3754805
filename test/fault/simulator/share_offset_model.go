package simulator

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/broker/share"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/test/framework/history"
)

// alteredGroup is a share group whose offsets are altered.
type alteredGroup struct {
	id      string
	open    bool // a change had an unknown outcome, so the group's state is no longer known
	periods []*period
	// changing is set while an offset change is in flight. strayed is set if a late fetch arrived during it.
	changing, lateFetch bool
}

// period is the period between two changes to a share group's start offsets.
type period struct {
	w         *simulation
	since     time.Duration
	starts    []int64  // nil if the offsets were deleted, so share.auto.offset.reset applies
	ends      [2]int64 // end offsets of the partitions at the start of the period
	hadMember bool     // the group has had a member in this period
	resets    []string // values of share.auto.offset.reset that were applied
	parts     [2]periodPartition
	// uncertain is set if a response was lost, so records may have been delivered without being tracked.
	uncertain bool
}

// periodPartition tracks the records of one partition that were delivered in a period.
type periodPartition struct {
	first  int64 // lowest delivered offset, or noOffset
	counts map[int64]int16
	over   map[int64]bool // true if accepted or archived; false if the outcome is unknown
	// overAfter holds, for accepted and archived records, the number of the last acquisition that preceded the acknowledgement.
	// A response waits until its acknowledgements are persisted, so an earlier acquisition may be reported later.
	overAfter map[int64]int
}

func (g *alteredGroup) period() *period { return g.periods[len(g.periods)-1] }

// markUnknown marks the group's start offsets and membership as unknown.
func (g *alteredGroup) markUnknown() { g.open, g.period().uncertain = true, true }

func (g *alteredGroup) begin(w *simulation, starts []int64) {
	e := &period{w: w, since: w.now(), starts: starts, uncertain: g.lateFetch}
	g.lateFetch = false
	for number := range e.parts {
		e.parts[number] = periodPartition{first: noOffset, counts: map[int64]int16{}, over: map[int64]bool{}, overAfter: map[int64]int{}}
		e.ends[number] = w.endOf(int32(number))
	}
	g.periods = append(g.periods, e)
}

// differs compares the listed offsets with the period's start offsets, before any member has changed them. It returns the
// difference, or "".
func (e *period) differs(row *wire.DescribeShareGroupOffsetsResponseGroup) string {
	listed := []int64{noOffset, noOffset}
	for _, t := range row.Topics {
		for _, p := range t.Partitions {
			listed[p.PartitionIndex] = p.StartOffset
		}
	}
	wanted := e.starts
	if wanted == nil {
		wanted = []int64{noOffset, noOffset}
	}
	if slices.Equal(listed, wanted) {
		return ""
	}
	return fmt.Sprintf("start offsets are %v, expected %v", listed, wanted)
}

// start returns the lowest offset that may be delivered.
func (e *period) start(number int32) int64 {
	switch {
	case e.starts != nil:
		return e.starts[number]
	case len(e.resets) > 0 && !slices.Contains(e.resets, "earliest"):
		return e.ends[number]
	}
	return 0
}

// recordUnknownAcks records acknowledgements whose outcome is unknown.
func (e *period) recordUnknownAcks(results []delivery) {
	for _, d := range results {
		if part := &e.parts[d.number]; !part.over[d.offset] {
			part.over[d.offset] = false
		}
	}
}

// serveShareOffsetAdmin handles a ShareFetch from the share offset admin, as package api does.
func (p *process) serveShareOffsetAdmin(g *alteredGroup, e *period, s *shareSession, q *shareRequest) *shareFetchResult {
	before, acquisitions := p.shareConfig(g.id), p.w.shared.acquisitions
	got, err := p.shares.Fetch(s, &q.ShareFetchRequest, func(string) bool { return true })
	if err != nil {
		return &shareFetchResult{err: err}
	}
	defer got.Release()
	after, out := p.shareConfig(g.id), &shareFetchResult{}
	if g.open || g.changing || g.period() != e { // the member has left
		g.lateFetch, g.period().uncertain = true, true
		return out
	}
	for i := range got.Parts {
		part := &got.Parts[i]
		out.moved = out.moved || part.Err != nil || part.AckErr != nil
		e.acksCompleted(part, q.results, acquisitions, min(before.Deliveries, after.Deliveries), max(before.Deliveries, after.Deliveries))
		records := e.delivered(p, g.id, s, part, before.CommittedOnly && after.CommittedOnly)
		out.records = append(out.records, records...)
		out.gaps = append(out.gaps, gapsOf(sharedPartition{part.Topic, part.Number}, part.Acquired, records)...)
	}
	return out
}

// acksCompleted records the outcome of a partition's acknowledgements, which arrived after the given number of
// acquisitions. The delivery count limit was between least and most.
func (e *period) acksCompleted(got *share.FetchedPart, results []delivery, acquisitions int, least, most int16) {
	part := &e.parts[got.Number]
	for i := range results {
		d := &results[i]
		switch {
		case d.number != got.Number:
		case got.AckErr == nil && (d.kind != releaseRecord || d.count >= most):
			if !part.over[d.offset] {
				part.over[d.offset], part.overAfter[d.offset] = true, acquisitions
			}
		case got.AckErr != nil || d.count >= least:
			e.recordUnknownAcks(results[i : i+1])
		}
	}
}

// delivered checks the records delivered to a member.
func (e *period) delivered(p *process, id string, s *shareSession, got *share.FetchedPart, committed bool) (all []delivery) {
	if len(got.Acquired) == 0 {
		return nil
	}
	part, at := &e.parts[got.Number], sharedPartition{got.Topic, got.Number}
	when := p.calling.acquired[at]
	e.w.note("%s of %s acquired %v in partition %d at %v", s.member, id, got.Acquired, got.Number, when.at)
	b, err := got.Records.Bytes()
	if err != nil {
		return nil // the disk has failed
	}
	next := int64(0)
	err = eachRecordOf(b, 0, func(h batch.Header, rec batch.Record) {
		for _, a := range got.Acquired {
			if rec.Offset < a.First || a.Last < rec.Offset {
				continue
			}
			all = append(all, delivery{sharedPartition: at, offset: rec.Offset, count: a.Count})
			if committed {
				h := history.Poll{
					Partition: e.w.shared.at(at), Consumer: s.member, Offset: rec.Offset, Epoch: h.PartitionLeaderEpoch,
					Value: string(rec.Value), At: e.w.now(),
				}
				e.w.seen.h.PollsCommitted = append(e.w.seen.h.PollsCommitted, h)
			}
			known, again := part.counts[rec.Offset]
			switch {
			case rec.Offset < e.start(got.Number):
				e.w.fail("I30 one lock: %s starts at offset %d, but %s acquired "+
					"%v@%d", id, e.start(got.Number), s.member, e.w.shared.at(at), rec.Offset)
			case part.over[rec.Offset] && when.number > part.overAfter[rec.Offset]:
				e.w.fail("I30 one lock: %s of %s acquired %v@%d, which was already accepted or "+
					"archived", s.member, id, e.w.shared.at(at), rec.Offset)
			case !again && a.Count > 1 && !e.uncertain:
				e.w.fail("I30 one lock: %s of %s acquired %v@%d with delivery count %d, but it is the first delivery since the offsets were "+
					"altered",
					s.member, id, e.w.shared.at(at), rec.Offset, a.Count)
			}
			part.counts[rec.Offset] = max(known, a.Count)
			if part.first == noOffset || rec.Offset < part.first {
				part.first = rec.Offset
			}
		}
	}, &next)
	if err != nil {
		e.w.fail("%s received invalid records: %v", s.member, err)
	}
	return all
}

// check verifies the deliveries of all periods and the final start offsets of the last group.
func (m *shareOffsetAdmin) check() {
	committed := [2][]int64{}
	for _, p := range m.w.seen.h.FinalCommitted {
		if strings.HasPrefix(p.Topic, steadyTopic) {
			committed[p.Number] = append(committed[p.Number], p.Offset)
		}
	}
	for _, g := range m.groups {
		for _, e := range g.periods {
			for number := range e.parts {
				e.checkFirst(g.id, number, committed[number])
			}
		}
	}
	g := m.groups[len(m.groups)-1]
	t := m.w.newestImage().TopicByName(steadyTopic)
	for number := range int32(2) {
		row, _ := sameOnReplicas(m.w, metadata.ShareStateTopic, shard.PartitionOf(share.KeyOf(g.id, t.ID, number), shareStates),
			func(p *process) *share.Coordinator {
				return p.shareStates
			}, (*process).newShareStates, func(c *share.Coordinator) (any, wire.ErrorCode) {
				row := &c.ReadSummary(&wire.ReadShareGroupStateSummaryRequest{GroupId: g.id,
					Topics: []wire.ReadShareGroupStateSummaryRequestReadStateSummaryData{
						{TopicId: t.ID, Partitions: []wire.ReadShareGroupStateSummaryRequestPartitionData{{Partition: number}}}}}).Results[0].Partitions[0]
				if row.StartOffset == noOffset {
					row.StateEpoch = 0 // the epoch of deleted state is retained only temporarily
				}
				return row, row.ErrorCode
			}).(*wire.ReadShareGroupStateSummaryResponsePartitionResult)
		if row != nil && row.ErrorCode == wire.None && !g.open {
			g.period().checkStart(g.id, number, row.StartOffset, committed[number])
		}
	}
}

// checkFirst checks that no record was skipped before the first delivery after offsets were altered or deleted (I29).
func (e *period) checkFirst(id string, number int, committed []int64) {
	first, start := e.parts[number].first, e.start(int32(number))
	latest := e.starts == nil && slices.ContainsFunc(e.resets, func(r string) bool { return r != "earliest" })
	if e.uncertain || first == noOffset || latest {
		return
	}
	for _, offset := range committed {
		if start <= offset && offset < first {
			e.w.fail("I29 no record skipped: %s started at offset %d of partition %d at %v, but its first record was %d, expected %d",
				id, start, number, e.since, first, offset)
			return
		}
	}
}

// checkStart checks that no record below the group's start offset was skipped (I29).
func (e *period) checkStart(id string, number int32, start int64, committed []int64) {
	for _, offset := range committed {
		if _, known := e.parts[number].over[offset]; e.start(number) <= offset && offset < start && !known && !e.uncertain &&
			(e.starts != nil || !slices.Contains(e.resets, "latest")) {
			e.w.fail("I29 no record skipped: %s is at offset %d of partition %d, but offset %d was never accepted", id, start, number, offset)
			return
		}
	}
}

// begins is called when a leader applies share.auto.offset.reset because the group has no start offset.
func (m *shareOffsetAdmin) begins(id, reset string) {
	for _, g := range m.groups {
		if g.id == id {
			g.period().resets = append(g.period().resets, reset)
		}
	}
}
