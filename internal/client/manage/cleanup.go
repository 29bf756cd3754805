package manage

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/cleanup"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// cleanupTimeout limits the wait for the leaders, so that a dead one does not hold up the description of a topic.
const cleanupTimeout = 3 * time.Second

// TopicCleanup says when the oldest records of a topic will be deleted or compacted, or what prevents that.
type TopicCleanup struct {
	// Reasons has sentences for people, each for the partitions that it names.
	Reasons []string `json:"reasons"`
}

// TopicCleanup asks each leader of a topic once. The result leaves out empty partitions, those on Apache Kafka or an earlier release,
// and all if the user lacks DESCRIBE_CONFIGS.
func (op *Operation) TopicCleanup(name string) (TopicCleanup, error) {
	_, topic, err := op.Manager.FindTopic(op, name)
	if err != nil {
		return TopicCleanup{}, err
	}

	byLeader := map[int32][]int32{}
	for number, partition := range topic.Partitions {
		byLeader[partition.Leader] = append(byLeader[partition.Leader], int32(number))
	}

	ctx, cancel := context.WithTimeout(op, cleanupTimeout)
	defer cancel()
	var all cleanup.Outlook
	var mu sync.Mutex
	var requests sync.WaitGroup
	for leader, partitions := range byLeader {
		requests.Go(func() {
			broker := op.Manager.Client.Broker(int(leader))
			outlook, err := adminapi.Call[cleanup.Outlook](ctx, broker, adminapi.CleanupOperation, adminapi.TopicQuery{Topic: name})

			mu.Lock()
			defer mu.Unlock()
			if err == nil {
				for _, reason := range outlook.Reasons {
					all.Add(reason)
				}
			} else if leader >= 0 && !adminapi.IsUnsupported(err) && !errors.Is(err, wire.TopicAuthorizationFailed) {
				all.Add(cleanup.Reason{Text: "Unknown, because the leader did not respond.", Partitions: partitions})
			}
		})
	}
	requests.Wait()
	return TopicCleanup{all.Lines()}, nil
}

// TopicCleanup is Operation.TopicCleanup for a command.
func (c *Client) TopicCleanup(topic string) (TopicCleanup, error) {
	return c.operation(Target{}).TopicCleanup(topic)
}
