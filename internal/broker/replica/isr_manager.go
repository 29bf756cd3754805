package replica

import (
	"slices"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// isrManager sends pending ISR changes to the controller, batched and with one request in flight (Kafka's
// AlterPartitionManager). It also checks periodically for lagging replicas.
type isrManager struct {
	set  *Set
	wake chan struct{} // capacity 1

	// mu guards queue and running. It is acquired after Partition.mu, so the queue is taken out before its partitions are
	// locked.
	mu      sync.Mutex
	queue   []*Partition
	running bool
}

// Backoff bounds for retrying a request whose outcome is unknown.
const (
	isrRetryMin = 50 * time.Millisecond
	isrRetryMax = time.Second
)

// enqueue queues a partition with a pending change. It may be called with Partition.mu held.
func (m *isrManager) enqueue(p *Partition) {
	m.mu.Lock()
	m.queue = append(m.queue, p)
	m.mu.Unlock()
	sched.Notify(m.wake)
}

// start starts the manager's goroutine, unless it is already running. It is called when this broker leads a replicated
// partition.
func (m *isrManager) start() {
	if m.set.opts.AlterPartition == nil {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.running && m.set.opts.Stepper == nil {
		m.running = true
		m.set.running.Go(m.runISRManager)
	}
}

func (m *isrManager) runISRManager() {
	review := time.NewTicker(max(m.set.opts.Replication.LagTimeMax/2, time.Millisecond))
	defer review.Stop()
	unserved := time.NewTicker(max(m.set.opts.Replication.SessionTimeout/3, time.Millisecond))
	defer unserved.Stop()
	retry := time.NewTimer(time.Hour)
	retry.Stop()
	defer retry.Stop()
	backoff := sched.Backoff{Min: isrRetryMin, Max: isrRetryMax}

	for {
		select {
		case <-m.set.stop:
			return
		case <-review.C:
			m.set.All((*Partition).reviewFollowers)
			continue
		case <-unserved.C:
			if !m.set.Alive() {
				m.set.All((*Partition).releaseUnservedWrites)
			}
			continue
		case <-m.wake:
		case <-retry.C:
		}

		if m.send() {
			backoff.Reset()
			continue
		}
		retry.Reset(backoff.Next())
	}
}

// send sends the queued changes and reports whether all outcomes are known. Changes with an unknown outcome remain
// queued.
func (m *isrManager) send() (done bool) {
	req, sent := m.buildQueuedRequest()
	if len(sent) == 0 {
		return true
	}
	resp, err := m.set.opts.AlterPartition(req)
	return m.handleResponse(sent, resp, err)
}

// buildQueuedRequest builds the request for the queued changes.
func (m *isrManager) buildQueuedRequest() (*wire.AlterPartitionRequest, []sentChange) {
	m.mu.Lock()
	queue := m.queue
	m.queue = nil
	m.mu.Unlock()
	slices.SortFunc(queue, comparePartitions)
	return m.buildRequest(queue)
}

// handleResponse processes an AlterPartition response or error, and reports whether all outcomes are known.
func (m *isrManager) handleResponse(sent []sentChange, resp *wire.AlterPartitionResponse, err error) (done bool) {
	if err != nil || resp.ErrorCode != wire.None {
		code := wire.RequestTimedOut
		if err == nil {
			code = resp.ErrorCode
		}
		m.set.log.Info("AlterPartition failed; retrying", "partitions", len(sent), "code", code.Name(), "err", err)
		resp = nil
	}

	codes := errorCodes(resp)
	done = true
	for _, proposal := range sent {
		code, ok := codes[proposal.p.key()]
		// A partition that is missing from the response has an unknown outcome, as have all after a failed request.
		if !ok || proposal.p.handleChangeResult(proposal.change, code) {
			done = false
			// enqueue would wake the manager at once and so skip the backoff.
			m.mu.Lock()
			m.queue = append(m.queue, proposal.p)
			m.mu.Unlock()
		}
	}
	return done
}

// sentChange is an ISR change included in a request.
type sentChange struct {
	p      *Partition
	change *isrChange
}

// buildRequest builds the request for the partitions whose change is still pending.
func (m *isrManager) buildRequest(queue []*Partition) (*wire.AlterPartitionRequest, []sentChange) {
	req := &wire.AlterPartitionRequest{}
	req.SetDefaults()
	req.BrokerId, req.BrokerEpoch = m.set.opts.BrokerID, m.set.opts.BrokerEpoch()

	topics := map[wire.UUID]int{}
	seen := map[*Partition]bool{}
	var sent []sentChange
	for _, p := range queue {
		p.mu.Lock()
		change := p.pending
		due := change != nil && !change.settled && !change.withdrawn
		p.mu.Unlock()
		if !due || seen[p] {
			continue
		}
		seen[p] = true

		i, ok := topics[p.topic.ID]
		if !ok {
			i = len(req.Topics)
			topics[p.topic.ID] = i
			req.Topics = append(req.Topics, wire.AlterPartitionRequestTopicData{TopicId: p.topic.ID})
		}

		data := wire.AlterPartitionRequestPartitionData{
			PartitionIndex:   p.number,
			LeaderEpoch:      change.leaderEpoch,
			PartitionEpoch:   change.partitionEpoch,
			NewIsrWithEpochs: change.isr,
			ReplacesLeader:   change.resigns,
		}
		req.Topics[i].Partitions = append(req.Topics[i].Partitions, data)
		sent = append(sent, sentChange{p: p, change: change})
	}
	return req, sent
}

// errorCodes returns the response's error codes by partition.
func errorCodes(resp *wire.AlterPartitionResponse) map[partKey]wire.ErrorCode {
	if resp == nil {
		return nil
	}
	codes := make(map[partKey]wire.ErrorCode)
	for i := range resp.Topics {
		t := &resp.Topics[i]
		for j := range t.Partitions {
			codes[partKey{id: t.TopicId, number: t.Partitions[j].PartitionIndex}] = t.Partitions[j].ErrorCode
		}
	}
	return codes
}
