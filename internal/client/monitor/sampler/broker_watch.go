package sampler

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
)

const (
	// brokerCheckInterval is how often the collector contacts each broker.
	brokerCheckInterval = 2 * time.Second
	brokerCheckTimeout  = 3 * time.Second
	// outageFailures is the number of consecutive failed checks that count as an outage.
	outageFailures = 2
)

// watchBrokers records outages until ctx is canceled, and triggers a metadata refresh as soon as a broker is fenced or
// unfenced. It requests no topics, so its cost does not depend on their number.
func (s *Sampler) watchBrokers(ctx context.Context) {
	tick := time.NewTicker(brokerCheckInterval)
	defer tick.Stop()
	clusterFailures, brokerFailures := 0, map[int32]int{}

	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}

		resp, err := s.RequestAny(ctx, newBrokerListRequest())
		meta, batch := s.Meta.Newest.Load(), &history.Batch{}
		switch {
		case err == nil:
			if clusterFailures >= outageFailures {
				batch.Add(history.Event{Kind: history.EventBroker, Status: history.LevelGood, Sentence: "The cluster is reachable again."})
			}
			clusterFailures = 0
			online := resp.(*kmsg.MetadataResponse).Brokers
			if meta == nil || s.Meta.Problem() != nil || !sameOnlineBrokers(meta, online) {
				s.Meta.PollNow()
			}
			brokerFailures = addOutageEvents(batch, brokerFailures, s.pingBrokers(ctx, online))
		case meta != nil: // a cluster that has never been reached has no outage
			if clusterFailures++; clusterFailures == outageFailures {
				batch.Add(history.Event{Kind: history.EventBroker, Status: history.LevelBad,
					Sentence: "The cluster is unreachable: no broker responds."})
			}
		}

		if ctx.Err() != nil {
			return
		}
		batch.At = s.Now()
		s.Store.AddBatch(batch)
	}
}

func newBrokerListRequest() *kmsg.MetadataRequest {
	req := kmsg.NewPtrMetadataRequest()
	req.Topics = []kmsg.MetadataRequestTopic{} // nil would mean all topics
	return req
}

func sameOnlineBrokers(m *clusterinfo.Metadata, online []kmsg.MetadataResponseBroker) bool {
	return len(online) == m.Online() && !slices.ContainsFunc(online, func(b kmsg.MetadataResponseBroker) bool {
		known, _ := m.Broker(b.NodeID)
		return !known.Online
	})
}

// pingBrokers reports which brokers respond. Without a controller quorum, the metadata still lists failed brokers as online.
func (s *Sampler) pingBrokers(ctx context.Context, brokers []kmsg.MetadataResponseBroker) map[int32]bool {
	if len(brokers) == 1 {
		return map[int32]bool{brokers[0].NodeID: true} // it has just returned the list
	}
	ctx, cancel := context.WithTimeout(ctx, brokerCheckTimeout)
	defer cancel()

	responds := make(map[int32]bool, len(brokers))
	var mu sync.Mutex
	var pending sync.WaitGroup
	for _, b := range brokers {
		pending.Go(func() {
			_, err := s.Client.Broker(int(b.NodeID)).RetriableRequest(ctx, newBrokerListRequest())
			mu.Lock()
			defer mu.Unlock()
			responds[b.NodeID] = err == nil
		})
	}
	pending.Wait()
	return responds
}

// addOutageEvents adds events for brokers that have stopped or resumed responding, and returns the updated counts of
// consecutive failures. It ignores brokers that have not responded since they were unfenced.
func addOutageEvents(batch *history.Batch, failures map[int32]int, responds map[int32]bool) map[int32]int {
	updated := make(map[int32]int, len(responds))
	for id, ok := range responds {
		count, known := failures[id]
		event := history.Event{Kind: history.EventBroker, Broker: &id}
		switch {
		case ok:
			updated[id] = 0
			if count >= outageFailures {
				event.Status, event.Sentence = history.LevelGood, fmt.Sprintf("Broker %d is responding again.", id)
				batch.AddBroker(history.BrokerOnline, event)
			}
		case known: // it has responded before
			updated[id] = count + 1
			if count+1 == outageFailures {
				event.Status, event.Sentence = history.LevelBad, fmt.Sprintf("Broker %d is down or unreachable.", id)
				batch.AddBroker(history.BrokerUnresponsive, event)
			}
		}
	}
	return updated
}
