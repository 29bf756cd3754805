package simulator

import (
	"math/rand/v2"
	"slices"
	"time"

	"go.etcd.io/raft/v3"

	"github.com/brolga-io/brolga/internal/model/metadata"
)

// healAfter schedules the end of a network fault.
func (w *simulation) healAfter(rng *rand.Rand, links []link) bool {
	for _, l := range links {
		w.net.set(l.from, l.to, true)
	}
	w.endAfter(rng, 100*time.Millisecond, 4*time.Second, func() {
		for _, l := range links {
			w.net.set(l.from, l.to, false)
		}
	})
	return true
}

// isolate disconnects a node from all others, or from all but one. Clients can still reach it.
func isolate(w *simulation, rng *rand.Rand) bool {
	n, spared := w.anyNode(rng), w.anyNode(rng)
	var links []link
	for _, other := range w.nodes {
		if other != n && (other != spared || rng.IntN(2) == 0) {
			links = append(links, link{n.id, other.id}, link{other.id, n.id})
		}
	}
	return w.healAfter(rng, links)
}

// cutOneWay drops either the outgoing or the incoming messages of a node.
func cutOneWay(w *simulation, rng *rand.Rand) bool {
	n := w.anyNode(rng)
	out, most := rng.IntN(2) == 0, 1+rng.IntN(len(w.nodes))
	var links []link
	for _, other := range w.nodes {
		if other == n || len(links) >= most {
			continue
		}
		if out {
			links = append(links, link{n.id, other.id})
		} else {
			links = append(links, link{other.id, n.id})
		}
	}
	return w.healAfter(rng, links)
}

// partitionNetwork divides the nodes into two groups.
func partitionNetwork(w *simulation, rng *rand.Rand) bool {
	var links []link
	side := rng.Uint32()
	for _, a := range w.nodes {
		for _, b := range w.nodes {
			if side>>a.id&1 != side>>b.id&1 {
				links = append(links, link{a.id, b.id})
			}
		}
	}
	return len(links) > 0 && w.healAfter(rng, links)
}

func isolateFromClients(w *simulation, rng *rand.Rand) bool {
	n := w.anyNode(rng)
	var links []link
	responsesOnly := rng.IntN(2) == 0 // drop only the responses
	for id := int32(firstClient); id < firstClient+w.clients.nextID; id++ {
		links = append(links, link{n.id, id})
		if !responsesOnly {
			links = append(links, link{id, n.id})
		}
	}
	return w.healAfter(rng, links)
}

func dropMessages(w *simulation, rng *rand.Rand) bool {
	w.net.loss = 0.01 + 0.2*rng.Float64()
	w.endAfter(rng, 200*time.Millisecond, 3*time.Second, func() { w.net.loss = 0 })
	return true
}

func slowNetwork(w *simulation, rng *rand.Rand) bool {
	w.net.slow = time.Duration(5+rng.IntN(300)) * time.Millisecond
	w.endAfter(rng, 200*time.Millisecond, 3*time.Second, func() { w.net.slow = 0 })
	return true
}

// newController makes another voter start an election, or the leader transfer its leadership.
func newController(w *simulation, rng *rand.Rand) bool {
	n := w.nodes[rng.IntN(voters)]
	if n.proc == nil || n.proc.quorum == nil {
		return false
	}
	q := n.proc.quorum
	if q.leads {
		q.rn.TransferLeader(uint64(1 + rng.IntN(voters)))
		// The Raft core would abort a transfer after an election timeout, which never fires here. Abort it explicitly,
		// but only on a leader, because a follower would forward the request to the current leader.
		w.after(400*time.Millisecond, n.proc, "keep leading", func() {
			if q.rn.BasicStatus().RaftState == raft.StateLeader {
				q.rn.TransferLeader(uint64(n.id))
			}
		})
	} else {
		q.campaign()
	}
	q.pump()
	return true
}

func preferredLeaders(w *simulation, _ *rand.Rand) bool {
	w.clients.admin.elect()
	return true
}

// reassign reassigns a partition to other brokers, changes the order of its replicas, or
// cancels the reassignment halfway.
func reassign(w *simulation, rng *rand.Rand) bool {
	var topics []*metadata.Topic
	for t := range w.newestImage().Topics() {
		topics = append(topics, t)
	}
	if len(topics) == 0 {
		return false
	}
	t := topics[rng.IntN(len(topics))]
	number := int32(rng.IntN(t.PartitionCount()))
	var ids []int32
	for _, i := range rng.Perm(len(w.nodes))[:3] {
		ids = append(ids, int32(i+1))
	}
	w.clients.admin.reassign(t.Name, number, ids)
	if rng.IntN(4) == 0 {
		w.endAfter(rng, 10*time.Millisecond, time.Second, func() { w.clients.admin.reassign(t.Name, number, nil) })
	}
	return !slices.Equal(ids, t.Partition(number).Replicas)
}

// recreate deletes a topic and creates it again with the same name.
func recreate(w *simulation, rng *rand.Rand) bool {
	pause := time.Duration(rng.IntN(300)) * time.Millisecond
	w.clients.admin.remove(recreatedTopic, func() {
		w.after(pause, nil, "recreate", func() { w.clients.admin.create(w.spec(recreatedTopic), func() {}) })
	})
	return true
}

// deleteRecords deletes records from the start of the topic that permits deletion.
func deleteRecords(w *simulation, rng *rand.Rand) bool {
	if w.tier != nil {
		return deleteTieredRecords(w, rng)
	}
	t := w.newestImage().TopicByName(shortTopic)
	if t == nil || t.Partition(0).Leader < 0 || w.node(t.Partition(0).Leader).proc == nil {
		return false
	}
	p := w.node(t.Partition(0).Leader).proc
	part, err := p.replicas.FindByID(p.feed.image, t.ID, 0)
	if err != nil {
		return false
	}
	_, err = part.DeleteRecords(rng.Int64N(part.HighWatermark() + 1))
	p.wakeFetches()
	return err == nil
}
