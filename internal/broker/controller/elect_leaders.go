package controller

import (
	"time"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Kinds of election (Kafka's ElectionType).
const (
	electPreferred int8 = 0
	electUnclean   int8 = 1
)

// ElectLeaders performs preferred or unclean leader elections (KIP-183, KIP-460). An unclean election chooses the most
// complete available replica of a leaderless partition, even if records are lost, and waits up to 5 s for running
// brokers to report their log ends. A null topic list means all partitions; the response then lists only those that
// needed an election.
func (c *Controller) ElectLeaders(_ Caller, req *wire.ElectLeadersRequest) (*wire.ElectLeadersResponse, error) {
	for waitedMs := 0; ; waitedMs += uncleanRetryMs {
		if resp, err := c.tryElections(req, waitedMs >= uncleanWaitMs); resp != nil || err != nil {
			return resp, err
		}
		c.machine.Runtime.SleepUnless(nil, uncleanRetryMs*time.Millisecond)
	}
}

// tryElections performs the elections. If any of them must wait and this is not the last attempt, it performs none and
// returns nil.
func (c *Controller) tryElections(req *wire.ElectLeadersRequest, last bool) (*wire.ElectLeadersResponse, error) {
	return decide(c, func(d *decision) (*wire.ElectLeadersResponse, error) {
		d.waitedForLogEnds = last

		resp := &wire.ElectLeadersResponse{}
		if req.TopicPartitions != nil && len(req.TopicPartitions) == 0 {
			return resp, nil
		}

		if req.ElectionType != electPreferred && req.ElectionType != electUnclean {
			apiErr := reject(wire.InvalidRequest, "Unknown election type %d", req.ElectionType)
			resp.ErrorCode = apiErr.code
			d.electNamed(req, resp, func(string, int32) *apiError { return apiErr })
			return resp, nil
		}

		if req.TopicPartitions == nil {
			d.electAll(req.ElectionType, resp)
		} else {
			d.electNamed(req, resp, func(topic string, id int32) *apiError { return d.electOne(req.ElectionType, topic, id) })
		}

		// No election is held while one has to wait, because the next attempt would report it as ELECTION_NOT_NEEDED.
		if d.awaitsLogEnds && !last {
			d.records = nil
			return nil, nil
		}
		if apiErr := d.tooLarge(); apiErr != nil {
			d.records = nil
			resp.ErrorCode, resp.ReplicaElectionResults = apiErr.code, nil
		}
		return resp, nil
	})
}

// electNamed calls elect for each partition in the request.
func (d *decision) electNamed(
	req *wire.ElectLeadersRequest, resp *wire.ElectLeadersResponse, elect func(topic string, id int32) *apiError,
) {
	for i := range req.TopicPartitions {
		t := &req.TopicPartitions[i]
		row := wire.ElectLeadersResponseReplicaElectionResult{Topic: t.Topic}
		for _, id := range t.Partitions {
			row.PartitionResult = append(row.PartitionResult, electionResult(id, elect(t.Topic, id)))
		}
		resp.ReplicaElectionResults = append(resp.ReplicaElectionResults, row)
	}
}

// electAll handles the partitions of all topics that need an election.
func (d *decision) electAll(kind int8, resp *wire.ElectLeadersResponse) {
	for t := range d.image.Topics() {
		row := wire.ElectLeadersResponseReplicaElectionResult{Topic: t.Name}
		for id, p := range t.Partitions() {
			if !electionNotNeeded(kind, p) {
				row.PartitionResult = append(row.PartitionResult, electionResult(id, d.electOne(kind, t.Name, id)))
			}
		}
		resp.ReplicaElectionResults = append(resp.ReplicaElectionResults, row)
	}
}

func electionResult(id int32, apiErr *apiError) wire.ElectLeadersResponsePartitionResult {
	row := wire.ElectLeadersResponsePartitionResult{PartitionId: id}
	row.ErrorCode, row.ErrorMessage = apiErr.codeAndMessage()
	return row
}

// electionNotNeeded reports whether the partition already has the leader that the election
// would choose.
func electionNotNeeded(kind int8, p *metadata.Partition) bool {
	if kind == electUnclean {
		return p.Leader != metadata.NoLeader
	}
	return p.Leader == p.Replicas[0]
}

// electOne adds the record for one election, or returns an error.
func (d *decision) electOne(kind int8, topic string, id int32) *apiError {
	t := d.image.TopicByName(topic)
	if t == nil {
		return reject(wire.UnknownTopicOrPartition, "No such topic as %s", topic)
	}
	p := t.Partition(id)
	switch {
	case p == nil:
		return reject(wire.UnknownTopicOrPartition, "No such partition as %s-%d", topic, id)
	case electionNotNeeded(kind, p):
		return rejectWithDefaultMessage(wire.ElectionNotNeeded)
	}

	settings := d.electionSettings(topic)
	var change partitionChange
	change.begin(d, settings, t.ID, id, p)
	change.unclean, change.preferred = kind == electUnclean, kind == electPreferred
	change.requested = change.unclean

	record := change.record()
	switch {
	case record != nil:
		d.add(record)
		return nil
	case kind == electPreferred:
		return rejectWithDefaultMessage(wire.PreferredLeaderNotAvailable)
	}
	return rejectWithDefaultMessage(wire.EligibleLeadersNotAvailable)
}
