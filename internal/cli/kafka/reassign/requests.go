package reassign

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// reassignment is the state of a partition that is being reassigned.
type reassignment struct{ replicas, adding, removing []int32 }

// allReassignments returns the reassignments in progress in the whole cluster.
func allReassignments(admin *adminclient.Client) (map[clusterinfo.TopicPartition]reassignment, error) {
	return listReassignments(admin, kmsg.NewPtrListPartitionReassignmentsRequest())
}

// reassignmentsOf returns the reassignments in progress for the given partitions.
func reassignmentsOf(
	admin *adminclient.Client, partitions []clusterinfo.TopicPartition,
) (map[clusterinfo.TopicPartition]reassignment, error) {
	req := kmsg.NewPtrListPartitionReassignmentsRequest()
	req.Topics = []kmsg.ListPartitionReassignmentsRequestTopic{} // a null list would select all partitions
	for _, tp := range partitions {
		t := kmsg.NewListPartitionReassignmentsRequestTopic()
		t.Topic, t.Partitions = tp.Topic, []int32{tp.Partition}
		req.Topics = append(req.Topics, t)
	}
	return listReassignments(admin, req)
}

func listReassignments(
	admin *adminclient.Client, req *kmsg.ListPartitionReassignmentsRequest,
) (map[clusterinfo.TopicPartition]reassignment, error) {
	req.TimeoutMillis = int32(admin.Timeout.Milliseconds())
	resp, err := adminclient.Call[*kmsg.ListPartitionReassignmentsResponse](admin, "listPartitionReassignments", req)
	if err == nil {
		err = java.BrokerError(resp.ErrorCode, resp.ErrorMessage)
	}
	if err != nil {
		return nil, java.ExecutionFailed(err)
	}

	found := map[clusterinfo.TopicPartition]reassignment{}
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			tp := clusterinfo.TopicPartition{Topic: t.Topic, Partition: p.Partition}
			found[tp] = reassignment{replicas: p.Replicas, adding: p.AddingReplicas, removing: p.RemovingReplicas}
		}
	}
	return found, nil
}

// alterReassignments starts reassignments, and returns the errors of the partitions that were rejected. nil replicas cancel the
// reassignment of a partition.
func alterReassignments(
	admin *adminclient.Client, replicas map[clusterinfo.TopicPartition][]int32, allowFactorChange bool,
) (map[clusterinfo.TopicPartition]error, error) {
	req := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	req.TimeoutMillis, req.AllowReplicationFactorChange = int32(admin.Timeout.Milliseconds()), allowFactorChange
	for _, tp := range clusterinfo.SortedPartitions(replicas) {
		if n := len(req.Topics); n == 0 || req.Topics[n-1].Topic != tp.Topic {
			t := kmsg.NewAlterPartitionAssignmentsRequestTopic()
			t.Topic = tp.Topic
			req.Topics = append(req.Topics, t)
		}
		p := kmsg.NewAlterPartitionAssignmentsRequestTopicPartition()
		p.Partition, p.Replicas = tp.Partition, replicas[tp]
		t := &req.Topics[len(req.Topics)-1]
		t.Partitions = append(t.Partitions, p)
	}

	resp, err := adminclient.Call[*kmsg.AlterPartitionAssignmentsResponse](admin, "alterPartitionReassignments", req)
	if err != nil {
		return nil, err
	}

	errs := map[clusterinfo.TopicPartition]error{}
	if err := java.BrokerError(resp.ErrorCode, resp.ErrorMessage); err != nil {
		for tp := range replicas {
			errs[tp] = err
		}
		return errs, nil
	}
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			if err := java.BrokerError(p.ErrorCode, p.ErrorMessage); err != nil {
				errs[clusterinfo.TopicPartition{Topic: t.Topic, Partition: p.Partition}] = err
			}
		}
	}
	return errs, nil
}

// replicasOf returns the replicas of every partition of the given topics, ignoring topics that do not exist.
func replicasOf(a *adminclient.Client, topics []string) (map[clusterinfo.TopicPartition][]int32, error) {
	resp, err := a.Metadata("describeTopics", sortedCompact(topics))
	if err != nil {
		return nil, java.ExecutionFailed(err)
	}

	found := map[clusterinfo.TopicPartition][]int32{}
	for _, t := range resp.Topics {
		if t.Topic == nil || wire.ErrorCode(t.ErrorCode) == wire.UnknownTopicOrPartition {
			continue
		}
		if err := java.BrokerError(t.ErrorCode, nil); err != nil {
			return nil, java.ExecutionFailed(err)
		}
		for _, p := range t.Partitions {
			found[clusterinfo.TopicPartition{Topic: *t.Topic, Partition: p.Partition}] = p.Replicas
		}
	}
	return found, nil
}

// sortedCompact returns a sorted copy without duplicates. It is never nil, which would select all topics in a Metadata request.
func sortedCompact(texts []string) []string {
	texts = slices.Clone(texts)
	slices.Sort(texts)
	return append([]string{}, slices.Compact(texts)...)
}

// mustHaveTopics returns an error for topics without partitions.
func mustHaveTopics(topics []string, replicas map[clusterinfo.TopicPartition][]int32) error {
	for _, topic := range sortedCompact(topics) {
		known := false
		for tp := range replicas {
			known = known || tp.Topic == topic
		}
		if !known {
			return java.ExecutionFailed(java.BrokerError(int16(wire.UnknownTopicOrPartition), kmsg.StringPtr("Topic "+topic+" not found.")))
		}
	}
	return nil
}

// replicaDir is the log directory of a replica, and the one it is being moved to.
type replicaDir struct{ current, future string }

// replicaDirs returns the log directory of each replica. The result also has the other replicas on the same brokers.
func replicaDirs(admin *adminclient.Client, replicas []partitionReplica) (map[partitionReplica]replicaDir, error) {
	var brokers []int32
	for _, r := range replicas {
		brokers = append(brokers, r.broker)
	}
	found := map[partitionReplica]replicaDir{}
	if len(replicas) == 0 {
		return found, nil
	}

	described, err := admin.DescribeLogDirs(adminclient.SortedIDs(brokers))
	if err != nil {
		return nil, java.ExecutionFailed(err)
	}

	for broker, dirs := range described {
		for _, dir := range dirs {
			for _, t := range dir.Topics {
				for _, p := range t.Partitions {
					r := partitionReplica{clusterinfo.TopicPartition{Topic: t.Topic, Partition: p.Partition}, broker}
					at := found[r]
					if p.IsFuture {
						at.future = dir.Dir
					} else {
						at.current = dir.Dir
					}
					found[r] = at
				}
			}
		}
	}
	return found, nil
}

// alterReplicaDirs starts log directory moves and returns the replicas whose move has started. Replicas that their
// broker does not host yet are omitted.
func alterReplicaDirs(admin *adminclient.Client, dirs map[partitionReplica]string) ([]partitionReplica, error) {
	var started []partitionReplica
	for replica, dir := range dirs {
		req := kmsg.NewPtrAlterReplicaLogDirsRequest()
		t := kmsg.NewAlterReplicaLogDirsRequestDirTopic()
		t.Topic, t.Partitions = replica.Topic, []int32{replica.Partition}
		d := kmsg.NewAlterReplicaLogDirsRequestDir()
		d.Dir, d.Topics = dir, append(d.Topics, t)
		req.Dirs = append(req.Dirs, d)

		resp, err := admin.Broker(int(replica.broker)).RetriableRequest(context.Background(), req)
		if err != nil {
			return nil, adminCommandFailed("Failed to alter dir for " + replica.String())
		}

		// The request has one partition, so the response has at most one code.
		code := wire.None
		for _, t := range resp.(*kmsg.AlterReplicaLogDirsResponse).Topics {
			for _, p := range t.Partitions {
				code = wire.ErrorCode(p.ErrorCode)
			}
		}
		switch code {
		case wire.None:
			started = append(started, replica)
		case wire.ReplicaNotAvailable: // the caller retries
		default:
			failed := adminCommandFailed("Failed to alter dir for " + replica.String()).(*java.Exception)
			failed.Cause = java.BrokerError(int16(code), nil)
			return nil, failed
		}
	}

	slices.SortFunc(started, compareReplicas)
	return started, nil
}

func compareReplicas(a, b partitionReplica) int {
	if a.broker != b.broker {
		return int(a.broker) - int(b.broker)
	}
	return clusterinfo.ComparePartitions(a.TopicPartition, b.TopicPartition)
}

// partitionErrors returns a line for each partition that was rejected.
func partitionErrors(errs map[clusterinfo.TopicPartition]error) string {
	var lines []string
	for _, tp := range clusterinfo.SortedPartitions(errs) {
		lines = append(lines, fmt.Sprintf("%s: %s", tp, errs[tp]))
	}
	return strings.Join(lines, "\n")
}
