package kubernetes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/model/metadata"
)

// controller is a voter that the chart has configured.
type controller struct {
	id      int32
	address string
}

// controllerList is a flag in the format of controller.quorum.voters, sorted by node ID.
type controllerList []controller

// Set implements pflag.Value.
func (l *controllerList) Set(text string) error {
	*l = nil
	for entry := range strings.SplitSeq(text, ",") {
		number, address, _ := strings.Cut(entry, "@")
		id, err := strconv.ParseUint(number, 10, 31)
		if _, _, splitErr := net.SplitHostPort(address); err != nil || splitErr != nil {
			return fmt.Errorf("%q is not of the form id@host:port", entry)
		}
		*l = append(*l, controller{int32(id), address})
	}
	slices.SortStableFunc(*l, func(a, b controller) int { return cmp.Compare(a.id, b.id) })
	return nil
}

// String implements pflag.Value.
func (l *controllerList) String() string {
	var entries []string
	for _, c := range *l {
		entries = append(entries, fmt.Sprintf("%d@%s", c.id, c.address))
	}
	return strings.Join(entries, ",")
}

// Type implements pflag.Value.
func (*controllerList) Type() string { return "list" }

func (l *controllerList) ids() (ids []int32) {
	for _, c := range *l {
		ids = append(ids, c.id)
	}
	return ids
}

func (l *controllerList) addresses() (addresses []string) {
	for _, c := range *l {
		addresses = append(addresses, c.address)
	}
	return addresses
}

// quorumClient sends requests to the controller listeners, so that it works before any broker runs.
type quorumClient struct{ client *kgo.Client }

func dialQuorum(s secrets, controllers controllerList) (quorumClient, error) {
	client, err := s.connect(controllers.addresses()...)
	return quorumClient{client}, err
}

func (q quorumClient) close() { q.client.Close() }

// quorumState is the active controller's view of the quorum.
type quorumState struct {
	kmsg.DescribeQuorumResponseTopicPartition
	source *kgo.Broker // the node that responded
}

// voters returns the sorted node IDs of the voters.
func (s *quorumState) voters() (ids []int32) {
	for _, v := range s.CurrentVoters {
		ids = append(ids, v.ReplicaID)
	}
	slices.Sort(ids)
	return ids
}

// describe queries all controllers and returns the response of the active one.
func (q quorumClient) describe(ctx context.Context) (*quorumState, error) {
	const timeout = 3 * time.Second
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	controllers := q.client.SeedBrokers()
	states := make([]*quorumState, len(controllers))
	errs := make([]error, len(controllers))
	var running sync.WaitGroup
	for i, c := range controllers {
		running.Go(func() {
			if states[i], errs[i] = describeQuorum(ctx, c); errs[i] == nil {
				cancel() // the other responses are no longer needed
			}
		})
	}
	running.Wait()

	if i := slices.Index(errs, nil); i >= 0 {
		return states[i], nil
	}
	return nil, fmt.Errorf("no active controller responds: %w", errs[0])
}

// describeQuorum sends DescribeQuorum to one node.
func describeQuorum(ctx context.Context, to *kgo.Broker) (*quorumState, error) {
	req := kmsg.NewPtrDescribeQuorumRequest()
	req.Topics = []kmsg.DescribeQuorumRequestTopic{
		{Topic: metadata.ClusterMetadataTopic, Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{Partition: 0}}},
	}

	resp, err := req.RequestWith(ctx, to)
	switch {
	case err != nil:
		return nil, err
	case resp.ErrorCode != 0:
		return nil, kerr.ErrorForCode(resp.ErrorCode)
	case len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1:
		return nil, errors.New("invalid DescribeQuorum response: expected one partition")
	}

	p := resp.Topics[0].Partitions[0]
	return &quorumState{p, to}, kerr.ErrorForCode(p.ErrorCode)
}

// makeDynamic upgrades kraft.version to 1 (KIP-853), unless that has been done, so that voters can be added and removed.
func (q quorumClient) makeDynamic(ctx context.Context) error {
	state, err := q.describe(ctx)
	if err != nil {
		return err
	}

	req := kmsg.NewPtrUpdateFeaturesRequest()
	const upgrade = 1
	req.FeatureUpdates = []kmsg.UpdateFeaturesRequestFeatureUpdate{{Feature: metadata.KRaftVersion, MaxVersionLevel: 1, UpgradeType: upgrade}}

	resp, err := req.RequestWith(ctx, state.source)
	if err != nil {
		return err
	}
	return responseError(resp.ErrorCode, resp.ErrorMessage)
}

// responseError returns the error for a response's code and message, or nil. It wraps a *kerr.Error.
func responseError(code int16, message *string) error {
	err := kerr.ErrorForCode(code)
	if err == nil || message == nil || *message == "" {
		return err
	}
	return fmt.Errorf("%s (%w)", *message, err)
}
