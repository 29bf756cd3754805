package worker

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched"
)

// routeInterval is how often the leaders are looked up while nothing suggests that they have changed.
const routeInterval = 5 * time.Second

// routes says where the partitions of the topic are. It is immutable, and replaced only if it has changed.
type routes struct {
	topicID    [16]byte
	partitions int
	leaders    map[int32][]int32 // the sorted partitions of each broker that leads any
	brokers    []int32           // the sorted keys of leaders
}

// router keeps the routes of all workers of a process.
type router struct {
	wanted chan struct{} // capacity 1

	mu      sync.Mutex
	current *routes
	asked   time.Time // when the response for current was requested
}

func newRouter() *router { return &router{wanted: make(chan struct{}, 1), current: &routes{}} }

func (r *router) get() *routes {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.current
}

// refresh asks for a lookup soon, without waiting for it.
func (r *router) refresh() { sched.Notify(r.wanted) }

// run looks up the leaders until ctx ends. Lookups overlap, because one may have gone to a broker that hangs.
func (r *router) run(ctx context.Context, client *kgo.Client, topic string, report func(error)) {
	var lookups sync.WaitGroup
	defer lookups.Wait()
	for ctx.Err() == nil {
		lookups.Go(func() {
			if err := r.lookUp(ctx, client, topic); err != nil {
				report(err)
			}
		})

		sched.SleepUnless(ctx.Done(), idleWait)
		select {
		case <-r.wanted:
		case <-time.After(routeInterval):
		case <-ctx.Done():
		}
	}
}

func (r *router) lookUp(ctx context.Context, client *kgo.Client, name string) error {
	asked := time.Now()
	req := kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: &name}}}
	resp, err := req.RequestWith(ctx, client)
	if err != nil {
		return err
	}

	found := &routes{leaders: map[int32][]int32{}}
	for _, topic := range resp.Topics {
		found.topicID, found.partitions, err = topic.TopicID, len(topic.Partitions), kerr.ErrorForCode(topic.ErrorCode)
		for _, p := range topic.Partitions {
			if p.Leader >= 0 {
				found.leaders[p.Leader] = append(found.leaders[p.Leader], p.Partition)
			}
		}
	}
	found.brokers = slices.Sorted(maps.Keys(found.leaders))
	for _, partitions := range found.leaders {
		slices.Sort(partitions)
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	if asked.Before(r.asked) {
		return nil
	}
	r.asked = asked
	if found.topicID != r.current.topicID || !maps.EqualFunc(found.leaders, r.current.leaders, slices.Equal) {
		r.current = found
	}
	return err
}
