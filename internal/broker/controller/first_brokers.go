package controller

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const (
	// newClusterMs is how long a cluster counts as new after its first broker has registered.
	newClusterMs = 30_000
	// registrationPauseMs is how long a new cluster expects another broker after each registration.
	registrationPauseMs = 3_000
	// firstBrokersPoll is how often a waiting creation checks whether it may proceed.
	firstBrokersPoll = 20 * time.Millisecond
)

// firstBrokers is the soft state with which a new cluster waits for its brokers. They register moments apart, and a topic that
// was created in between would keep too few replicas. The times are those of Runtime.MonotonicMs.
type firstBrokers struct {
	newUntilMs   int64
	awaitUntilMs atomic.Int64 // also read outside the loop
}

// expectMoreBrokers starts, extends or ends the wait when a broker registers. files includes that broker's.
func (d *decision) expectMoreBrokers(caller Caller, id int32, files metadata.Files) {
	nowMs, brokers := d.Runtime.MonotonicMs(), d.image.BrokerCount()
	if brokers == 0 {
		d.firstBrokers.newUntilMs = nowMs + newClusterMs
	}
	if d.image.Broker(id) == nil {
		brokers++
	}

	controllers := max(len(d.Static.Voters()), len(d.Static.BootstrapControllers()))
	singleNode := d.Static.IsStandalone() || (controllers == 1 && brokers == 1 && caller.InProcess)
	// Test brokers always name the factor.
	named := files.Values(config.DefaultFactorKey).Safest != ""

	untilMs := min(nowMs+registrationPauseMs, d.firstBrokers.newUntilMs)
	if singleNode || named || brokers >= metadata.MaxDefaultFactor {
		untilMs = 0
	}
	d.firstBrokers.awaitUntilMs.Store(untilMs)
}

// expectsBrokers reports whether the automatic replication factor may be about to rise. It may be called from any goroutine.
func (m *machine) expectsBrokers() bool {
	return m.Runtime.MonotonicMs() < m.firstBrokers.awaitUntilMs.Load()
}

// AwaitsBrokers reports whether CreateTopics would wait for more brokers of a new cluster before it serves the request.
func (c *Controller) AwaitsBrokers(req *wire.CreateTopicsRequest) bool {
	automatic := func(topic wire.CreateTopicsRequestCreatableTopic) bool {
		return topic.ReplicationFactor == -1 && len(topic.Assignments) == 0
	}
	return c.shard != nil && c.machine.expectsBrokers() && slices.ContainsFunc(req.Topics, automatic)
}
