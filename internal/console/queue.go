package console

import (
	"errors"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/clusterinfo"
	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/failure"
	"github.com/brolga-io/brolga/internal/jsontype"
	"github.com/brolga-io/brolga/internal/manage"
	"github.com/brolga-io/brolga/internal/monitor/sampler"
)

// maxQueuePartitions is the maximum number of partitions for which a share group's state is requested.
const maxQueuePartitions = 200

// waitingRecords returns the number of a share group's records that wait for a retry backoff or a delivery delay.
func waitingRecords(s *sampler.Group) (n int64) {
	for _, c := range s.Commits {
		if c.Queue != nil {
			n += c.Queue.Retrying + c.Queue.Delayed
		}
	}
	return n
}

// queue returns the number of records in each delivery state, for each partition of a share group.
func (c *call) queue() (view.Queue, error) {
	k := c.k
	s, _, err := c.FindGroup(c.pathValue("group"))
	if err != nil {
		return view.Queue{}, err
	}
	if s.Kind != sampler.KindShare {
		return view.Queue{}, failure.Invalid("group", "The group is not a share group.")
	}
	partitions := slices.SortedFunc(maps.Keys(s.Commits), clusterinfo.ComparePartitions)
	partitions = partitions[:min(len(partitions), maxQueuePartitions)]
	var v view.Queue
	var returned map[clusterinfo.TopicPartition]sampler.Returned
	key := sampler.DenialKey{Request: "ReadShareGroupState"}
	if err = k.Denials.Recent(key, k.Now()); err == nil {
		returned, err = k.Returned(c, s.Name, partitions)
		k.Denials.Record(key, k.Now(), err)
	}
	if errors.Is(err, kerr.ClusterAuthorizationFailed) {
		v.Problem = "You need CLUSTER_ACTION on the cluster to see released records."
	} else if err != nil {
		f, _ := failure.Explain(err)
		v.Problem = "Failed to count released records: " + f.Message
	}
	for _, p := range partitions {
		row := manage.QueueRow(p, s.Commits[p])
		r, ok := returned[p]
		if ok {
			row.Again = new(jsontype.Int64(r.Again))
		}
		// The coordinator forgets archived records once the start offset has passed them, so its 0 means nothing.
		if r.GivenUp > 0 && (row.GivenUp == nil || int64(*row.GivenUp) < r.GivenUp) {
			row.GivenUp = new(jsontype.Int64(r.GivenUp))
		}
		v.Partitions = append(v.Partitions, row)
	}
	configs, err := k.DescribeConfigs(c, kmsg.ConfigResourceTypeGroupConfig, []string{s.Name}, []string{"errors.deadletterqueue.topic.name"})
	if err == nil {
		for _, config := range configs[s.Name] {
			if config.Value != nil {
				v.DeadLetters = *config.Value
			}
		}
	}
	return v, nil
}
