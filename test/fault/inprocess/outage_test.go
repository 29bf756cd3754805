package inprocess

import (
	"context"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

// leaderRequests sends broker 4 the requests whose responses a replaced leader would get wrong, and returns their errors.
func leaderRequests(t *testing.T, c *Cluster) map[string]error {
	t.Helper()
	b := batch.NewBuilder(batch.NoProducer())
	b.Append(time.Now().UnixMilli(), nil, []byte("x"))
	end := kmsg.NewListOffsetsRequestTopicPartition()
	end.Timestamp = -1
	requests := map[string]kmsg.Request{
		"acks=1": &kmsg.ProduceRequest{Topics: []kmsg.ProduceRequestTopic{
			{Topic: "t", Partitions: []kmsg.ProduceRequestTopicPartition{{Records: b.Build(nil)}}}}},
		"end offset": &kmsg.ListOffsetsRequest{ReplicaID: -1, Topics: []kmsg.ListOffsetsRequestTopic{
			{Topic: "t", Partitions: []kmsg.ListOffsetsRequestTopicPartition{end}}}},
		"committed offset": &kmsg.OffsetFetchRequest{Groups: []kmsg.OffsetFetchRequestGroup{{Group: "g", MemberEpoch: -1}}},
	}
	type outcome struct {
		name string
		err  error
	}
	outcomes := make(chan outcome)
	for name, req := range requests {
		client := c.Client(kgo.MaxVersions(kversion.V3_8_0()), kgo.DisableIdempotentWrite(), kgo.RequiredAcks(kgo.LeaderAck()))
		go func() {
			ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
			defer cancel()
			resp, err := client.SeedBrokers()[3].Request(ctx, req)
			switch resp := resp.(type) {
			case *kmsg.ProduceResponse:
				err = kerr.ErrorForCode(resp.Topics[0].Partitions[0].ErrorCode)
			case *kmsg.ListOffsetsResponse:
				err = kerr.ErrorForCode(resp.Topics[0].Partitions[0].ErrorCode)
			case *kmsg.OffsetFetchResponse:
				err = kerr.ErrorForCode(resp.Groups[0].ErrorCode)
			}
			outcomes <- outcome{name, err}
		}()
	}
	errs := map[string]error{}
	for range requests {
		o := <-outcomes
		errs[o.name] = o.err
	}
	return errs
}

// TestReplacedLeaderWithoutControllers verifies that a leader without a session responds while its followers confirm it, and that their
// recent fetches are not enough once they have another leader.
func TestReplacedLeaderWithoutControllers(t *testing.T) {
	for _, replaced := range []bool{false, true} {
		RunWithObservers(t, 1, 4, 1, nil, func(c *Cluster) {
			c.createAssigned("t", []int32{4, 1, 2})
			c.createAssigned(metadata.OffsetsTopic, []int32{4, 1, 2})
			time.Sleep(time.Second)
			for _, m := range c.Members {
				if m.ID == 4 || !replaced {
					c.Net.CutControllers(m.Host)
				}
			}
			if replaced {
				c.Within(formTimeout, "the election", func() error {
					if c.newestImage().TopicByName("t").Partition(0).Leader == 4 {
						return kerr.LeaderNotAvailable
					}
					return nil
				})
				time.Sleep(100 * time.Millisecond)
			} else {
				time.Sleep(10 * time.Second)
			}
			for name, err := range leaderRequests(t, c) {
				if (err != nil) != replaced {
					t.Errorf("replaced: %v; %s: %v", replaced, name, err)
				}
			}
			c.Net.Heal()
		})
	}
}

// TestReplacedLeaderReleasesWrites verifies that a write which a replaced leader accepts, while the last fetches of its followers are
// still recent, is rejected once they no longer are. The producer would otherwise wait for its request timeout.
func TestReplacedLeaderReleasesWrites(t *testing.T) {
	RunWithObservers(t, 1, 4, 1, nil, func(c *Cluster) {
		c.createAssigned("t", []int32{4, 1, 2})
		client := c.Client(kgo.MaxVersions(kversion.V3_8_0()))
		time.Sleep(time.Second)
		c.Net.CutControllers(c.Members[3].Host)
		b := batch.NewBuilder(batch.NoProducer())
		b.Append(time.Now().UnixMilli(), nil, []byte("x"))
		for code := int16(0); code == 0; time.Sleep(100 * time.Millisecond) {
			begin := time.Now()
			req := &kmsg.ProduceRequest{TimeoutMillis: 30_000, Topics: []kmsg.ProduceRequestTopic{
				{Topic: "t", Partitions: []kmsg.ProduceRequestTopicPartition{{Records: b.Build(nil)}}}}}
			resp, err := client.SeedBrokers()[3].Request(context.Background(), req)
			if err != nil {
				t.Fatal(err)
			}
			code = resp.(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode
			if took := time.Since(begin); code != 0 && (code != kerr.NotLeaderForPartition.Code || took > 5*time.Second) {
				t.Errorf("after %s: %v", took, kerr.ErrorForCode(code))
			}
		}
		c.Net.Heal()
	})
}
