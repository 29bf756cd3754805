package inprocess

import (
	"context"
	"errors"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// TestOpenPortMeansThatTheBrokerServes starts one node before the rest of its quorum.
func TestOpenPortMeansThatTheBrokerServes(t *testing.T) {
	Run(t, 1, 3, nil, func(c *Cluster) {
		for _, m := range c.Members {
			m.Stop()
		}
		connect := func(address string) error {
			conn, err := c.Net.Dial("10.0.2.1", address, time.Second)
			if err == nil {
				conn.Close()
			}
			return err
		}
		first := c.Members[0]
		first.Start()
		time.Sleep(5 * time.Second)
		c.noError(connect(first.controllerAddress()))
		if err := connect(first.Address()); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Fatalf("without a quorum: got %v, want a refusal", err)
		}
		c.Members[1].Start()
		c.Members[2].Start()
		for begin := time.Now(); connect(first.Address()) != nil; {
			if time.Since(begin) > formTimeout {
				t.Fatal("the port was not opened")
			}
		}
		resp, err := kmsg.NewPtrMetadataRequest().RequestWith(context.Background(), c.Client().SeedBrokers()[0])
		if err != nil || resp.ControllerID != first.ID {
			t.Errorf("the first request: %+v, %v", resp, err)
		}
	})
}
