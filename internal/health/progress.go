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

// Observe returns the progress after another sample. end must not have been read later than committed.
func (p Progress) Observe(at time.Time, committed, end int64) Progress {
	if p.at.IsZero() || committed < p.committed || end < p.end {
		p = Progress{committed: committed, end: end} // first sample, offset reset or truncation
	}
	if committed > p.committed {
		p.waitingSince = time.Time{}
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

// Stalled is like Waiting, but returns 0 unless records keep arriving. Transaction markers and aborted
// records can leave a group that has read everything with a constant lag.
func (p Progress) Stalled() time.Duration {
	if p.end-p.waitingEnd < minGrowth || p.at.Sub(p.produced) > activeWindow {
		return 0
	}
	return p.Waiting()
}

// Growing reports whether the backlog has grown over several consecutive commits.
func (p Progress) Growing() bool {
	n := len(p.commits)
	if n <= growthSteps || p.at.Sub(p.produced) > activeWindow {
		return false
	}
	last, previous := p.commits[n-1], p.commits[n-2]
	if previous.backlog-last.backlog > (last.end-previous.end)/2 {
		return false // the drop is too large for sampling noise
	}
	for stride := 1; stride <= maxStride && stride*growthSteps < n; stride *= 2 {
		first := p.commits[n-1-stride*growthSteps]
		rate := float64(last.end-first.end) / last.at.Sub(first.at).Seconds()
		margin := max(minGrowth, int64(rate*growthMargin.Seconds()))
		growing := last.backlog-first.backlog > margin
		for i := n - 1; growing && i > n-1-stride*growthSteps; i -= stride {
			growing = p.commits[i].backlog-p.commits[i-stride].backlog > margin/(2*growthSteps)
		}
		if growing {
			return true
		}
	}
	return false
}
