package cluster

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/launch/proctest"
)

// directoryID returns the ID of a node's metadata directory in a dynamic quorum.
func directoryID(id int) [16]byte { return [16]byte([]byte(fmt.Sprintf("directory-of-n%02d", id))) }

// initialControllers returns the value of --initial-controllers.
func (c *Cluster) initialControllers() string {
	var all []string
	for _, n := range c.Nodes {
		id := directoryID(n.ID)
		all = append(all, fmt.Sprintf("%d@%s:%s", n.ID, n.Controller, base64.RawURLEncoding.EncodeToString(id[:])))
	}
	return strings.Join(all, ",")
}

// RemoveVoter removes a node from the quorum. The node keeps running as a broker.
func (c *Cluster) RemoveVoter(ctx context.Context, client *kgo.Client, n *Node) error {
	req := kmsg.NewPtrRemoveRaftVoterRequest()
	id := proctest.ClusterID
	req.ClusterID, req.VoterID, req.VoterDirectoryID = &id, int32(n.ID), directoryID(n.ID)
	return retry(ctx, kerr.VoterNotFound, func(ctx context.Context) error {
		resp, err := req.RequestWith(ctx, client)
		if err == nil {
			err = kerr.ErrorForCode(resp.ErrorCode)
		}
		return err
	})
}

// AddVoter adds a node to the quorum.
func (c *Cluster) AddVoter(ctx context.Context, client *kgo.Client, n *Node) error {
	host, text, err := net.SplitHostPort(n.Controller)
	if err != nil {
		return err
	}
	port, err := strconv.ParseUint(text, 10, 16)
	if err != nil {
		return err
	}
	req := kmsg.NewPtrAddRaftVoterRequest()
	id := proctest.ClusterID
	req.ClusterID, req.TimeoutMillis, req.VoterID, req.VoterDirectoryID = &id, 10_000, int32(n.ID), directoryID(n.ID)
	listener := kmsg.NewAddRaftVoterRequestListener()
	listener.Name, listener.Host, listener.Port = controllerListener, host, uint16(port)
	req.Listeners = append(req.Listeners, listener)
	return retry(ctx, kerr.DuplicateVoter, func(ctx context.Context) error {
		resp, err := req.RequestWith(ctx, client)
		if err == nil {
			err = kerr.ErrorForCode(resp.ErrorCode)
		}
		return err
	})
}

// retry repeats a request until it succeeds or returns done, which indicates that an earlier attempt succeeded.
func retry(ctx context.Context, done error, attempt func(ctx context.Context) error) error {
	for {
		one, cancel := context.WithTimeout(ctx, 12*time.Second)
		err := attempt(one)
		cancel()
		if err == nil || errors.Is(err, done) {
			return nil
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(300 * time.Millisecond):
		}
	}
}

// Voters returns the voter IDs reported by the active controller.
func (c *Cluster) Voters(ctx context.Context, client *kgo.Client) ([]int32, error) {
	p, err := describeQuorum(ctx, client)
	if err != nil {
		return nil, err
	}
	var all []int32
	for _, v := range p.CurrentVoters {
		all = append(all, v.ReplicaID)
	}
	return all, nil
}

func describeQuorum(ctx context.Context, client *kgo.Client) (*kmsg.DescribeQuorumResponseTopicPartition, error) {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	req := kmsg.NewPtrDescribeQuorumRequest()
	topic := kmsg.NewDescribeQuorumRequestTopic()
	topic.Topic = "__cluster_metadata"
	topic.Partitions = append(topic.Partitions, kmsg.NewDescribeQuorumRequestTopicPartition())
	req.Topics = append(req.Topics, topic)
	resp, err := req.RequestWith(ctx, client)
	if err != nil {
		return nil, err
	}
	if err := kerr.ErrorForCode(resp.ErrorCode); err != nil {
		return nil, err
	}
	if len(resp.Topics) == 0 || len(resp.Topics[0].Partitions) == 0 {
		return nil, errors.New("DescribeQuorum response contains no partition")
	}
	return &resp.Topics[0].Partitions[0], nil
}
