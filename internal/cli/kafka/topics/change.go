package topics

import (
	"cmp"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/java"
)

func (t *topicsTool) alterTopics() error {
	partitions, _, err := t.sizes()
	if err != nil {
		return err
	}
	assignment, err := t.replicaAssignment()
	if err != nil {
		return err
	}

	names, err := t.matchingTopics()
	if err != nil {
		return err
	}
	if err := t.mustExist(len(names)); err != nil || len(names) == 0 {
		return err
	}
	return t.createPartitions(names, partitions, assignment)
}

// createPartitions increases the number of partitions of each topic to count. It returns the first error.
func (t *topicsTool) createPartitions(names []string, count int32, assignment [][]int32) error {
	current, err := t.Metadata("describeTopics", names)
	if err != nil {
		return err
	}

	req := kmsg.NewPtrCreatePartitionsRequest()
	req.TimeoutMillis = int32(t.Timeout.Milliseconds())
	for _, topic := range current.Topics {
		rt := kmsg.NewCreatePartitionsRequestTopic()
		rt.Topic, rt.Count = *topic.Topic, count
		// The option lists all partitions, but the request must only contain the new ones.
		for i := len(topic.Partitions); i < len(assignment); i++ {
			ra := kmsg.NewCreatePartitionsRequestTopicAssignment()
			ra.Replicas = assignment[i]
			rt.Assignment = append(rt.Assignment, ra)
		}
		req.Topics = append(req.Topics, rt)
	}

	resp, err := adminclient.Call[*kmsg.CreatePartitionsResponse](t.Client, "createPartitions", req)
	if err != nil {
		return err
	}

	var failed []error
	for _, r := range resp.Topics {
		failed = append(failed, java.BrokerError(r.ErrorCode, r.ErrorMessage))
	}
	return cmp.Or(failed...)
}

func (t *topicsTool) deleteTopics() error {
	names, err := t.matchingTopics()
	if err != nil {
		return err
	}
	if err := t.mustExist(len(names)); err != nil || len(names) == 0 {
		return err
	}
	_, err = t.DeleteTopics(names)
	return err
}
