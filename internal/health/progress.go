package health

import (
	"slices"
	"time"
)

// Progress tracks whether a group keeps up with one partition. It is immutable, and its zero value has
// no observations.
//
// The lag of a healthy consumer rises between commits and drops at each one, so neither the lag nor
// the commit rate at an arbitrary moment shows whether it keeps up. Progress therefore compares only
// the backlog that remains at each commit.
type Progress struct {
	at             time.Time // of the latest observation
	committed, end int64
	waitingSince   time.Time // first observation of unread records since the latest commit
	waitingEnd     int64     // the end offset at that time
	produced       time.Time // latest observation of new records
	commits        []commit  // oldest first

	// overdue is the time since the latest commit during which records kept arriving. Idle time does not count, because transaction
	// markers and incomplete batches leave a healthy group with a constant lag. usual is its recent maximum at a commit.
	overdue, usual time.Duration
}

// commit is the state of a partition at an offset commit.
type commit struct {
	at           time.Time
	backlog, end int64
}

const (
	// minCommitSpacing thins out the commits of clients that commit after every poll.
	minCommitSpacing = 4 * time.Second
	// The backlog is growing if it has increased growthSteps times in a row. A step spans up to
	// maxStride commits, so that slow growth is detected too.
	growthSteps = 3
	maxStride   = 4
	// The total increase must exceed minGrowth records and what is produced in growthMargin.
	minGrowth    = 10
	growthMargin = 5 * time.Second
	// activeWindow is how long a partition counts as active after a record was produced to it.
	activeWindow = time.Minute
)

const (
	// StalledAfter is how long a partition may go without a commit while records arrive, unless its consumer is known to commit rarely.
	// It is twice the default commit interval of Kafka Connect, the longest among common clients.
	StalledAfter = 2 * time.Minute
	// CommitPause is the time without a commit that is worth mentioning. Consumers commit every five seconds by default.
	CommitPause = 15 * time.Second
)

// Observe returns the progress after another sample. end must not have been read later than committed.
func (p Progress) Observe(at time.Time, committed, end int64) Progress {
	if p.at.IsZero() || committed < p.committed || end < p.end {
		p = Progress{committed: committed, end: end} // first sample, offset reset or truncation
	}
	if !p.waitingSince.IsZero() && p.end-p.waitingEnd >= minGrowth && p.active() {
		p.overdue += min(at.Sub(p.at), activeWindow)
	}
	if committed > p.committed {
		p.waitingSince = time.Time{}
		p.usual = max(p.overdue, p.usual/2)
		p.overdue = 0
		// The commit happened after the previous sample, so this never overestimates the backlog.
		c := commit{at, max(0, p.end-committed), end}
		switch n := len(p.commits); {
		case c.backlog == 0:
			p.commits = nil
		case n == 0 || at.Sub(p.commits[n-1].at) >= minCommitSpacing:
			p.commits = append(slices.Clone(p.commits[max(0, n-growthSteps*maxStride):]), c)
		}
	}
	if end > p.end {
		p.produced = at
	}
	if end > committed && p.waitingSince.IsZero() {
		p.waitingSince, p.waitingEnd = at, end
	}
	p.at, p.committed, p.end = at, committed, end
	return p
}

// Waiting returns how long the partition has had unread records without a commit.
func (p Progress) Waiting() time.Duration {
	if p.waitingSince.IsZero() {
		return 0
	}
	return p.at.Sub(p.waitingSince)
}

func (p Progress) active() bool { return p.at.Sub(p.produced) < activeWindow }

// Paused reports whether records are arriving and the next commit is late.
func (p Progress) Paused() bool { return p.active() && p.overdue >= max(CommitPause, 2*p.usual) }

// Stuck reports whether records have arrived for StalledAfter, and for twice the usual time, without a commit. Only a commit ends this.
func (p Progress) Stuck() bool { return p.overdue >= max(StalledAfter, 2*p.usual) }

// Busy reports whether the consumer is working through a backlog: it commits, but its latest commit has left many records unread.
func (p Progress) Busy() bool {
	n := len(p.commits)
	if n < 2 || p.Waiting() >= max(StalledAfter, 2*p.usual) {
		return false
	}
	return p.commits[n-1].backlog > margin(p.commits[0], p.commits[n-1])
}

// margin returns the largest difference in backlog that can be sampling noise.
func margin(first, last commit) int64 {
	rate := float64(last.end-first.end) / last.at.Sub(first.at).Seconds()
	return max(minGrowth, int64(rate*growthMargin.Seconds()))
}

// CatchUp estimates the time until the backlog is gone, which is 0 if there is none. It returns false if there is a backlog that has not
// fallen over several consecutive commits, or if the next commit is late.
func (p Progress) CatchUp() (time.Duration, bool) {
	n := len(p.commits)
	switch {
	case p.end-p.committed <= minGrowth:
		return 0, true
	case n > 1 && p.Waiting() < 2*p.commits[n-1].at.Sub(p.commits[n-2].at): // on time, however rarely it commits
	case n == 1 || p.Waiting() >= max(CommitPause, 2*p.usual):
		return 0, false
	}
	if !p.Busy() {
		return 0, true
	}
	from := n - 1
	for from > 0 && p.commits[from-1].backlog > p.commits[from].backlog {
		from--
	}
	first, last := p.commits[from], p.commits[n-1]
	drop := first.backlog - last.backlog
	if n-1-from < growthSteps || drop <= margin(first, last) {
		return 0, false
	}
	const longest = 365 * 24 * time.Hour // also prevents an overflow
	estimate := float64(last.at.Sub(first.at)) * float64(last.backlog) / float64(drop)
	return time.Duration(min(estimate, float64(longest))), estimate < float64(longest)
}

// LowestBacklog returns when the backlog was last at its lowest among the recent commits, or the zero time if there is none.
func (p Progress) LowestBacklog() time.Time {
	var lowest commit
	for i, c := range p.commits {
		if i == 0 || c.backlog <= lowest.backlog {
			lowest = c
		}
	}
	return lowest.at
}

// Growing reports whether the backlog has grown over several consecutive commits.
func (p Progress) Growing() bool {
	n := len(p.commits)
	if n <= growthSteps || !p.active() {
		return false
	}
	last, previous := p.commits[n-1], p.commits[n-2]
	if previous.backlog-last.backlog > (last.end-previous.end)/2 {
		return false // the drop is too large for sampling noise
	}
	for stride := 1; stride <= maxStride && stride*growthSteps < n; stride *= 2 {
		first := p.commits[n-1-stride*growthSteps]
		noise := margin(first, last)
		growing := last.backlog-first.backlog > noise
		for i := n - 1; growing && i > n-1-stride*growthSteps; i -= stride {
			growing = p.commits[i].backlog-p.commits[i-stride].backlog > noise/(2*growthSteps)
		}
		if growing {
			return true
		}
	}
	return false
}
