package inprocess

import (
	"fmt"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/broker/peer"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// TestMissingTopicsDoNotBlockConnections sends each request that creates a topic as a side effect while no controller can do so.
func TestMissingTopicsDoNotBlockConnections(t *testing.T) {
	none := []wire.StreamsGroupHeartbeatRequestTaskIds{}
	requests := []struct {
		topic   string
		version int16
		req     wire.Request
		resp    wire.Message
	}{
		{"new", 12, &wire.MetadataRequest{AllowAutoTopicCreation: true, Topics: []wire.MetadataRequestTopic{{Name: new("new")}}},
			new(wire.MetadataResponse)},
		{metadata.TransactionTopic, 6, &wire.FindCoordinatorRequest{KeyType: 1, CoordinatorKeys: []string{"a", "b", "c"}},
			new(wire.FindCoordinatorResponse)},
		{"store", 0, &wire.StreamsGroupHeartbeatRequest{
			GroupId: "g", MemberId: "m", ActiveTasks: none, StandbyTasks: none, WarmupTasks: none,
			Topology: &wire.StreamsGroupHeartbeatRequestTopology{Subtopologies: []wire.StreamsGroupHeartbeatRequestSubtopology{
				{SourceTopics: []string{"t"}, StateChangelogTopics: []wire.StreamsGroupHeartbeatRequestTopicInfo{{Name: "store"}}},
			}},
		}, new(wire.StreamsGroupHeartbeatResponse)},
	}
	for name, fault := range map[string]struct {
		observers  int
		begin, end func(*Member)
	}{
		"dead":             {2, (*Member).Kill, (*Member).Start},
		"frozen":           {2, (*Member).Pause, (*Member).Resume},
		"frozen followers": {0, (*Member).Pause, (*Member).Resume},
	} {
		for _, r := range requests {
			t.Run(name+"/"+r.topic, func(t *testing.T) {
				RunWithObservers(t, 1, 3, fault.observers, []string{"transaction.state.log.num.partitions=1"}, func(c *Cluster) {
					broker := c.Members[2]
					if fault.observers == 0 {
						broker = c.active()
					}
					c.createAssigned("t", []int32{broker.ID})
					c.createAssigned(metadata.OffsetsTopic, []int32{broker.ID})
					dial := func(address string, timeout time.Duration) (net.Conn, error) {
						return c.Net.Dial("10.0.2.1", address, timeout)
					}
					conn := peer.NewConn(peer.Options{Dial: dial, RequestTimeout: time.Minute}, func() (string, bool) { return broker.Address(), true })
					defer conn.Close()
					time.Sleep(time.Second)

					victims := slices.DeleteFunc(slices.Clone(c.controllers()), func(m *Member) bool { return m == broker })
					for _, m := range victims {
						fault.begin(m)
					}
					var blocked time.Duration
					for range 40 {
						begin := time.Now()
						c.noError(conn.RoundTrip(r.req, r.version, r.resp))
						blocked += time.Since(begin)
						time.Sleep(time.Second)
					}
					if blocked > 5*time.Second {
						t.Errorf("the connection was blocked for %v", blocked)
					}
					for _, m := range victims {
						fault.end(m)
					}
					c.Within(formTimeout, "the creation", func() error {
						c.noError(conn.RoundTrip(r.req, r.version, r.resp))
						if broker.image().TopicByName(r.topic) == nil {
							return fmt.Errorf("got %+v", r.resp)
						}
						return nil
					})
				})
			})
		}
	}
}

func TestTopicsAreCreatedOnceAFrozenControllerIsReplaced(t *testing.T) {
	RunWithObservers(t, 1, 3, 0, nil, func(c *Cluster) {
		frozen := c.active()
		broker := c.Members[slices.IndexFunc(c.Members, func(m *Member) bool { return m != frozen })]
		dial := func(address string, timeout time.Duration) (net.Conn, error) {
			return c.Net.Dial("10.0.2.1", address, timeout)
		}
		conn := peer.NewConn(peer.Options{Dial: dial, RequestTimeout: time.Minute}, func() (string, bool) { return broker.Address(), true })
		defer conn.Close()
		create := func(topic string) wire.ErrorCode {
			var resp wire.MetadataResponse
			c.noError(conn.RoundTrip(&wire.MetadataRequest{AllowAutoTopicCreation: true, Topics: []wire.MetadataRequestTopic{{Name: &topic}}},
				12, &resp))
			return resp.Topics[0].ErrorCode
		}
		create("before")
		frozen.Pause()
		defer frozen.Resume()
		create("stuck")
		time.Sleep(8 * time.Second)
		if code := create("after"); code != wire.None {
			t.Errorf("the first request got %v", code)
		}
	})
}

// The synctest bubble fails this test if a goroutine is still waiting after the nodes have stopped.
func TestTopicCreationEndsWithTheNode(t *testing.T) {
	Run(t, 1, 3, nil, func(c *Cluster) {
		controller := c.active()
		broker := c.Members[slices.IndexFunc(c.Members, func(m *Member) bool { return m != controller })]
		dial := func(address string, timeout time.Duration) (net.Conn, error) {
			return c.Net.Dial("10.0.2.1", address, timeout)
		}
		conn := peer.NewConn(peer.Options{Dial: dial, RequestTimeout: time.Minute}, func() (string, bool) { return broker.Address(), true })
		defer conn.Close()
		create := func(topic string) {
			req := &wire.MetadataRequest{AllowAutoTopicCreation: true, Topics: []wire.MetadataRequestTopic{{Name: &topic}}}
			c.noError(conn.RoundTrip(req, 12, new(wire.MetadataResponse)))
		}

		c.Net.Delay(controller.Host, broker.Host, 50*time.Millisecond)
		broker.HangDisk() // the broker receives the controller's responses, but no metadata
		create("first")   // times out, so the next creation starts in the background
		create("second")
		time.Sleep(500 * time.Millisecond)
		if controller.image().TopicByName("second") == nil || broker.image().TopicByName("second") != nil {
			c.T.Fatal("only the controller should know the topic")
		}
		broker.Kill()
	})
}
