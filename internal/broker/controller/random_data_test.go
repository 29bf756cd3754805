package controller

import (
	"slices"

	"github.com/brolga-io/brolga/internal/model/metadata"
)

// acknowledged models the data on a partition's replicas. Records are numbered, and each replica holds a prefix of
// them.
type acknowledged struct {
	committed int
	has       map[int32]int
	// uncleanAllowed is set once an unclean election has been requested or enabled.
	uncleanAllowed bool
}

func (w *model) dataOf(key metadata.PartitionID) *acknowledged {
	d := w.data[key]
	if d == nil {
		d = &acknowledged{has: map[int32]int{}}
		w.data[key] = d
	}
	return d
}

func (d *acknowledged) catchUp(leader, follower int32) { d.has[follower] = d.has[leader] }

// write acknowledges a record if enough replicas are in sync.
func (w *model) write(name string) {
	key, p := w.partition(name)
	if p == nil || p.Leader == metadata.NoLeader {
		return
	}
	d := w.dataOf(key)
	if len(p.ISR) < w.minISR(name, p) {
		return
	}
	d.committed = d.has[p.Leader] + 1
	for _, id := range p.ISR {
		d.has[id] = d.committed
	}
}

func (w *model) minISR(name string, p *metadata.Partition) int {
	settings, err := decide(w.c, func(d *decision) (int32, error) { return int32(d.electionSettings(name).minISR), nil })
	if err != nil {
		w.t.Fatal(err)
	}
	return min(int(settings), len(p.Replicas))
}

// lose discards some or all of a broker's data.
func (w *model) lose(id int32) {
	left := w.number(0, 3)
	for _, d := range w.data {
		d.has[id] = min(d.has[id], left)
	}
}

// uncleanAllowed marks the topic's partitions as allowed to lose records.
func (w *model) uncleanAllowed(name string) {
	if t := w.image().TopicByName(name); t != nil {
		for id := range t.Partitions() {
			w.dataOf(metadata.PartitionID{TopicID: t.ID, Partition: id}).uncleanAllowed = true
		}
	}
}

// checkData verifies that every ISR and ELR member has all acknowledged records. The exceptions are partitions that
// never had more than one replica, and those whose leader is recovering after the loss of all copies or an unclean
// election.
func (w *model) checkData(key metadata.PartitionID, p *metadata.Partition) {
	d := w.dataOf(key)
	switch {
	case len(p.Replicas) == 1:
		d.committed = min(d.committed, d.has[p.Replicas[0]])
		return
	case p.LeaderRecoveryState == metadata.Recovering:
		// The elected replica is in the ELR if its session has expired since.
		for _, id := range slices.Concat(p.ISR, p.ELR) {
			w.checkUncleanElection(d, key, p, id)
			d.committed = min(d.committed, d.has[id])
		}
	}
	for _, id := range slices.Concat(p.ISR, p.ELR) {
		if d.has[id] < d.committed {
			w.rt.Fatalf("%v: %s: replica %d has %d of %d acknowledged records", key, partitionState(p), id, d.has[id], d.committed)
		}
	}
}

// checkUncleanElection verifies that an unclean election only happens if it is allowed, or if the ISR and ELR are empty
// and the last leader is elected.
func (w *model) checkUncleanElection(d *acknowledged, key metadata.PartitionID, p *metadata.Partition, elected int32) {
	was, ok := w.seen[key]
	if !ok || was.Leader == elected || was.LeaderRecoveryState == metadata.Recovering || d.uncleanAllowed {
		return
	}
	t := w.image().TopicByID(key.TopicID)
	unclean, err := decide(w.c, func(d *decision) (bool, error) { return d.electionSettings(t.Name).unclean, nil })
	if err != nil {
		w.t.Fatal(err)
	}
	if !unclean && !slices.Equal(was.LastKnownELR, []int32{elected}) {
		w.rt.Fatalf("%v: %s was elected uncleanly, before it was %s", key, partitionState(p), partitionState(&was))
	}
}
