//go:build integration

package compat

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestAdvertisedAddressPerListener verifies that clients receive the advertised address of the listener that they
// connected to. The lab's containers depend on this.
func TestAdvertisedAddressPerListener(t *testing.T) {
	t.Parallel()
	inside, outside := harness.FreePort(t), harness.FreePort(t)
	listeners := fmt.Sprintf("INSIDE://127.0.0.1:%d,OUTSIDE://127.0.0.1:%d", inside, outside)
	b := harness.Start(t,
		"listeners="+listeners,
		fmt.Sprintf("advertised.listeners=INSIDE://127.0.0.1:%d,OUTSIDE://localhost:%d", inside, outside),
		"listener.security.protocol.map=INSIDE:PLAINTEXT,OUTSIDE:PLAINTEXT",
		"inter.broker.listener.name=INSIDE",
	)
	harness.CreateTopic(t, b.Address, "where", 1)
	for _, tt := range []struct {
		port int32
		host string
	}{{int32(inside), "127.0.0.1"}, {int32(outside), "localhost"}} {
		client := harness.NewFranz(t, fmt.Sprintf("127.0.0.1:%d", tt.port))
		want := fmt.Sprintf("%s:%d", tt.host, tt.port)

		metadata, err := kmsg.NewPtrMetadataRequest().RequestWith(t.Context(), client)
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprintf("%s:%d", metadata.Brokers[0].Host, metadata.Brokers[0].Port); got != want || len(metadata.Brokers) != 1 {
			t.Errorf("Metadata on port %d returned %s", tt.port, got)
		}

		cluster, err := kmsg.NewPtrDescribeClusterRequest().RequestWith(t.Context(), client)
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprintf("%s:%d", cluster.Brokers[0].Host, cluster.Brokers[0].Port); got != want {
			t.Errorf("DescribeCluster on port %d returned %s", tt.port, got)
		}

		find := kmsg.NewPtrFindCoordinatorRequest()
		find.CoordinatorKeys = []string{"group"}
		waittest.Eventually(t, func() error { // the first attempt creates the offsets topic
			resp, err := client.Request(t.Context(), find)
			if err != nil {
				return err
			}
			c := resp.(*kmsg.FindCoordinatorResponse).Coordinators[0]
			if got := fmt.Sprintf("%s:%d", c.Host, c.Port); got != want {
				return fmt.Errorf("FindCoordinator on port %d returned %s (error %d)", tt.port, got, c.ErrorCode)
			}
			return nil
		})
	}
}
