package controller

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// An unclean election chooses the replica with the highest leader epoch and end offset, similar to unclean recovery in
// KIP-966. Logs are only stable while the partition has no leader, so the partition first becomes leaderless, its
// brokers then report their log ends, and the election follows. The reports are soft state, which brokers resend
// periodically.

const (
	// uncleanWaitMs is how long an unclean election waits for replicas that have not reported or cannot lead yet.
	uncleanWaitMs = 5000
	// longUncleanWaitFactor extends the wait if the best replica so far is empty, or if the topic does not allow unclean
	// elections.
	longUncleanWaitFactor = 3
	// uncleanRetryMs is the interval at which a pending election is retried.
	uncleanRetryMs = 500
)

// uncleanElection is the election state of a partition during one leaderless epoch.
type uncleanElection struct {
	leaderEpoch int32
	reports     map[int32]logEndReport // by broker
	// sinceMs is when the wait began, that is, when the broker incarnation with epoch firstCandidate became electable.
	// The wait restarts if that incarnation is no longer electable.
	sinceMs, firstCandidate int64
	warned                  bool
}

// logEndReport is the end of a replica's log, as reported by the broker incarnation with brokerEpoch.
type logEndReport struct {
	brokerEpoch int64
	lastEpoch   int32
	end         int64
}

// ReportLogEnds records a broker's log ends for leaderless partitions and triggers the elections that were waiting for
// them. Entries for other partitions or epochs are ignored, so memory use is bounded by the number of replicas.
func (c *Controller) ReportLogEnds(_ Caller, req *wire.ReportLogEndsRequest) (*wire.ReportLogEndsResponse, error) {
	if len(req.Partitions) > wire.MaxLogEnds {
		return &wire.ReportLogEndsResponse{ErrorCode: wire.InvalidRequest}, nil
	}

	return decide(c, func(d *decision) (*wire.ReportLogEndsResponse, error) {
		if _, apiErr := d.brokerAtEpoch(req.BrokerId, req.BrokerEpoch); apiErr != nil {
			return &wire.ReportLogEndsResponse{ErrorCode: apiErr.code}, nil
		}

		changed := false
		for _, e := range req.Partitions {
			key := metadata.PartitionID{TopicID: e.TopicId, Partition: e.Partition}
			if p := d.leaderlessAt(key, e.CurrentLeaderEpoch); p != nil && slices.Contains(p.Replicas, req.BrokerId) {
				reports := d.uncleanElection(key, p).reports
				report := logEndReport{brokerEpoch: req.BrokerEpoch, lastEpoch: e.LastEpoch, end: e.EndOffset}
				changed = changed || reports[req.BrokerId] != report
				reports[req.BrokerId] = report
			}
		}

		if changed {
			d.runBatched((*decision).electLeaderless)
		}
		return &wire.ReportLogEndsResponse{}, nil
	})
}

// leaderlessAt returns a partition if it has no leader and is in the given leader epoch.
func (d *decision) leaderlessAt(key metadata.PartitionID, leaderEpoch int32) *metadata.Partition {
	if t := d.image.TopicByID(key.TopicID); t != nil {
		if p := t.Partition(key.Partition); p != nil && p.Leader == metadata.NoLeader && p.LeaderEpoch == leaderEpoch {
			return p
		}
	}
	return nil
}

// uncleanElection returns the election state for the partition's current leader epoch, and creates it if necessary.
func (d *decision) uncleanElection(key metadata.PartitionID, p *metadata.Partition) *uncleanElection {
	e := d.uncleanElections[key]
	if e == nil || e.leaderEpoch != p.LeaderEpoch {
		e = &uncleanElection{leaderEpoch: p.LeaderEpoch, reports: map[int32]logEndReport{}, firstCandidate: -1}
		d.uncleanElections[key] = e
	}
	return e
}

// forgetUncleanElections drops the state of partitions that have a leader again or were deleted.
func (d *decision) forgetUncleanElections() {
	maps.DeleteFunc(d.uncleanElections, func(key metadata.PartitionID, e *uncleanElection) bool {
		return d.leaderlessAt(key, e.leaderEpoch) == nil
	})
}

// uncleanTimer is the key of the timer for waiting elections.
type uncleanTimer struct{}

// retryElectionsSoon schedules another election attempt for the leaderless partitions within uncleanRetryMs.
func (m *machine) retryElectionsSoon() {
	if m.retryingElections {
		return
	}
	m.retryingElections = true
	m.shard.Schedule(uncleanTimer{}, uncleanRetryMs, func(int64) shard.Result {
		m.retryingElections = false
		m.runBatched((*decision).electLeaderless)
		return shard.Result{}
	})
}

// uncleanCandidate is a replica in an unclean election.
type uncleanCandidate struct {
	id          int32
	brokerEpoch int64
	electable   bool // the replica can be elected immediately
	reachable   bool // the broker is sending heartbeats
	reported    bool
	log         logEndReport
}

// empty reports whether the replica has reported an empty log.
func (a *uncleanCandidate) empty() bool { return a.reported && a.log.end <= 0 }

// outranks reports whether a is a better leader than b. A log of unknown length ranks between empty logs and all others.
func (a *uncleanCandidate) outranks(b *uncleanCandidate) bool {
	switch {
	case a.reported != b.reported:
		return (a.reported && !a.empty()) || b.empty()
	case a.log.lastEpoch != b.log.lastEpoch && a.log.lastEpoch >= 0 && b.log.lastEpoch >= 0:
		return a.log.lastEpoch > b.log.lastEpoch
	}
	return a.log.end > b.log.end // an empty log may have no stored epoch
}

func (a *uncleanCandidate) String() string {
	text := fmt.Sprintf("%d: log end unknown", a.id)
	if a.reported {
		text = fmt.Sprintf("%d: epoch %d, end offset %d", a.id, a.log.lastEpoch, a.log.end)
	}
	if !a.electable {
		text += ", unavailable"
	}
	return text
}

// uncleanCandidates returns the replicas on registered brokers and online directories, in tie-breaking order: the last leader, and
// then the others in the order of the assignment.
func (c *partitionChange) uncleanCandidates(election *uncleanElection) []*uncleanCandidate {
	var all []*uncleanCandidate
	for _, id := range c.replicas {
		b := c.d.image.Broker(id)
		if b == nil || !b.HasOnlineDir(c.directory(id)) {
			continue
		}

		candidate := &uncleanCandidate{id: id, brokerEpoch: b.Epoch, electable: c.acceptable(id), reachable: c.d.sessionAlive(b)}
		if r, ok := election.reports[id]; ok && r.brokerEpoch == b.Epoch { // a broker that has restarted since may have another log
			candidate.reported, candidate.log = true, r
		}

		if id == c.lastLeader() {
			all = slices.Insert(all, 0, candidate)
		} else {
			all = append(all, candidate)
		}
	}
	return all
}

// electUnclean chooses among replicas that may lack records. It is called if the topic or the request allows an unclean
// election, or if the last leader has returned and no replica is known to be complete. It returns metadata.NoLeader if
// the election must wait.
func (c *partitionChange) electUnclean() int32 {
	first := slices.IndexFunc(c.replicas, c.acceptable)
	switch {
	case first < 0:
		return metadata.NoLeader
	case len(c.replicas) == 1:
		c.choice = "the only replica"
		return c.replicas[first]
	case c.from.Leader != metadata.NoLeader:
		// The logs can be compared only after this change has made the partition leaderless.
		c.d.retryElectionsSoon()
		return metadata.NoLeader
	}

	election := c.d.uncleanElection(metadata.PartitionID{TopicID: c.topic, Partition: c.partition}, c.from)
	all := c.uncleanCandidates(election)
	var best *uncleanCandidate // never nil after the loop, because at least one replica is acceptable
	for _, candidate := range all {
		if candidate.electable && (best == nil || candidate.outranks(best)) {
			best = candidate
		}
	}

	if c.mustWait(election, all, best) {
		return metadata.NoLeader
	}

	c.choice = describeCandidates(all)
	return best.id
}

// mustWait reports whether the election of best has to wait for a replica that may be better: one that has not reported, or that
// outranks best but cannot be elected yet. It schedules a retry for an automatic election until the wait has timed out.
func (c *partitionChange) mustWait(election *uncleanElection, all []*uncleanCandidate, best *uncleanCandidate) bool {
	reported := 0
	missing := false
	missingReachable := false
	outranked := false
	for _, candidate := range all {
		better := candidate.reported && !candidate.electable && candidate.outranks(best)
		if candidate.reported {
			reported++
		}
		outranked = outranked || better
		missing = missing || !candidate.reported || better
		missingReachable = missingReachable || (candidate.reachable && (!candidate.reported || better))
	}

	if c.requested { // an explicit request does not wait for brokers that are down
		c.d.awaitsLogEnds = c.d.awaitsLogEnds || missingReachable
		return missingReachable && !c.d.waitedForLogEnds
	}
	if !missing {
		return false
	}

	// The wait is measured from when a replica became electable, and restarts if that incarnation no longer is.
	nowMs := c.d.Runtime.MonotonicMs()
	beganWait := func(a *uncleanCandidate) bool { return a.electable && a.brokerEpoch == election.firstCandidate }
	if !slices.ContainsFunc(all, beganWait) {
		election.sinceMs, election.firstCandidate = nowMs, best.brokerEpoch
	}

	waitMs := cmp.Or(c.d.UncleanWaitMs, uncleanWaitMs)
	if best.empty() || !c.unclean {
		waitMs *= longUncleanWaitFactor
	}
	if nowMs-election.sinceMs < waitMs {
		c.d.retryElectionsSoon()
		return true
	}

	// If unclean elections are disabled, require reports from at least min.insync.replicas logs, and never elect based
	// on a single empty log, whose directory may have been deleted.
	enoughReports := reported >= c.effectiveMinISR() && (reported > 1 || !best.empty())
	if c.unclean || (enoughReports && !outranked) {
		return false
	}

	if !election.warned {
		election.warned = true
		c.d.Log.Warn("Partition remains offline because the available replicas may lack acknowledged records. Start the other replicas, or "+
			"accept the data loss with kafka-leader-election --election-type unclean",
			"topic", c.d.image.TopicByID(c.topic).Name, "partition", c.partition, "replicas", describeCandidates(all))
	}
	return true
}

func describeCandidates(all []*uncleanCandidate) string {
	texts := make([]string, len(all))
	for i, a := range all {
		texts[i] = a.String()
	}
	return strings.Join(texts, "; ")
}

// logUncleanElections logs a warning for each unclean election in the decision's records.
func (d *decision) logUncleanElections() {
	if len(d.choices) == 0 {
		return
	}

	for _, record := range d.records {
		if r, ok := record.(*wire.PartitionChangeRecord); ok && d.choices[r] != "" {
			d.Log.Warn("Unclean leader election: records missing from the new leader are lost", "topic", d.image.TopicByID(r.TopicId).Name,
				"partition", r.PartitionId, "leader", r.Leader, "replicas", d.choices[r])
		}
	}
}
