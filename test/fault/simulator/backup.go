package simulator

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// The invariants of backup and restore:
//
//	B1 existence:    every object that a pointer, a registered or published backup or a hold references exists.
//	B2 content:      a complete backup equals the committed log over its range, and starts no later than deletions allow.
//	B3 compaction:   it loses no latest value, revives no key and changes the outcome of no transaction.
//	B4 one instant:  it is the committed state at one instant, which is later than the request for it.
//	B5 transactions: once the prepared transactions complete, each is all or nothing, and the balances add up.
//	B6 offsets:      committed offsets match the output exactly, and lie within the saved logs.
//	B7 progress:     once the faults have ended, a backup completes and a restore finishes.
//	B8 restore:      a restored cluster or topic has the content of the backup, and the application continues from it.

// The additional topics of a backup run. It also has the steady topic, for the debits, and the short, keyed, recreated and lossy
// topics.
const (
	ordersTopic   = "orders"   // purged with DeleteRecords
	creditsTopic  = "credits"  // tiered
	balancesTopic = "balances" // compacted and transactional
	// shortBytes is retention.bytes of the short topic.
	shortBytes = 2000
)

// backupSpan limits the duration of the faults and the load in the original cluster.
const backupSpan = 6 * time.Second

// backups is the part of a run that concerns backup and restore. It is nil unless Run.Backups is set. Such a run has two
// simulations, one for the original cluster and one for the restored cluster. They use the object store of a tiered run, but
// neither its workload nor its checks.
type backups struct {
	w       *simulation
	rng     *rand.Rand
	params  backupParams
	counts  *BackupCounts
	bank    *bank
	commits *commits
	image   *metadata.Image // the newest that any node has applied
	catalogView
	*restoration // nil in the original cluster

	aimed   []aimedFault
	tellers []*teller
	audited int64                 // position of the auditor
	copies  map[string]*topicCopy // by new name
	held    wire.UUID             // the backup that the restore has taken a hold on
}

// backupParams holds the parameters that are derived from the seed.
type backupParams struct {
	gap       time.Duration // maximum time between the operator's requests
	interval  time.Duration // backup.interval.ms
	retention time.Duration // backup.retention.ms
	// markerDelay is the maximum additional delay of transaction markers, during which a transaction stays prepared.
	markerDelay time.Duration
	latency     time.Duration // maximum additional latency of the store when it has no fault
	tiered      []string      // topics
	// lossyReplicas is the replication factor of the lossy topic. A single replica advances its high watermark differently.
	lossyReplicas int16
}

// BackupCounts shows how much of backup and restore a run has exercised.
type BackupCounts struct {
	Complete     int // complete backups, all of which were checked
	Incomplete   int
	Requested    int // complete backups that were matched with the operator's request
	UnderLoad    int // complete backups that omit a record that was committed before they were registered
	OpenTxns     int // complete backups that have an open transaction
	PreparedTxns int // complete backups that have a prepared transaction with a missing marker
	Compacted    int // complete backups from which the cleaner had removed records
	Disrupted    int // faults that were injected during a step of a backup
	Removed      int // backups that expired or were deleted
	Collected    int // objects that garbage collection deleted
	Purges       int // DeleteRecords requests of the bank
	Restores     int
	Lazy         int
	Resized      int // restores with a different number of brokers
	Held         int // restores of a backup that was deleted after the hold was taken
	Interrupted  int // restarts before a restore had finished
	Topics       int // restored topics
}

func (c *BackupCounts) fields() []*int {
	return []*int{&c.Complete, &c.Incomplete, &c.Requested, &c.UnderLoad, &c.OpenTxns, &c.PreparedTxns, &c.Compacted,
		&c.Disrupted, &c.Removed, &c.Collected, &c.Purges, &c.Restores, &c.Lazy, &c.Resized, &c.Held, &c.Interrupted, &c.Topics}
}

func (c *BackupCounts) add(o BackupCounts) {
	for i, n := range o.fields() {
		*c.fields()[i] += *n
	}
}

func oneOf[T any](rng *rand.Rand, all ...T) T { return all[rng.IntN(len(all))] }

func newBackups(w *simulation) *backups {
	const ms = time.Millisecond
	rng := w.rng("backups")
	b := &backups{w: w, rng: rng, counts: new(BackupCounts), bank: &bank{postings: map[string]posting{}}, commits: newCommits(w),
		catalogView: catalogView{saved: map[wire.UUID]*savedBackup{}, pointers: map[metadata.PartitionID]pointerObjects{}},
		copies:      map[string]*topicCopy{}, image: metadata.Empty(), params: backupParams{
			gap: oneOf(rng, 150*ms, 600*ms, 2000*ms), interval: oneOf(rng, 0, 1500*ms), retention: oneOf(rng, 1000*ms, 3000*ms, time.Hour),
			latency: oneOf(rng, 0, 0, 25*ms), tiered: []string{creditsTopic},
			markerDelay: oneOf(rng, 5*ms, 60*ms, 150*ms), lossyReplicas: oneOf[int16](rng, 1, 2, 2),
		}}
	for _, name := range []string{ordersTopic, shortTopic, recreatedTopic} {
		if rng.IntN(3) == 0 {
			b.params.tiered = append(b.params.tiered, name)
		}
	}
	w.tier.params.objectBytes, w.tier.params.cacheBytes, w.tier.latency = oneOf(rng, 1000, 4000, 1<<20), 1<<20, b.params.latency
	w.tier.params.outageAtEnd = false
	w.run.Span = min(w.run.Span, backupSpan)
	w.run.seedParams.faultInterval += 400 * ms // a checkpoint of a stalled application shows little
	return b
}

func isCompacted(topic string) bool {
	return slices.Contains([]string{keyedTopic, balancesTopic, metadata.OffsetsTopic, metadata.TransactionTopic}, topic)
}

// checks reports whether the content of a topic is checked.
func (b *backups) checks(topic string) bool { return topic != lossyTopic || b.restoration == nil }

// follows reports whether the commits of a topic are recorded. Restored topics get no new records.
func (b *backups) follows(topic string) bool { return b.checks(topic) && !isCopy(topic) }

// adjust turns the settings of a topic into those of a backup run.
func (b *backups) adjust(s *topicSpec) {
	s.configs["internal.segment.bytes"], s.configs["file.delete.delay.ms"] = strconv.Itoa(b.w.run.seedParams.segment), "500"
	s.configs["retention.ms"], s.configs["message.timestamp.after.max.ms"] = "-1", "999999999999" // clocks jump
	switch s.name {
	case ordersTopic, creditsTopic, balancesTopic:
		s.partitions = tellers
	case shortTopic:
		s.configs["retention.bytes"], s.configs["internal.segment.bytes"] = strconv.Itoa(shortBytes), "500"
	case lossyTopic:
		s.replicas, s.configs["unclean.leader.election.enable"], s.configs["min.insync.replicas"] = b.params.lossyReplicas, "true", "1"
	case metadata.ShareStateTopic, deadTopic:
		s.configs["internal.segment.bytes"] = "16000" // their batches can be large
	case keyedTopic:
		s.configs["internal.segment.bytes"] = "400"
	}
	if isCompacted(s.name) {
		s.configs["cleanup.policy"], s.configs["min.cleanable.dirty.ratio"], s.configs["delete.retention.ms"] = "compact", "0.01", "100"
	}
	if slices.Contains(b.params.tiered, s.name) {
		s.configs["remote.storage.enable"], s.configs["local.retention.bytes"] = "true", strconv.Itoa(min(b.w.tier.params.localBytes, shortBytes))
	}
}

// load starts the clients.
func (b *backups) load() {
	c := b.w.clients
	for number := range int32(tellers) {
		c.addProducer(ordersTopic, number, true, true, 0)
		b.tellers = append(b.tellers, c.addTeller(b.bank, number))
	}
	c.addProducer(shortTopic, 0, true, true, 0)
	c.addShareMember(steadyTopic)
	scripts := []func(*script){b.audit, updateKeys}
	if b.restoration == nil {
		c.addProducer(recreatedTopic, 0, true, true, 0)
		c.addProducer(lossyTopic, 0, false, true, 0)
		scripts = append(scripts, b.operate, b.restoreTopics)
	} else {
		c.addReader(steadyTopic, 0)
		c.addReader(creditsTopic, 1)
		c.addReader(shortTopic, 0)
	}
	for _, run := range scripts {
		s := new(script)
		c.perform(s, func() { run(s) })
	}
	b.watchReferences()
}

// backupFaults lists the faults of a backup run.
func backupFaults() []fault {
	all := slices.DeleteFunc(faults(), func(f fault) bool { return f.name == "delete records" }) // the bank does that
	return append(all, fault{"store outage", 4, storeOutage}, fault{"slow store", 8, slowStore}, fault{"flaky store", 8, flakyStore},
		fault{"unclean election", 3, uncleanElection}, fault{"recreate topic", 4, recreate}, fault{"fault in a backup", 60, faultInBackup})
}

// aimedFault is a fault that waits for a step of a backup.
type aimedFault struct {
	operation string
	inject    func()
}

// faultInBackup injects a fault while the coordinator sends a certain step of the next backup, since the checkpoint is too
// short to be hit by chance.
func faultInBackup(w *simulation, rng *rand.Rand) bool {
	inject := oneOf(rng, kill, killLeader, crashInOperation, losePowerOfOne, gracefulStop, pause, isolate, lateMetadata, newController,
		preferredLeaders, reassign, reassign, reassign, recreate, recreate, slowStore, slowStore, flakyStore)
	operation := oneOf(rng, "begin", "prepare", "pause", "pause", "resume", "upload")
	w.backups.aimed = append(w.backups.aimed, aimedFault{operation, func() {
		if !w.stopped && inject(w, rng) {
			w.note("FAULT in backup step %s", operation)
			w.backups.counts.Disrupted++
		}
	}})
	return true
}

// injectAimed injects the faults that wait for a step.
func (b *backups) injectAimed(operation string) {
	b.aimed = slices.DeleteFunc(b.aimed, func(a aimedFault) bool {
		if a.operation == operation {
			b.w.after(time.Duration(b.rng.IntN(2000))*time.Microsecond, nil, "fault in a backup", a.inject)
		}
		return a.operation == operation
	})
}

// committed is called with each image that is newer than all before it.
func (b *backups) committed(image *metadata.Image) {
	b.commits.follow()
	b.commits.noteElections(image)
	old := b.image
	if slices.ContainsFunc(old.Backups(), func(r metadata.Backup) bool { _, ok := image.Backup(r.ID); return !ok }) {
		b.counts.Removed++
		b.checkReferences() // for the last time with this backup
	}
	b.image = image
	for _, r := range image.Backups() {
		if _, known := old.Backup(r.ID); !known {
			b.registered(r)
		}
		if r.Damaged {
			b.w.fail("B1 existence: backup %v is flagged as damaged", r.ID)
		}
	}
}

// working reports whether every teller has committed a transaction in this cluster.
func (b *backups) working() bool {
	return len(b.tellers) > 0 && !slices.ContainsFunc(b.tellers, func(t *teller) bool { return t.commits == 0 })
}

// unfinished describes a client that has work left, or returns "" if there is none.
func (b *backups) unfinished() string {
	for _, p := range b.w.clients.producers {
		if len(p.queue) > 0 {
			return "a producer of " + p.topic + " has unacknowledged batches"
		}
	}
	for _, t := range b.tellers {
		if end := b.endOf(ordersTopic, t.number); !t.idle || t.position != end {
			return fmt.Sprintf("%s is at offset %d of %d", t.id, t.position, end)
		}
	}
	if end := b.endOf(creditsTopic, 0); b.audited != end {
		return fmt.Sprintf("group %q is at offset %d of %d", auditorGroup, b.audited, end)
	}
	return cmp.Or(b.unfinishedDownloads(), b.unfinishedShares())
}

func (b *backups) endOf(topic string, number int32) int64 {
	return b.commits.of(topic, keyOf(b.image.TopicByName(topic), number), 0).end
}

// settle ends all faults and waits until the clients have finished their work and the replicas are in sync.
func (b *backups) settle() bool {
	w := b.w
	w.heal()
	if !w.await(healLimit, func() bool { return w.unfinished() == "" }) {
		w.fail("B7 progress: not recovered %v after all faults ended: %s", healLimit, w.unfinished())
	}
	return len(w.found) == 0
}

// finish checks the original cluster, destroys it, and restores one of its backups.
func (b *backups) finish() {
	if !b.settle() || !b.backUpNow() {
		return
	}
	if c := b.checkCluster(); len(b.w.found) == 0 {
		c.checkCopiedOffsets(b.copies)
	}
	if len(b.w.found) == 0 {
		b.restoreCluster()
	}
}
