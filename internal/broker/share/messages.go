package share

import "github.com/brolga-io/brolga/internal/model/wire"

// Each of the five share state APIs addresses a set of partitions of one group. This file converts their requests and
// responses to and from items.

func initializeItems(req *wire.InitializeShareGroupStateRequest) []item {
	var items []item
	for _, t := range req.Topics {
		for _, p := range t.Partitions {
			items = append(items, item{topic: t.TopicId, partition: p.Partition, stateEpoch: p.StateEpoch, start: p.StartOffset})
		}
	}
	return items
}

func initializeRequest(group string, items []item) *wire.InitializeShareGroupStateRequest {
	req := &wire.InitializeShareGroupStateRequest{GroupId: group}
	for topic, items := range byTopic(items) {
		req.Topics = append(req.Topics, wire.InitializeShareGroupStateRequestInitializeStateData{TopicId: topic,
			Partitions: each(items, func(it *item) wire.InitializeShareGroupStateRequestPartitionData {
				return wire.InitializeShareGroupStateRequestPartitionData{Partition: it.partition, StateEpoch: it.stateEpoch, StartOffset: it.start}
			})})
	}
	return req
}

func initializedItems(resp *wire.InitializeShareGroupStateResponse) []item {
	var items []item
	for _, t := range resp.Results {
		for _, p := range t.Partitions {
			items = append(items, item{topic: t.TopicId, partition: p.Partition, code: p.ErrorCode, message: p.ErrorMessage})
		}
	}
	return items
}

func initializeResponse(items []item) *wire.InitializeShareGroupStateResponse {
	resp := &wire.InitializeShareGroupStateResponse{}
	for topic, items := range byTopic(items) {
		resp.Results = append(resp.Results, wire.InitializeShareGroupStateResponseInitializeStateResult{TopicId: topic,
			Partitions: each(items, func(it *item) wire.InitializeShareGroupStateResponsePartitionResult {
				return wire.InitializeShareGroupStateResponsePartitionResult{Partition: it.partition, ErrorCode: it.code, ErrorMessage: it.message}
			})})
	}
	return resp
}

func readItems(req *wire.ReadShareGroupStateRequest) []item {
	var items []item
	for _, t := range req.Topics {
		for _, p := range t.Partitions {
			items = append(items, item{topic: t.TopicId, partition: p.Partition, leaderEpoch: p.LeaderEpoch})
		}
	}
	return items
}

func readRequest(group string, items []item) *wire.ReadShareGroupStateRequest {
	req := &wire.ReadShareGroupStateRequest{GroupId: group}
	for topic, items := range byTopic(items) {
		req.Topics = append(req.Topics, wire.ReadShareGroupStateRequestReadStateData{TopicId: topic,
			Partitions: each(items, func(it *item) wire.ReadShareGroupStateRequestPartitionData {
				return wire.ReadShareGroupStateRequestPartitionData{Partition: it.partition, LeaderEpoch: it.leaderEpoch}
			})})
	}
	return req
}

func foundItems(resp *wire.ReadShareGroupStateResponse) []item {
	var items []item
	for _, t := range resp.Results {
		for _, p := range t.Partitions {
			it := item{
				topic: t.TopicId, partition: p.Partition, code: p.ErrorCode, message: p.ErrorMessage, stateEpoch: p.StateEpoch, start: p.StartOffset,
			}
			for _, b := range p.StateBatches {
				it.batches = append(it.batches, stateBatch{b.FirstOffset, b.LastOffset, b.DeliveryState, b.DeliveryCount})
			}
			items = append(items, it)
		}
	}
	return items
}

func readResponse(items []item) *wire.ReadShareGroupStateResponse {
	resp := &wire.ReadShareGroupStateResponse{}
	for topic, items := range byTopic(items) {
		resp.Results = append(resp.Results, wire.ReadShareGroupStateResponseReadStateResult{TopicId: topic,
			Partitions: each(items, func(it *item) wire.ReadShareGroupStateResponsePartitionResult {
				row := wire.ReadShareGroupStateResponsePartitionResult{
					Partition: it.partition, ErrorCode: it.code, ErrorMessage: it.message, StateEpoch: it.stateEpoch, StartOffset: it.start,
				}
				for _, b := range it.batches {
					row.StateBatches = append(row.StateBatches, wire.ReadShareGroupStateResponseStateBatch{
						FirstOffset: b.first, LastOffset: b.last, DeliveryState: b.state, DeliveryCount: b.count,
					})
				}
				return row
			})})
	}
	return resp
}

func writeItems(req *wire.WriteShareGroupStateRequest) []item {
	var items []item
	for _, t := range req.Topics {
		for _, p := range t.Partitions {
			it := item{
				topic: t.TopicId, partition: p.Partition, stateEpoch: p.StateEpoch, leaderEpoch: p.LeaderEpoch, start: p.StartOffset,
				complete: p.DeliveryCompleteCount,
			}
			for _, b := range p.StateBatches {
				it.batches = append(it.batches, stateBatch{b.FirstOffset, b.LastOffset, b.DeliveryState, b.DeliveryCount})
			}
			items = append(items, it)
		}
	}
	return items
}

func writeRequest(group string, items []item) *wire.WriteShareGroupStateRequest {
	req := &wire.WriteShareGroupStateRequest{GroupId: group}
	for topic, items := range byTopic(items) {
		req.Topics = append(req.Topics, wire.WriteShareGroupStateRequestWriteStateData{TopicId: topic,
			Partitions: each(items, func(it *item) wire.WriteShareGroupStateRequestPartitionData {
				row := wire.WriteShareGroupStateRequestPartitionData{
					Partition: it.partition, StateEpoch: it.stateEpoch, LeaderEpoch: it.leaderEpoch, StartOffset: it.start,
					DeliveryCompleteCount: it.complete,
				}
				for _, b := range it.batches {
					row.StateBatches = append(row.StateBatches, wire.WriteShareGroupStateRequestStateBatch{
						FirstOffset: b.first, LastOffset: b.last, DeliveryState: b.state, DeliveryCount: b.count,
					})
				}
				return row
			})})
	}
	return req
}

func writtenItems(resp *wire.WriteShareGroupStateResponse) []item {
	var items []item
	for _, t := range resp.Results {
		for _, p := range t.Partitions {
			items = append(items, item{topic: t.TopicId, partition: p.Partition, code: p.ErrorCode, message: p.ErrorMessage})
		}
	}
	return items
}

func writeResponse(items []item) *wire.WriteShareGroupStateResponse {
	resp := &wire.WriteShareGroupStateResponse{}
	for topic, items := range byTopic(items) {
		resp.Results = append(resp.Results, wire.WriteShareGroupStateResponseWriteStateResult{TopicId: topic,
			Partitions: each(items, func(it *item) wire.WriteShareGroupStateResponsePartitionResult {
				return wire.WriteShareGroupStateResponsePartitionResult{Partition: it.partition, ErrorCode: it.code, ErrorMessage: it.message}
			})})
	}
	return resp
}

func deleteItems(req *wire.DeleteShareGroupStateRequest) []item {
	var items []item
	for _, t := range req.Topics {
		for _, p := range t.Partitions {
			items = append(items, item{topic: t.TopicId, partition: p.Partition})
		}
	}
	return items
}

func deleteRequest(group string, items []item) *wire.DeleteShareGroupStateRequest {
	req := &wire.DeleteShareGroupStateRequest{GroupId: group}
	for topic, items := range byTopic(items) {
		req.Topics = append(req.Topics, wire.DeleteShareGroupStateRequestDeleteStateData{TopicId: topic,
			Partitions: each(items, func(it *item) wire.DeleteShareGroupStateRequestPartitionData {
				return wire.DeleteShareGroupStateRequestPartitionData{Partition: it.partition}
			})})
	}
	return req
}

func deletedItems(resp *wire.DeleteShareGroupStateResponse) []item {
	var items []item
	for _, t := range resp.Results {
		for _, p := range t.Partitions {
			items = append(items, item{topic: t.TopicId, partition: p.Partition, code: p.ErrorCode, message: p.ErrorMessage})
		}
	}
	return items
}

func deleteResponse(items []item) *wire.DeleteShareGroupStateResponse {
	resp := &wire.DeleteShareGroupStateResponse{}
	for topic, items := range byTopic(items) {
		resp.Results = append(resp.Results, wire.DeleteShareGroupStateResponseDeleteStateResult{TopicId: topic,
			Partitions: each(items, func(it *item) wire.DeleteShareGroupStateResponsePartitionResult {
				return wire.DeleteShareGroupStateResponsePartitionResult{Partition: it.partition, ErrorCode: it.code, ErrorMessage: it.message}
			})})
	}
	return resp
}

func summaryItems(req *wire.ReadShareGroupStateSummaryRequest) []item {
	var items []item
	for _, t := range req.Topics {
		for _, p := range t.Partitions {
			items = append(items, item{topic: t.TopicId, partition: p.Partition, leaderEpoch: p.LeaderEpoch})
		}
	}
	return items
}

func summaryRequest(group string, items []item) *wire.ReadShareGroupStateSummaryRequest {
	req := &wire.ReadShareGroupStateSummaryRequest{GroupId: group}
	for topic, items := range byTopic(items) {
		req.Topics = append(req.Topics, wire.ReadShareGroupStateSummaryRequestReadStateSummaryData{TopicId: topic,
			Partitions: each(items, func(it *item) wire.ReadShareGroupStateSummaryRequestPartitionData {
				return wire.ReadShareGroupStateSummaryRequestPartitionData{Partition: it.partition, LeaderEpoch: it.leaderEpoch}
			})})
	}
	return req
}

func summarizedItems(resp *wire.ReadShareGroupStateSummaryResponse) []item {
	var items []item
	for _, t := range resp.Results {
		for _, p := range t.Partitions {
			items = append(items, item{
				topic: t.TopicId, partition: p.Partition, code: p.ErrorCode, message: p.ErrorMessage,
				stateEpoch: p.StateEpoch, leaderEpoch: p.LeaderEpoch, start: p.StartOffset, complete: p.DeliveryCompleteCount,
			})
		}
	}
	return items
}

func summaryResponse(items []item) *wire.ReadShareGroupStateSummaryResponse {
	resp := &wire.ReadShareGroupStateSummaryResponse{}
	for topic, items := range byTopic(items) {
		resp.Results = append(resp.Results, wire.ReadShareGroupStateSummaryResponseReadStateSummaryResult{TopicId: topic,
			Partitions: each(items, func(it *item) wire.ReadShareGroupStateSummaryResponsePartitionResult {
				return wire.ReadShareGroupStateSummaryResponsePartitionResult{
					Partition: it.partition, ErrorCode: it.code, ErrorMessage: it.message,
					StateEpoch: it.stateEpoch, LeaderEpoch: it.leaderEpoch, StartOffset: it.start, DeliveryCompleteCount: it.complete,
				}
			})})
	}
	return resp
}
