package api

import (
	"time"

	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// DeleteRecords (key 21), versions 0–2.
//
// Moves the log start offset of partitions; -1 stands for the high watermark. The new start offsets are on disk before
// the response. The response waits until every live replica has deleted the records, or until the client's timeout
// expires. Internal, compact-only and protected topics are rejected. If a partition is listed more than once under one
// topic, the last entry wins. If the topic itself is repeated, each of its lists is applied, and the last result is returned.
func (a *API) deleteRecords(c *Call, req *wire.DeleteRecordsRequest) *wire.DeleteRecordsResponse {
	resp := &wire.DeleteRecordsResponse{}
	resp.SetDefaults()

	var moved []*replica.Partition
	topics := make(map[string]int) // index in resp.Topics
	for i := range req.Topics {
		req.Topics[i].Partitions = lastEntries(req.Topics[i].Partitions)
	}
	// The records of tiered partitions are deleted here, concurrently. The loop below handles the other partitions.
	tiered := a.deleteTiered(c, req)

	for i := range req.Topics {
		topic := &req.Topics[i]
		position, seen := topics[topic.Name]
		if !seen {
			position = len(resp.Topics)
			topics[topic.Name] = position
			resp.Topics = append(resp.Topics, wire.DeleteRecordsResponseDeleteRecordsTopicResult{Name: topic.Name})
		}

		for j, entry := range topic.Partitions {
			result := tiered[&topic.Partitions[j]]
			if result == nil {
				result = new(deleteResult)
				result.part, result.start, result.err = a.deleteRecordsBefore(c, topic.Name, entry.PartitionIndex, entry.Offset)
			}
			if result.err == nil {
				moved = append(moved, result.part)
			}
			putDeleted(&resp.Topics[position], wire.DeleteRecordsResponseDeleteRecordsPartitionResult{
				PartitionIndex: entry.PartitionIndex, LowWatermark: result.start, ErrorCode: errorCode(result.err),
			})
		}
	}

	if err := a.Replicas.SaveStartOffsets(moved); err != nil {
		failDeletions(resp, err)
	}

	deadline := time.Now().Add(time.Duration(req.TimeoutMs) * time.Millisecond)
	for i := range resp.Topics {
		topic := &resp.Topics[i]
		for j := range topic.Partitions {
			a.awaitDeleted(c, topic.Name, &topic.Partitions[j], deadline)
		}
	}
	return resp
}

// deleteResult is the result for one entry of a DeleteRecords request.
type deleteResult struct {
	part  *replica.Partition
	start int64
	err   error
}

// deleteTiered processes the entries for tiered partitions concurrently, because each waits for the controller.
func (a *API) deleteTiered(c *Call, req *wire.DeleteRecordsRequest) map[*wire.DeleteRecordsRequestDeleteRecordsPartition]*deleteResult {
	results := map[*wire.DeleteRecordsRequestDeleteRecordsPartition]*deleteResult{}
	var calls []func()
	for _, t := range req.Topics {
		for j := range t.Partitions {
			entry := &t.Partitions[j]
			p, err := a.Replicas.Find(c.Image, t.Name, entry.PartitionIndex)
			if err != nil {
				continue // deleteRecords repeats the lookup and reports the error
			}
			if _, tiered := p.Remote(); tiered {
				result := new(deleteResult)
				results[entry] = result
				calls = append(calls, func() {
					result.part, result.start, result.err = a.deleteRecordsBefore(c, t.Name, entry.PartitionIndex, entry.Offset)
				})
			}
		}
	}

	concurrently(len(calls), func(i int) { calls[i]() })
	return results
}

// noOffset is the low watermark reported for a partition whose deletion failed.
const noOffset int64 = -1

// deleteRecordsBefore deletes the records of a partition below an offset, and returns the partition and its new start offset.
func (a *API) deleteRecordsBefore(c *Call, topic string, number int32, before int64) (*replica.Partition, int64, error) {
	if metadata.InternalTopic(topic) {
		return nil, noOffset, wire.InvalidTopicException
	}

	p, err := a.Replicas.Find(c.Image, topic, number)
	if err != nil {
		return nil, noOffset, err
	}
	start, err := p.DeleteRecords(before)
	return p, start, err
}

// failDeletions sets an error on every successful partition, because its deletion may not be durable. The client can
// retry those in directories that are still online.
func failDeletions(resp *wire.DeleteRecordsResponse, err error) {
	for i := range resp.Topics {
		for j := range resp.Topics[i].Partitions {
			if d := &resp.Topics[i].Partitions[j]; d.ErrorCode == wire.None {
				d.LowWatermark, d.ErrorCode = noOffset, errorCode(err)
			}
		}
	}
}

// awaitDeleted waits until every live replica has deleted the records, or until the client's timeout expires.
func (a *API) awaitDeleted(c *Call, topic string, result *wire.DeleteRecordsResponseDeleteRecordsPartitionResult, deadline time.Time) {
	if result.ErrorCode != wire.None {
		return
	}

	p, err := a.Replicas.Find(c.Image, topic, result.PartitionIndex)
	if err == nil {
		result.LowWatermark, err = p.AwaitLowWatermark(result.LowWatermark, deadline, c.Conn.Stopping())
	}
	result.ErrorCode = errorCode(err)
}

// lastEntries keeps only the last entry for each partition.
func lastEntries(parts []wire.DeleteRecordsRequestDeleteRecordsPartition) []wire.DeleteRecordsRequestDeleteRecordsPartition {
	at := make(map[int32]int, len(parts))
	kept := parts[:0]
	for _, p := range parts {
		if i, again := at[p.PartitionIndex]; again {
			kept[i] = p
			continue
		}
		at[p.PartitionIndex] = len(kept)
		kept = append(kept, p)
	}
	return kept
}

// putDeleted adds a partition's result, or replaces an earlier one.
func putDeleted(t *wire.DeleteRecordsResponseDeleteRecordsTopicResult, p wire.DeleteRecordsResponseDeleteRecordsPartitionResult) {
	for i := range t.Partitions {
		if t.Partitions[i].PartitionIndex == p.PartitionIndex {
			t.Partitions[i] = p
			return
		}
	}
	t.Partitions = append(t.Partitions, p)
}
