package simulator

import (
	"context"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore/objstoretest"
)

// tieredFaults lists the faults that only a tiered run has.
func tieredFaults() []fault {
	return []fault{
		{"store outage", 8, storeOutage}, {"slow store", 5, slowStore}, {"flaky store", 8, flakyStore},
		{"toggle tiering", 7, toggleTiering}, {"unclean election", 7, uncleanElection}, {"delete tiered records", 4, deleteTieredRecords},
		{"wipe", 4, wipe}, {"reassign", 4, reassign}, {"damage object", 12, damageObject}, {"unmount store", 4, unmountStore},
	}
}

// storeFaults are the current faults of the object store.
type storeFaults struct {
	down  uint64 // bit mask of the nodes that cannot reach it
	hangs bool   // their requests time out instead of failing at once
	slow  time.Duration
	flaky float64 // probability of an error, a lost response, a late effect or a bit flip
}

const (
	allNodes = ^uint64(0)
	// storeTimeout is storage.request.timeout.ms.
	storeTimeout = 700 * time.Millisecond
)

// client returns a process's connection to a bucket.
func (t *tier) client(p *process, bucket *objstoretest.Bucket) objstore.Store {
	return &objstoretest.Client{
		Bucket: bucket, Now: time.Now, Sleep: p.sleep,
		Inject: func(op objstoretest.Op, name string) objstoretest.Fault {
			f := t.nextFault(p)
			if op != objstoretest.Get || f.Err != nil {
				t.w.note("node %d: %s %s %+v", p.node.id, op, name, f)
			}
			if t.w.backups != nil {
				t.w.backups.requested(p, op, name, f)
			} else if op == objstoretest.Delete && strings.Contains(name, "/data/") {
				t.counts.Deletes++
				t.w.after(f.Before+time.Microsecond, nil, "deleted", t.verifySoon)
			}
			return f
		},
	}
}

func (t *tier) nextFault(p *process) (f objstoretest.Fault) {
	latency := func() time.Duration {
		return 200*time.Microsecond + time.Duration(t.rng.Int64N(int64(3*time.Millisecond+t.latency+t.faults.slow)))
	}
	f.Before, f.After = latency(), latency()
	switch {
	case t.faults.down>>p.node.id&1 == 1 && t.faults.hangs:
		f.Before, f.Err = storeTimeout, objstore.ErrTimeout
	case t.faults.down>>p.node.id&1 == 1:
		f.Err = objstore.ErrUnreachable
	case t.rng.Float64() >= t.faults.flaky:
	default:
		switch t.rng.IntN(4) {
		case 0:
			f.Err = objstoretest.ErrInjected
		case 1:
			f.LoseResponse = true
		case 2:
			f.Late = true
			t.w.after(time.Duration(t.rng.IntN(3000))*time.Millisecond, nil, "late request", t.applyLate)
		default:
			f.FlipBit = 1 + t.rng.IntN(1<<20)
		}
	}
	return f
}

func (t *tier) applyLate() {
	t.bucket.ApplyLate()
	t.verifySoon()
}

// sleep blocks the calling coroutine for d, or until ctx ends.
func (p *process) sleep(ctx context.Context, d time.Duration) error {
	over := false
	e := p.w.after(d, p, "sleep", func() { over = true })
	stepper{p}.Park(func() bool { return over || ctx.Err() != nil })
	p.w.cancel(e)
	return ctx.Err()
}

// storeOutage makes the store unreachable for all nodes or for one.
func storeOutage(w *simulation, rng *rand.Rand) bool {
	f := &w.tier.faults
	f.down, f.hangs = allNodes, rng.IntN(2) == 0
	if rng.IntN(3) == 0 {
		f.down = 1 << w.anyNode(rng).id
	}
	w.endAfter(rng, 200*time.Millisecond, 3*time.Second, func() { f.down = 0 })
	return true
}

func slowStore(w *simulation, rng *rand.Rand) bool {
	w.tier.faults.slow = time.Duration(10+rng.IntN(300)) * time.Millisecond
	w.endAfter(rng, 200*time.Millisecond, 3*time.Second, func() { w.tier.faults.slow = 0 })
	return true
}

func flakyStore(w *simulation, rng *rand.Rand) bool {
	w.tier.faults.flaky = 0.05 + 0.5*rng.Float64()
	w.endAfter(rng, 500*time.Millisecond, 4*time.Second, func() { w.tier.faults.flaky = 0 })
	return true
}

// toggleTiering disables tiering, which deletes the remote records, and enables it again.
func toggleTiering(w *simulation, rng *rand.Rand) bool {
	w.tier.setTiered(toggledTopic, false)
	w.endAfter(rng, 20*time.Millisecond, 1500*time.Millisecond, func() { w.tier.setTiered(toggledTopic, true) })
	return true
}

// setTiered sets remote.storage.enable. The controller may reject this, for example while all brokers are fenced.
func (t *tier) setTiered(topic string, enable bool) {
	t.w.clients.admin.alter(metadata.TopicResource, topic, "remote.storage.enable", strconv.FormatBool(enable), func(code wire.ErrorCode) {
		t.w.note("remote.storage.enable=%v on %s: %v", enable, topic, code)
	})
}

// uncleanElection stops the followers of the lossy topic until its leader has moved on, and then replaces that leader by
// them. The new leader's log is then usually shorter than the remote log.
func uncleanElection(w *simulation, rng *rand.Rand) bool {
	t := w.newestImage().TopicByName(lossyTopic)
	if t == nil || t.Partition(0).Leader < 0 || slices.ContainsFunc(w.nodes, func(n *node) bool { return n.holdOff }) {
		return false
	}
	mp := t.Partition(0)
	leader := w.node(mp.Leader)
	follower := w.node(mp.Replicas[(slices.Index(mp.Replicas, mp.Leader)+1)%len(mp.Replicas)])
	follower.holdOff = true
	follower.kill("before an unclean election")
	w.endAfter(rng, 1800*time.Millisecond, 3*time.Second, func() {
		leader.holdOff, follower.holdOff = true, false
		leader.kill("for an unclean election")
		follower.startIn(0)
		w.endAfter(rng, 2*time.Second, 3500*time.Millisecond, func() {
			leader.holdOff = false
			leader.startIn(0)
		})
	})
	return true
}

// deleteTieredRecords is deleteRecords for a tiered run, in which the request waits for the controller.
func deleteTieredRecords(w *simulation, rng *rand.Rand) bool {
	t := w.newestImage().TopicByName(shortTopic)
	if t == nil || t.Partition(0).Leader < 0 || w.node(t.Partition(0).Leader).proc == nil {
		return false
	}
	p := w.node(t.Partition(0).Leader).proc
	part, err := p.replicas.FindByID(p.feed.image, t.ID, 0)
	if err != nil || part.Log() == nil || p.pausedUntil > w.now() {
		return false
	}
	before, log := rng.Int64N(max(0, part.HighWatermark())+1), w.tier.of(t, 0)
	if rng.IntN(4) == 0 {
		before = part.HighWatermark()
	}
	log.allow(before)
	p.call(func() {
		_, tiered := part.Remote()
		start, err := part.DeleteRecords(before)
		w.note("DeleteRecords before %d: %d, %v", before, start, err)
		if err == nil && tiered && log.pointer.StartOffset < before {
			w.fail("T5 log start: DeleteRecords before %d succeeded, but the pointer of %v starts at %d", before, log.at, log.pointer.StartOffset)
		}
		p.wakeFetches()
	})
	return true
}

// operate is an operator who repairs damaged objects, and who deletes the records up to a gap between the remote log and the leader's.
// A replica that was down while tiering was enabled can have such a gap. T5 checks that it had already deleted those records.
func (t *tier) operate() {
	t.w.after(time.Second, nil, "operator", t.operate)
	for _, l := range t.logs {
		topic := t.image.TopicByID(l.key.TopicID)
		if (l.topic != toggledTopic && l.topic != shortTopic && l.damage == nil) || topic.Partition(0).Leader < 0 {
			continue
		}
		p := t.w.node(topic.Partition(0).Leader).proc
		if p == nil || p.dead || p.tiering == nil || p.pausedUntil > t.w.now() {
			continue
		}
		if l.damage != nil {
			p.call(func() { t.repair(p, l) })
			continue
		}
		for _, s := range p.tiering.Status(adminapi.StorageStatusQuery{Topic: l.topic}).Partitions {
			if s.Leader && s.Damaged && s.LocalStartOffset > s.RemoteEndOffset {
				p.call(func() {
					part, err := p.replicas.FindByID(p.feed.image, topic.ID, 0)
					if err == nil {
						err = p.tiering.AdvanceStart(part, s.LocalStartOffset)
					}
					t.w.note("closing the gap of %v: %v", l.at, err)
					t.counts.Gaps++
				})
			}
		}
	}
}
