package inprocess

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// TestObserverLeavesAFrozenController verifies that a broker that fetches metadata from a frozen controller switches to
// another one after a second, although the connection stays open.
func TestObserverLeavesAFrozenController(t *testing.T) {
	RunWithObservers(t, 1, 4, 1, nil, func(c *Cluster) {
		observer := c.Members[3]
		for i := range 6 { // alternate between the leader and the followers
			at := slices.Index(c.Members, c.controller())
			if i%2 == 1 {
				at = (at + 1 + i/2%2) % 3
			}
			m := c.Members[at]
			frozen := c.now()
			m.Pause()
			name := fmt.Sprint("t", i)
			c.createAt(c.Members[(at+1)%3], name)
			created := c.now()
			c.Within(formTimeout, "the topic at the observer", func() error {
				if observer.image().TopicByName(name) == nil {
					return fmt.Errorf("%s is not there", name)
				}
				return nil
			})
			t.Logf("node %d froze, the topic was made %v later, and was at the observer %v after that", m.ID, created-frozen, c.now()-created)
			if late := c.now() - max(created, frozen+time.Second); late > 700*time.Millisecond {
				t.Errorf("the observer was behind for %v", late)
			}
			m.Resume()
			c.AwaitBrokers(4)
			time.Sleep(3 * time.Second)
		}
	})
}

// createAt creates a topic through one broker.
func (c *Cluster) createAt(m *Member, name string) {
	client := c.Client()
	defer client.Close()
	c.Within(formTimeout, "the topic "+name, func() error {
		req := kmsg.NewPtrCreateTopicsRequest()
		topic := kmsg.NewCreateTopicsRequestTopic()
		topic.Topic, topic.NumPartitions, topic.ReplicationFactor = name, 1, 2
		req.Topics = append(req.Topics, topic)
		ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
		defer cancel()
		resp, err := client.Broker(int(m.ID)).Request(ctx, req)
		if err != nil {
			return err
		}
		err = kerr.ErrorForCode(resp.(*kmsg.CreateTopicsResponse).Topics[0].ErrorCode)
		if errors.Is(err, kerr.TopicAlreadyExists) {
			return nil
		}
		return err
	})
}
