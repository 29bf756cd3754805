package cluster

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// A node restarts when it joins or leaves the quorum, and it may be the one that has received the request. The response is then
// lost although the change succeeds, so the tool repeats the request and looks at the voters before it reports a failure.

const (
	// probeTimeout limits a query for the state of the quorum.
	probeTimeout = 5 * time.Second
	repeatPause  = 250 * time.Millisecond
)

func (t *quorumTool) addVoter(c *controllerConfig) error {
	return t.changeVoter(c.id, c.directory, true, func(a *adminclient.Client) error {
		req := kmsg.NewPtrAddRaftVoterRequest()
		req.TimeoutMillis = int32(a.Timeout.Milliseconds())
		req.VoterID, req.VoterDirectoryID, req.Listeners = c.id, c.directory, c.listeners
		resp, err := adminclient.Call[*kmsg.AddRaftVoterResponse](a, "addRaftVoter", req)
		if err != nil {
			return err
		}
		return java.BrokerError(resp.ErrorCode, resp.ErrorMessage)
	})
}

func (t *quorumTool) removeVoter(id int32, directory wire.UUID) error {
	return t.changeVoter(id, directory, false, func(a *adminclient.Client) error {
		req := kmsg.NewPtrRemoveRaftVoterRequest()
		req.VoterID, req.VoterDirectoryID = id, directory
		resp, err := adminclient.Call[*kmsg.RemoveRaftVoterResponse](a, "removeRaftVoter", req)
		if err != nil {
			return err
		}
		return java.BrokerError(resp.ErrorCode, resp.ErrorMessage)
	})
}

// changeVoter sends a request that adds or removes a voter. As in Kafka, a change that was unnecessary from the start is an error.
func (t *quorumTool) changeVoter(id int32, directory wire.UUID, add bool, send func(*adminclient.Client) error) error {
	// observed reports whether the quorum shows the node as a voter or, for false, as no voter. A failed query confirms neither.
	observed := func(voter bool) bool {
		q, err := t.admin.WithTimeout(probeTimeout).DescribeQuorum()
		if err != nil {
			return false
		}
		isVoter := slices.ContainsFunc(q.CurrentVoters, func(v adminclient.QuorumReplica) bool {
			return v.ReplicaID == id && v.ReplicaDirectoryID == directory
		})
		return isVoter == voter
	}

	// Once the old state has been seen, the new one proves that the change was made, even if the request has failed.
	var necessary bool
	return t.repeat(func(a *adminclient.Client) error {
		necessary = necessary || observed(!add)
		err := send(a)
		if err != nil && necessary && observed(add) {
			return nil
		}
		return err
	})
}

// unregister removes the registration of a controller that has just left the quorum. A missing registration counts as success even
// on the first call, because the client library repeats a request whose response was lost without telling us.
func (t *quorumTool) unregister(id int32) error {
	return t.repeat(func(a *adminclient.Client) error {
		err := unregisterController(a, id)
		if java.HasCode(err, wire.ControllerIdNotRegistered) {
			return nil
		}
		return err
	})
}

// repeat calls try until it succeeds, fails with a conclusive error, or the client's timeout expires. It also gives up if it cannot
// create a client for the active controller.
func (t *quorumTool) repeat(try func(*adminclient.Client) error) error {
	deadline := time.Now().Add(t.admin.Timeout)
	ctx, cancel := context.WithDeadline(context.Background(), deadline)
	defer cancel()

	for {
		err := try(t.admin.WithTimeout(time.Until(deadline)))
		if !inconclusive(err) || sched.Sleep(ctx, repeatPause) != nil {
			return err
		}

		// The active controller may have changed in the meantime.
		if t.quorum != nil {
			if t.admin, err = t.quorum.FindActive(probeTimeout); err != nil {
				return err
			}
		}
	}
}

// inconclusive reports whether err leaves open what the active controller has decided.
func inconclusive(err error) bool {
	var e *java.Exception
	if !errors.As(err, &e) {
		return false
	}

	disconnected := e.Class == java.ErrorsPackage+"DisconnectException"
	notActive := e.Code == wire.NotLeaderOrFollower || e.Code == wire.NotController
	return disconnected || notActive || e.Code == wire.RequestTimedOut
}
