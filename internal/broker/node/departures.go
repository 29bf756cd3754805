package node

import (
	"encoding/json"
	"slices"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// A broker is flapping if it has come back from being fenced repeatedFencings times within fencingWindow.
const repeatedFencings, fencingWindow = 3, 10 * time.Minute

// diskFailedFormat is the detail of health.DiskFailed.
const diskFailedFormat = "Broker %d has shut itself down: %s."

// departures remembers how often and why brokers have left the cluster. Each node keeps its own record of all, in memory, because a broker
// that is paused does not notice, and one that has exited cannot be asked. It is safe for concurrent use.
type departures struct {
	mu      sync.Mutex
	brokers map[int32]departure
}

// departure is what is known about one broker.
type departure struct {
	activeEpoch int64 // the last epoch in which it was seen unfenced
	fenced      bool
	returns     []time.Time

	failure     string // why the process with failedEpoch has exited, if it has said so
	failedEpoch int64
}

// poll counts the brokers that have been fenced and unfenced within one epoch, which a restart would have changed.
func (d *departures) poll(image *metadata.Image) {
	d.mu.Lock()
	defer d.mu.Unlock()

	current := map[int32]departure{}
	for broker := range image.Brokers() {
		known := d.brokers[broker.ID]
		if !broker.Fenced {
			if known.fenced && known.activeEpoch == broker.Epoch {
				known.returns = append(known.returns, time.Now())
			}
			known.activeEpoch = broker.Epoch
		}
		known.fenced = broker.Fenced
		known.returns = slices.DeleteFunc(known.returns, func(at time.Time) bool { return time.Since(at) > fencingWindow })
		current[broker.ID] = known
	}
	d.brokers = current
}

// recordFailure notes what a broker has sent with announceDiskFailure.
func (d *departures) recordFailure(failure adminapi.DiskFailure) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if known, ok := d.brokers[failure.Broker]; ok {
		known.failure, known.failedEpoch = failure.Error, failure.Epoch
		d.brokers[failure.Broker] = known
	}
}

// addFacts adds the facts about the brokers of an image.
func (d *departures) addFacts(facts *health.Facts, image *metadata.Image) {
	d.mu.Lock()
	defer d.mu.Unlock()

	for broker := range image.Brokers() {
		known := d.brokers[broker.ID]
		if known.failure != "" && known.failedEpoch == broker.Epoch {
			facts.Add(health.DiskFailed, broker.ID, diskFailedFormat, broker.ID, known.failure)
		} else if broker.Fenced && broker.InControlledShutdown {
			facts.Add(health.StoppedCleanly, broker.ID, "Broker %d was asked to shut down, as in a planned restart.", broker.ID)
		}

		// The sentence has no exact count, so that those of all nodes merge into one.
		if len(known.returns) >= repeatedFencings {
			facts.Add(health.BrokerFlapping, broker.ID, "Broker %d has been fenced at least 3 times in the last 10 minutes, without restarting. "+
				"Each time, its partitions are unavailable until other brokers take them over.", broker.ID)
		}
	}
}

// LastWords returns a report with health.DiskFailed if the node is shutting down because of its disk, and no other broker is active to
// report that. Otherwise the report is empty.
func (n *Node) LastWords() health.Report {
	failure := n.diskFailure.Load()
	if failure == nil || len(n.otherBrokers()) > 0 {
		return health.Report{}
	}

	var facts health.Facts
	facts.Add(health.DiskFailed, n.cfg.NodeID(), diskFailedFormat, n.cfg.NodeID(), *failure)
	now := time.Now()
	return health.Evaluate(health.Observations{Now: now, Facts: health.Current[[]health.BrokerFact](facts, now)})
}

// otherBrokers returns the unfenced brokers besides this one.
func (n *Node) otherBrokers() (ids []int32) {
	for broker := range n.Image().Brokers() {
		if broker.ID != n.cfg.NodeID() && !broker.Fenced {
			ids = append(ids, broker.ID)
		}
	}
	return ids
}

// announceDiskFailure tells the other brokers if this one is shutting down because of its disk. It does not delay the handover of the
// leaderships, because the requests are sent in the background.
func (n *Node) announceDiskFailure() {
	failure := n.diskFailure.Load()
	if failure == nil || n.broker == nil {
		return
	}

	arguments, _ := json.Marshal(adminapi.DiskFailure{Broker: n.cfg.NodeID(), Epoch: n.broker.brokerEpoch(), Error: *failure}) // cannot fail
	for _, broker := range n.otherBrokers() {
		n.tasks.Go(func() {
			conns := n.connectBrokers(time.Second)
			defer conns.Close()
			req := &wire.AdminRequest{Operation: adminapi.DiskFailureOperation, Arguments: arguments}
			_ = conns.send(broker, "disk failure", "", req, new(wire.DocumentResponse)) // the log has the error too
		})
	}
}
