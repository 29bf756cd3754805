package api

import "github.com/brolga-io/brolga/internal/model/wire"

// A small request can have a large response, which is built in memory. Its size is estimated from the state that it describes, and
// reserved first. Whatever an estimate misses is charged when the response is complete (memory.Meter.Settle).
const (
	// smallResponseBytes is the estimate up to which a response needs no reservation, and so never waits.
	smallResponseBytes = 64 << 10

	// Estimates of the memory of one entry, both as a struct and encoded.
	partitionCost      = 256
	entryCost          = 1 << 10  // a topic, an ACL or a token
	configResourceCost = 32 << 10 // all keys of a topic, with their synonyms and documentation
	producersCost      = 64 << 10 // the producers of a partition
	// listCost is the estimate for lists whose length is not known cheaply.
	listCost = 1 << 20
)

// reserveResponse waits for the memory of the response to a request.
func (a *API) reserveResponse(c *Call, req wire.Request) error {
	if c.memory == nil {
		return nil
	}
	if bytes := a.responseCost(c, req); bytes > smallResponseBytes {
		return c.reserve(bytes)
	}
	return nil
}

// responseCost estimates the memory of a response beyond what decode reserves for each element of the request.
func (a *API) responseCost(c *Call, req wire.Request) (bytes int64) {
	switch req := req.(type) {
	case *wire.MetadataRequest:
		return metadataCost(c, req)
	case *wire.DescribeLogDirsRequest, *wire.ListPartitionReassignmentsRequest, *wire.ListConfigResourcesRequest:
		return allTopicsCost(c)
	case *wire.DescribeTopicPartitionsRequest:
		return min(allTopicsCost(c), listCost) // it is paginated
	case *wire.DescribeConfigsRequest:
		return int64(len(req.Resources)) * configResourceCost
	case *wire.DescribeAclsRequest:
		return int64(c.Image.ACLIndex().Len()) * entryCost
	case *wire.DescribeDelegationTokenRequest:
		return int64(c.Image.DelegationTokenCount()) * entryCost
	case *wire.DescribeClientQuotasRequest, *wire.DescribeUserScramCredentialsRequest:
		return listCost
	case *wire.DescribeProducersRequest:
		for _, t := range req.Topics {
			bytes += int64(len(t.PartitionIndexes)) * producersCost
		}
		return min(bytes, a.MaxReservation)
	case *wire.ListGroupsRequest:
		return max(a.Groups.Ledger().Total(), listCost)
	case *wire.ListTransactionsRequest:
		return max(a.Transactions.Ledger().Total(), listCost)
	case *wire.DescribeTransactionsRequest:
		return a.Transactions.Ledger().Bytes(req.TransactionalIds...)
	case *wire.DescribeGroupsRequest:
		return a.Groups.Ledger().Bytes(req.Groups...)
	case *wire.ConsumerGroupDescribeRequest:
		return a.Groups.Ledger().Bytes(req.GroupIds...)
	case *wire.ShareGroupDescribeRequest:
		return a.Groups.Ledger().Bytes(req.GroupIds...)
	case *wire.StreamsGroupDescribeRequest:
		return a.Groups.Ledger().Bytes(req.GroupIds...)
	case *wire.DescribeShareGroupOffsetsRequest:
		for _, g := range req.Groups {
			bytes += a.Groups.Ledger().Bytes(g.GroupId)
		}
	case *wire.OffsetFetchRequest:
		bytes = a.Groups.Ledger().Bytes(req.GroupId)
		for _, g := range req.Groups {
			bytes += a.Groups.Ledger().Bytes(g.GroupId)
		}
	}
	return bytes
}

// allTopicsCost estimates the memory of a response that describes every partition.
func allTopicsCost(c *Call) int64 {
	return int64(c.Image.TopicCount())*entryCost + int64(c.Image.PartitionCount())*partitionCost
}

// metadataCost estimates the memory of a Metadata response. It examines the requested topics only if that could make a difference.
func metadataCost(c *Call, req *wire.MetadataRequest) (bytes int64) {
	all := allTopicsCost(c)
	wantsAll := req.Topics == nil || (c.Version == 0 && len(req.Topics) == 0)
	if all <= smallResponseBytes || wantsAll {
		return all
	}

	for _, q := range req.Topics {
		t := c.Image.TopicByID(q.TopicId)
		if t == nil && q.Name != nil {
			t = c.Image.TopicByName(*q.Name)
		}
		if t != nil {
			bytes += int64(t.PartitionCount()) * partitionCost
		}
	}
	return bytes
}
