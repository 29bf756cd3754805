package container

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/broker/peer"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const (
	requestTimeout = 2 * time.Second
	retryBackoff   = 200 * time.Millisecond
)

// newRoundTrip returns a function that sends one request to a node on a new connection. A retry benefits from an earlier DNS lookup.
func newRoundTrip() func(address string, req wire.Request, version int16, resp wire.Message) error {
	dialer := &peer.Dialer{LookupHost: net.LookupHost}
	o := peer.Options{ClientID: "container", Dial: dialer.Dial, ConnectTimeout: requestTimeout, RequestTimeout: requestTimeout}
	return func(address string, req wire.Request, version int16, resp wire.Message) error {
		c := peer.NewConn(o, func() (string, bool) { return address, true })
		err := c.RoundTrip(req, version, resp)
		return errors.Join(err, c.Close())
	}
}

const describeControllersVersion = 1

// describeControllers returns the request for a controller's view of its cluster (KIP-919).
func describeControllers() *wire.DescribeClusterRequest {
	const controllers = 2
	req := &wire.DescribeClusterRequest{}
	req.SetDefaults()
	req.EndpointType = controllers
	return req
}

// fetchClusterID requests the cluster ID from each controller in turn, until one responds or ctx is done.
func fetchClusterID(ctx context.Context, addresses []string) (string, error) {
	var lastErr error
	roundTrip := newRoundTrip()
	for {
		for _, address := range addresses {
			var resp wire.DescribeClusterResponse
			err := roundTrip(address, describeControllers(), describeControllersVersion, &resp)
			if err == nil && resp.ErrorCode == wire.None && resp.ClusterId != "" {
				return resp.ClusterId, nil
			}
			lastErr = err
			if err == nil {
				lastErr = resp.ErrorCode
			}
		}

		if sched.Sleep(ctx, retryBackoff) != nil {
			return "", fmt.Errorf("No controller is responding at %s, the address in KAFKA_ZOOKEEPER_CONNECT (%w). The ZooKeeper service must "+
				"also use the brolga/brolga image, which runs a controller instead of ZooKeeper", strings.Join(addresses, ","), lastErr)
		}
	}
}
