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
	s    *Set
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
func (k *isrManager) enqueue(p *Partition) {
	k.mu.Lock()
	k.queue = append(k.queue, p)
	k.mu.Unlock()
	sched.Notify(k.wake)
}

// start starts the manager's goroutine, unless it is already running. It is called when this broker leads a replicated
// partition.
func (k *isrManager) start() {
	if k.s.o.AlterPartition == nil {
		return
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if !k.running && k.s.o.Stepper == nil {
		k.running = true
		k.s.running.Go(k.runISRManager)
	}
}

func (k *isrManager) runISRManager() {
	review := time.NewTicker(max(k.s.o.Replication.LagTimeMax/2, time.Millisecond))
	defer review.Stop()
	unserved := time.NewTicker(max(k.s.o.Replication.SessionTimeout/3, time.Millisecond))
	defer unserved.Stop()
	retry := time.NewTimer(time.Hour)
	retry.Stop()
	defer retry.Stop()
	backoff := sched.Backoff{Min: isrRetryMin, Max: isrRetryMax}

	for {
		select {
		case <-k.s.stop:
			return
		case <-review.C:
			k.s.All((*Partition).reviewFollowers)
			continue
		case <-unserved.C:
			if !k.s.Alive() {
				k.s.All((*Partition).releaseUnservedWrites)
			}
			continue
		case <-k.wake:
		case <-retry.C:
		}

		if k.send() {
			backoff.Reset()
			continue
		}
		retry.Reset(backoff.Next())
	}
}

// send sends the queued changes and reports whether all outcomes are known. Changes with an unknown outcome remain
// queued.
func (k *isrManager) send() (done bool) {
	req, sent := k.buildQueuedRequest()
	if len(sent) == 0 {
		return true
	}
	resp, err := k.s.o.AlterPartition(req)
	return k.handleResponse(sent, resp, err)
}

// buildQueuedRequest builds the request for the queued changes.
func (k *isrManager) buildQueuedRequest() (*wire.AlterPartitionRequest, []sentChange) {
	k.mu.Lock()
	queue := k.queue
	k.queue = nil
	k.mu.Unlock()
	slices.SortFunc(queue, comparePartitions)
	return k.request(queue)
}

// handleResponse processes an AlterPartition response or error, and reports whether all outcomes are known.
func (k *isrManager) handleResponse(sent []sentChange, resp *wire.AlterPartitionResponse, err error) (done bool) {
	if err != nil || resp.ErrorCode != wire.None {
		code := wire.RequestTimedOut
		if err == nil {
			code = resp.ErrorCode
		}
		k.s.log.Info("AlterPartition failed; retrying", "partitions", len(sent), "code", code.Name(), "err", err)
		resp = nil
	}

	codes := errorCodes(resp)
	done = true
	for _, a := range sent {
		code, ok := codes[a.p.key()]
		// A partition that is missing from the response has an unknown outcome, as have all after a failed request.
		if !ok || a.p.handleChangeResult(a.c, code) {
			done = false
			// enqueue would wake the manager at once and so skip the backoff.
			k.mu.Lock()
			k.queue = append(k.queue, a.p)
			k.mu.Unlock()
		}
	}
	return done
}

// sentChange is an ISR change included in a request.
type sentChange struct {
	p *Partition
	c *isrChange
}

// request builds the request for the partitions whose change is still pending.
func (k *isrManager) request(queue []*Partition) (*wire.AlterPartitionRequest, []sentChange) {
	req := &wire.AlterPartitionRequest{}
	req.SetDefaults()
	req.BrokerId, req.BrokerEpoch = k.s.o.BrokerID, k.s.o.BrokerEpoch()

	topics := map[wire.UUID]int{}
	seen := map[*Partition]bool{}
	var sent []sentChange
	for _, p := range queue {
		p.mu.Lock()
		c := p.pending
		due := c != nil && !c.settled && !c.withdrawn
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

		d := wire.AlterPartitionRequestPartitionData{PartitionIndex: p.number, LeaderEpoch: c.leaderEpoch,
			PartitionEpoch: c.partitionEpoch, NewIsrWithEpochs: c.isr, ReplacesLeader: c.resigns}
		req.Topics[i].Partitions = append(req.Topics[i].Partitions, d)
		sent = append(sent, sentChange{p, c})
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
