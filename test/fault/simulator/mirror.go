package simulator

import (
	"context"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"github.com/brolga-io/brolga/internal/broker/backup/clusterrestore"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore/objstoretest"
)

// bankMirror copies the topics of the bank. The lossy and recreated topics have mirrors with their own names, because they may fail or
// have hanging transactions, which would hold back the bank's offsets.
const bankMirror = "bank"

func bankTopics() []string {
	return []string{ordersTopic, steadyTopic, creditsTopic, balancesTopic, keyedTopic}
}

// mirrorRun is what the clusters of a mirrored run share.
type mirrorRun struct {
	rng      *rand.Rand
	bank     *bank
	clusters []*simulation
	// tombstoneMs is delete.retention.ms. Only the short one can make a compacted topic fail.
	tombstoneMs int
	// served has the batches that mirrors have received, and the CRC of the batch before each, if that is known.
	served map[servedBatch][]uint32
	// starts has the highest log start offsets that mirrors have been told.
	starts map[partitionName]int64
	// unverified has the topics for which the operator has vouched without comparing them.
	unverified map[string]bool
}

const shortTombstoneMs = 2500

// mirrorSide is one cluster's part of a mirrored run.
type mirrorSide struct {
	*mirrorRun
	number    int64       // the cluster's producer IDs start at number << 40
	source    *simulation // nil for a restored cluster
	bootstrap []wire.Record
	customer  *script
	tellers   []*teller
	committed map[partitionName]int64
	checked   map[growingLog]int64
}

type partitionName struct {
	topic  string
	number int32
}

// runMirrored runs the bank in cluster a, and moves it to a second cluster by a promotion or a failover. After a promotion, the bank
// continues there and then returns. If the second cluster has an object store, one of its backups is restored into a third.
func runMirrored(a *simulation) {
	rng := a.rng("mirror")
	m := &mirrorRun{rng: rng, bank: &bank{postings: map[string]posting{}}, tombstoneMs: oneOf(rng, shortTombstoneMs, 3_600_000),
		served: map[servedBatch][]uint32{}, starts: map[partitionName]int64{}, unverified: map[string]bool{}}
	m.join(a)
	b := m.newCluster(rng.IntN(2) == 0)
	a.mirror.source, b.mirror.source = b, a
	if !a.startWith(append(bankTopics(), lossyTopic, recreatedTopic)) || !b.startWith(nil) {
		return
	}
	a.startBank()
	for _, topic := range []string{lossyTopic, recreatedTopic} {
		a.script(func(s *script) { s.writeTransactions(topic) })
		b.script(func(s *script) { s.intrude(topic) })
	}
	a.script((*script).commitAsAuditor)
	b.script((*script).keepLocalCommit)
	a.runUntil(a.now() + oneOf(rng, 0, time.Second, 5*time.Second)) // the copy may begin with purged and compacted logs
	promoted := m.move(a, b, false)
	if b.tier != nil && len(a.found) == 0 {
		m.restore(b)
	}
	if promoted && len(a.found) == 0 {
		b.startBank()
		m.move(b, a, true)
	}
}

func (m *mirrorRun) join(w *simulation) {
	number := int64(len(m.clusters))
	m.clusters = append(m.clusters, w)
	w.mirror = &mirrorSide{mirrorRun: m, number: number, committed: map[partitionName]int64{}, checked: map[growingLog]int64{}}
	w.clusterID, w.producerIDs = string(rune('A'+number))+clusterID[1:], number<<40
	w.run.seedParams.faultInterval *= 2 // both clusters must work at the same time now and then
	w.clients = &clients{w: w}
	w.clients.admin = &admin{client: w.clients.client(), c: w.clients}
	w.watchCopies()
}

func (m *mirrorRun) newCluster(withStore bool) *simulation {
	first := m.clusters[0]
	r := Of(m.rng.Uint64())
	r.Span, r.Only, r.seedParams.segment = first.run.Span, first.run.Only, first.run.seedParams.segment
	w := newSimulation(r)
	w.timeline, w.effective = first.timeline, first.effective
	if withStore {
		w.tier = newTier(w)
		w.tier.params.outageAtEnd = false
	}
	m.join(w)
	return w
}

// startWith starts the nodes, and creates the internal topics and the given ones.
func (w *simulation) startWith(topics []string) bool {
	w.startNodes()
	return w.finishes("creating the topics", w.script(func(s *script) {
		for _, name := range append(topics, metadata.OffsetsTopic, metadata.TransactionTopic) {
			s.wait(func(done func()) { w.clients.admin.create(w.spec(name), done) })
		}
	}))
}

func (m *mirrorRun) adjust(s *topicSpec) {
	switch s.name {
	case ordersTopic, creditsTopic, balancesTopic:
		s.partitions = tellers
	case lossyTopic:
		s.replicas = 2
		s.configs["unclean.leader.election.enable"], s.configs["min.insync.replicas"] = "true", "1"
	}
	if isCompacted(s.name) && !metadata.InternalTopic(s.name) {
		s.configs["cleanup.policy"], s.configs["min.cleanable.dirty.ratio"] = "compact", "0.01"
		s.configs["delete.retention.ms"] = strconv.Itoa(m.tombstoneMs)
	}
}

func (w *simulation) script(run func(s *script)) *script {
	s := new(script)
	w.clients.perform(s, func() { run(s) })
	return s
}

// finishes waits for scripts, and reports whether they have ended without a violation.
func (w *simulation) finishes(what string, scripts ...*script) bool {
	for _, s := range scripts {
		if !w.await(healLimit, func() bool { return s.finished || len(w.found) > 0 }) {
			w.fail("M9 progress: %s does not finish: %s", what, s.obstacle)
		}
	}
	return len(w.found) == 0
}

func (w *simulation) settles() bool {
	if !w.await(healLimit, func() bool { return w.unfinished() == "" }) {
		w.fail("M9 progress: %s", w.unfinished())
	}
	return len(w.found) == 0
}

// move mirrors the bank under faults, stops the mirrors and checks the result. It reports whether the bank was promoted.
func (m *mirrorRun) move(from, to *simulation, reverse bool) (promoted bool) {
	span, moved := from.run.Span, false
	for _, w := range []*simulation{from, to} {
		w.stopped = false
		w.run.Seed++ // the way back has other faults
		w.plan()
	}
	operators := []*script{to.script(func(s *script) {
		if moved = s.createMirror(bankMirror, bankTopics(), reverse); !moved {
			return
		}
		s.sleep(0, span)
		if promoted = s.rng.IntN(3) > 0 && s.promote(); !promoted {
			s.failOver(bankMirror)
		}
	})}
	for _, topic := range []string{lossyTopic, recreatedTopic} {
		if !reverse {
			operators = append(operators, to.script(func(s *script) {
				s.createMirror(topic, []string{topic}, false)
				s.sleep(0, span)
				s.failOver(topic)
			}))
		}
	}
	from.runUntil(from.now() + span + oneOf(m.rng, 0, 5*time.Second)) // unclean elections take a while
	from.heal()
	to.heal()
	if !to.finishes("the operator", operators...) || !moved {
		return false
	}
	from.stopBank()
	if to.settles() && from.settles() {
		to.finishes("the final read", to.script(func(s *script) { s.checkMoved(promoted) }))
	}
	return promoted
}

// restore restores a backup of a cluster that may have been taken at any step of mirroring.
func (m *mirrorRun) restore(from *simulation) {
	ctx, store := context.Background(), &objstoretest.Client{Bucket: from.tier.bucket}
	entries, err := catalog.List(ctx, store)
	must(err)
	entries = slices.DeleteFunc(entries, func(e catalog.Entry) bool {
		b, ok := from.seen.latest.Backup(e.ID)
		return !ok || !b.Complete
	})
	if len(entries) == 0 {
		return
	}
	d, err := catalog.Read(ctx, store, oneOf(m.rng, entries...))
	must(err)
	plan, err := clusterrestore.NewPlan(d, clusterrestore.Options{SourceURL: "s3://source", Brokers: []int32{1, 2, 3}})
	must(err)
	w := m.newCluster(true)
	w.tier.bucket, w.mirror.bootstrap = from.tier.bucket, plan.Records
	w.mirror.number = from.mirror.number
	w.startNodes()
	w.finishes("the restore", w.script(func(s *script) {
		for t, mt := range d.Image.AllMirrorTopics() {
			s.obstacle = t.Name + " is not writable"
			for w.seen.latest.MirrorState(t.Name) != metadata.MirrorStopped {
				s.sleep(10*time.Millisecond, 50*time.Millisecond)
			}
			w.effective["restored while "+mt.State.String()]++
		}
		s.readCopies()
	}))
	for _, n := range w.nodes {
		n.holdOff = true
		n.kill("the restored cluster is discarded")
	}
}

func (w *simulation) mirrorFaults() []fault {
	// A source whose clock jumps purges tombstones early, which no mirror can notice.
	all := slices.DeleteFunc(faults(), func(f fault) bool {
		return f.name == "clock jump" || f.name == "delete records" || f.name == "recreate topic"
	})
	all = append(all, fault{"unclean election", 15, uncleanElection}, fault{"cut between clusters", 8, cutBetweenClusters})
	if w.mirror.number == 0 {
		all = append(all, fault{"recreate topic", 6, recreate})
	}
	if w.tier != nil {
		all = append(all, fault{"store outage", 4, storeOutage}, fault{"flaky store", 4, flakyStore})
	}
	return all
}

func cutBetweenClusters(w *simulation, rng *rand.Rand) bool {
	var links []link
	for _, n := range w.nodes {
		links = append(links, link{n.id, otherCluster})
	}
	return w.healAfter(rng, links)
}

// aimAtStop sometimes injects a fault just after a step of the stop procedure, which is too short for the random ones.
func (w *simulation) aimAtStop(image *metadata.Image, delta *metadata.Delta) {
	rng := w.mirror.rng
	for _, id := range delta.MirrorTopics {
		mt, _ := image.MirrorTopic(id)
		was, _ := delta.From.MirrorTopic(id)
		old, _ := delta.From.MirrorPartition(id, 0)
		now, _ := image.MirrorPartition(id, 0)
		switch {
		case mt.State == metadata.MirrorFailed && was.State != mt.State:
			w.checkFailure(image.TopicByID(id).Name, mt.Cause)
		case now.RestartOffset > old.RestartOffset:
			w.effective["restart offset"]++
		case old.Writable && now.Writable && now != old:
			w.effective["repeated stop"]++
		}
		if now.StoppingEpoch < 0 || w.mirror.source == nil || rng.IntN(6) > 0 {
			continue
		}
		inject := oneOf(rng, losePowerOfOne, losePowerOfOne, losePowerOfAll, crashInOperation, newController, uncleanElection)
		w.after(time.Duration(rng.Int64N(int64(oneOf(rng, 2*time.Millisecond, 30*time.Millisecond)))), nil, "aimed fault", func() {
			if !w.stopped && inject(w, rng) {
				w.effective["fault during a stop"]++
			}
		})
	}
}
