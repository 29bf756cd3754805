package simulator

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"time"

	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore/objstoretest"
)

// The additional topics of a tiered run, in which the steady, recreated and short topics are tiered too.
const (
	toggledTopic = "toggled" // tiering is repeatedly disabled and enabled
	lossyTopic   = "lossy"   // two replicas and unclean elections; only its remote records are safe
	plainTopic   = "plain"   // untiered; must stay available while the store is down
)

// tier is the part of a run that concerns tiered storage. It is nil unless Run.Tiered is set.
type tier struct {
	w      *simulation
	rng    *rand.Rand
	params tierParams
	bucket *objstoretest.Bucket
	faults storeFaults
	// The node unmounted sees mountPoint instead of the bucket. Both may be nil.
	unmounted  *node
	mountPoint *objstoretest.Bucket
	// latency is the maximum additional latency of the store, even without faults.
	latency time.Duration
	*remoteLogs
	healedAt   time.Duration // when the faults of the store ended permanently
	counts     TierCounts
	registries []*metrics.Registry // of all processes
}

// tierParams holds the parameters that are derived from the seed.
type tierParams struct {
	objectBytes int   // maximum size of the batches in a remote segment
	cacheBytes  int64 // storage.cache.bytes
	localBytes  int   // local.retention.bytes
	// late means that the steady and short topics are created untiered, and tiered during the run.
	late bool
	// retentionMs applies to the short topic instead of retention.bytes, unless it is 0.
	retentionMs int64
	// outageAtEnd means that the store stays down for a while after all other faults have ended.
	outageAtEnd bool
}

// TierCounts shows how much of tiered storage a run has exercised.
type TierCounts struct {
	Uploads     int // committed remote segments
	Evictions   int // replicas that had evicted records at the end
	RemoteReads int // fetches that returned evicted records
	Lookups     int // timestamp lookups that found an evicted record
	Expirations int // pointer updates that raised the log start offset
	Deletes     int // objects that garbage collection deleted
	Restores    int // attempts to restart a replica from the remote log
	Gaps        int // gaps that the operator has closed
	Repairs     int // damaged objects that the operator has dealt with
}

func (c *TierCounts) add(o TierCounts) {
	*c = TierCounts{c.Uploads + o.Uploads, c.Evictions + o.Evictions, c.RemoteReads + o.RemoteReads, c.Lookups + o.Lookups,
		c.Expirations + o.Expirations, c.Deletes + o.Deletes, c.Restores + o.Restores, c.Gaps + o.Gaps, c.Repairs + o.Repairs}
}

func newTier(w *simulation) *tier {
	rng, segment := w.rng("tier"), w.run.seedParams.segment
	t := &tier{w: w, rng: rng, bucket: new(objstoretest.Bucket), params: tierParams{
		objectBytes: []int{300, 1500, 1 << 20}[rng.IntN(3)],
		cacheBytes:  []int64{24 << 10, 1 << 20, 1 << 20}[rng.IntN(3)],
		localBytes:  []int{1, 1, segment}[rng.IntN(3)],
		late:        rng.IntN(4) == 0,
		retentionMs: []int64{0, 0, 2500}[rng.IntN(3)],
		outageAtEnd: rng.IntN(3) == 0,
	}}
	t.remoteLogs = newRemoteLogs(t)
	return t
}

// tieredSettings are the additional broker settings of a tiered run.
func tieredSettings() []string {
	return []string{
		"remote.log.manager.task.interval.ms=150", "remote.log.manager.task.retry.backoff.ms=50",
		"remote.log.manager.task.retry.backoff.max.ms=400", "remote.log.manager.copier.thread.pool.size=3",
		"remote.log.manager.expiration.thread.pool.size=3", fmt.Sprint("storage.gc.interval.ms=", gcInterval.Milliseconds()),
	}
}

// adjust turns the settings of a topic into those of a tiered run.
func (t *tier) adjust(s *topicSpec) {
	local := strconv.Itoa(t.params.localBytes)
	switch s.name {
	case steadyTopic, shortTopic:
		s.configs["remote.storage.enable"] = strconv.FormatBool(!t.params.late)
	case recreatedTopic:
		s.configs["remote.storage.enable"], s.configs["local.retention.ms"] = "true", "300" // also rolls the active segment
	case toggledTopic:
		s.configs["remote.storage.enable"], s.configs["remote.log.delete.on.disable"] = "true", "true"
	case lossyTopic:
		s.replicas = 2
		s.configs["remote.storage.enable"], s.configs["unclean.leader.election.enable"] = "true", "true"
		s.configs["min.insync.replicas"], s.configs["internal.segment.bytes"] = "1", "500"
	default:
		return
	}
	s.configs["local.retention.bytes"], s.configs["retention.ms"] = local, "-1"
	if s.name == shortTopic {
		s.configs["retention.bytes"] = strconv.Itoa(t.retentionBytes())
		if t.params.retentionMs > 0 {
			s.configs["retention.bytes"], s.configs["retention.ms"] = "-1", fmt.Sprint(t.params.retentionMs)
		}
	}
}

// retentionBytes returns retention.bytes of the short topic, unless it has a time limit.
func (t *tier) retentionBytes() int { return 3 * t.w.run.seedParams.segment }

// load starts the additional clients.
func (t *tier) load() {
	c := t.w.clients
	c.addProducer(toggledTopic, 0, true, true, 0)
	c.addReader(toggledTopic, 0)
	c.addProducer(lossyTopic, 0, false, true, 0)
	c.addReader(lossyTopic, 0)
	s := new(script)
	c.perform(s, func() { t.lookUpTimestamps(s) })
	t.w.after(time.Second, nil, "operator", t.operate)
	if t.params.late {
		for _, name := range []string{steadyTopic, shortTopic} {
			t.w.after(time.Duration(t.rng.Int64N(int64(t.w.run.Span))), nil, "enable tiering", func() { t.setTiered(name, true) })
		}
	}
}
