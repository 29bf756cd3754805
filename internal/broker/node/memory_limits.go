package node

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/base/fair"
	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/model/metrics"
)

const (
	// memoryWarningPercent of a limit is reported. It is below the usage at which fair.StateBudget starts to reject.
	memoryWarningPercent = 80
	memoryCheckInterval  = time.Second
	// rejectionReportedFor keeps the finding long enough for an alert to fire and an operator to look.
	rejectionReportedFor = 10 * time.Minute
	// memoryLogInterval separates the log lines of one limit, except that the first rejection is logged at once.
	memoryLogInterval = 10 * time.Minute
)

// memoryLimit describes a limit to the operator.
type memoryLimit struct {
	name    string // the label of its metrics
	setting string
	remedy  string // complete sentences
	// grace is how long the usage must stay above memoryWarningPercent to be reported.
	grace time.Duration
	usage func() fair.Usage
	// failover, if set, returns the bytes that the failure of another broker would add.
	failover func() int64
}

// memoryLimits lists the memory limits of the node. Each gets metrics, log lines and the finding health.MemoryLimit.
func (n *Node) memoryLimits() []memoryLimit {
	return []memoryLimit{
		{name: "stored_state", setting: storedStateKey, remedy: storedStateRemedy, usage: n.stored.Usage, failover: n.failoverState},
		// These two follow the load, so a brief peak is not worth a report.
		{name: "clients", setting: clientMemorySetting(n.cfg, fair.HeapTarget()), remedy: clientMemoryRemedy, grace: time.Minute,
			usage: n.accounts.Usage},
		{name: "heap", setting: backstopKey, remedy: backstopRemedy, grace: time.Minute, usage: n.accounts.HeapUsage},
	}
}

// memoryWatch reports memory limits. It is safe for concurrent use.
type memoryWatch struct {
	node   int32
	clock  sched.Clock
	log    *slog.Logger
	limits []*watchedLimit

	mu sync.Mutex // guards the state of the limits
}

type watchedLimit struct {
	memoryLimit
	highSince  time.Time  // zero while the usage is low
	rejectedAt time.Time  // when the latest rejection was noticed
	rejected   fair.Usage // the usage at that time
	loggedAt   time.Time
}

func newMemoryWatch(node int32, clock sched.Clock, log *slog.Logger, limits []memoryLimit) *memoryWatch {
	w := &memoryWatch{node: node, clock: clock, log: log}
	for _, l := range limits {
		w.limits = append(w.limits, &watchedLimit{memoryLimit: l})
	}
	return w
}

// run checks the limits until ctx is done, so that they are logged even if nobody asks for the node's health.
func (w *memoryWatch) run(ctx context.Context) {
	for (sched.Scheduler{Clock: w.clock}).Sleep(ctx, memoryCheckInterval) {
		w.check()
	}
}

// check samples the limits, and logs and returns those that need attention.
func (w *memoryWatch) check() (problems []health.MemoryProblem) {
	w.mu.Lock()
	defer w.mu.Unlock()

	now := w.clock.Now()
	for _, limit := range w.limits {
		usage := limit.usage()
		var failover int64
		if limit.failover != nil && usage.Capacity > 0 {
			failover = limit.failover()
		}

		if usage.Capacity == 0 || usage.Used+failover < usage.Capacity/100*memoryWarningPercent {
			limit.highSince = time.Time{}
		} else if limit.highSince.IsZero() {
			limit.highSince = now
		}

		newRejections := usage.Rejections > limit.rejected.Rejections
		if newRejections {
			if now.Sub(limit.rejectedAt) >= rejectionReportedFor {
				limit.loggedAt = time.Time{} // this is the first rejection in a while, so it is logged at once
			}
			usage.Used = max(usage.Used, usage.LargestUsed) // the largest owner may have been disconnected since
			limit.rejectedAt, limit.rejected = now, usage
		}

		staysHigh := !limit.highSince.IsZero() && now.Sub(limit.highSince) >= limit.grace
		recentlyRejected := now.Sub(limit.rejectedAt) < rejectionReportedFor
		if recentlyRejected {
			usage = limit.rejected // by now, the responsible user may be gone
		} else if !staysHigh {
			continue
		}

		problem := health.MemoryProblem{
			Node: w.node, Limit: limit.name, Setting: limit.setting, Remedy: limit.remedy,
			Used: usage.Used, Capacity: usage.Capacity, Largest: usage.Largest, LargestUsed: usage.LargestUsed, Rejected: recentlyRejected,
			Failover: failover,
		}
		if (newRejections || staysHigh) && now.Sub(limit.loggedAt) >= memoryLogInterval {
			limit.loggedAt = now
			w.log.Warn(problem.Cause()+" "+problem.Remedy, "limit", limit.name)
		}
		problems = append(problems, problem)
	}
	return problems
}

func (w *memoryWatch) metrics() (all []metrics.MemoryLimit) {
	for _, l := range w.limits {
		u := l.usage()
		all = append(all, metrics.MemoryLimit{Name: l.name, Used: u.Used, Capacity: u.Capacity, Rejections: u.Rejections})
	}
	return all
}
