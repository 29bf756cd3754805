package api

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/quota"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// setQuota sets the quota of the anonymous user, or of the named one. A rate of 0 deletes it.
func (b *dataBroker) setQuota(kind quota.Kind, rate float64, user ...string) {
	b.t.Helper()
	name := append(user, auth.Anonymous.Name)[0]
	entity := []quotaPart{{EntityType: "user", EntityName: &name}}
	b.apply(&wire.ClientQuotaRecord{Entity: entity, Key: kind.Key(), Value: rate, Remove: rate == 0})
}

func (b *dataBroker) enableQuotas() {
	b.api.Quotas = quota.New(quota.Options{Samples: 11, Sample: time.Second, MutationSamples: 11, MutationSample: time.Second})
}

func withQuotas(t *testing.T, test func(t *testing.T, b *dataBroker)) {
	synctest.Test(t, func(t *testing.T) {
		b := newDataBroker(t)
		b.enableQuotas()
		b.topic("t", 2)
		test(t, b)
	})
}

func batchOfSize(bytes int) []byte { return records(strings.Repeat("x", bytes)) }

func (c *client) produceThrottle(bytes int) time.Duration {
	c.t.Helper()
	var resp wire.ProduceResponse
	c.roundTrip(produceTo("t", 0, 1, batchOfSize(bytes)), 12, &resp)
	if code := resp.Responses[0].PartitionResponses[0].ErrorCode; code != wire.None {
		c.t.Errorf("produce: %s", code.Name())
	}
	return time.Duration(resp.ThrottleTimeMs) * time.Millisecond
}

// timeToRespond returns how long a request on the connection takes.
func (c *client) timeToRespond() time.Duration {
	c.t.Helper()
	begin := time.Now()
	c.roundTrip(&wire.ApiVersionsRequest{}, 2, &wire.ApiVersionsResponse{})
	return time.Since(begin)
}

func TestThrottledProducerIsMuted(t *testing.T) {
	withQuotas(t, func(t *testing.T, b *dataBroker) {
		b.setQuota(quota.Produce, 1000)
		c, begin := b.client(), time.Now()
		throttle := c.produceThrottle(15_000)
		if throttle < 5*time.Second || throttle > 5200*time.Millisecond {
			t.Errorf("throttle time: got %v, want 5s to 5.2s", throttle)
		}
		expectEqual(t, time.Since(begin), 0, "time to respond")
		if took := b.client().timeToRespond(); took != 0 {
			t.Errorf("another connection was muted for %v", took)
		}
		if took := c.timeToRespond(); took != throttle {
			t.Errorf("muted for %v, want %v", took, throttle)
		}
		c.produceThrottle(500_000)
		b.setQuota(quota.Produce, 0)
		if took := c.timeToRespond(); took != 0 {
			t.Errorf("muted for %v after the quota was deleted", took)
		}
	})
}

// TestProducersCannotEvadeTheirQuota verifies the rate of clients that never wait voluntarily.
func TestProducersCannotEvadeTheirQuota(t *testing.T) {
	const rate, size = 10_000, 500
	burst := func(c *client, n int) (frames []byte) {
		for range n {
			frames = append(frames, c.encode(produceTo("t", 0, 0, batchOfSize(size)), 12)...)
		}
		return frames
	}
	for name, flood := range map[string]func(b *dataBroker){
		"pipelined with acks=0": func(b *dataBroker) {
			c := b.client()
			c.write(burst(c, 2000))
		},
		"many connections": func(b *dataBroker) {
			for range 15 {
				c := b.client()
				c.write(burst(c, 300))
			}
		},
		"a connection per request": func(b *dataBroker) {
			for i := 0; i < 1000; i++ {
				c := b.client()
				c.write(burst(c, 1))
				synctest.Wait()
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			withQuotas(t, func(t *testing.T, b *dataBroker) {
				b.setQuota(quota.Produce, rate)
				flood(b)
				time.Sleep(30 * time.Second)
				bytes := b.partition("t", 0).HighWatermark() * int64(len(burst(b.client(), 1))-4)
				if ratio := float64(bytes) / 30 / rate; ratio < 0.95 || ratio > 1.05 {
					t.Errorf("the rate is %.3f of the quota", ratio)
				}
			})
		})
	}
}

func TestThrottledFetchIsEmptyAndKeepsItsSession(t *testing.T) {
	withQuotas(t, func(t *testing.T, b *dataBroker) {
		c := b.client()
		session := c.session(12, 0, 1)
		b.setQuota(quota.Fetch, 1000)
		c.produceThrottle(30_000) // larger than the burst
		full := b.client().session(12, 0)
		expectEqual(t, full.SessionId, 0, "full fetch: session ID")
		expectEqual(t, len(full.Responses), 0, "full fetch: topics")
		if full.ThrottleTimeMs < 20_000 {
			t.Errorf("full fetch: got a throttle time of %d ms, want at least 20000", full.ThrottleTimeMs)
		}
		var resp wire.FetchResponse
		c.roundTrip(nextFetch(session.SessionId, 1), 12, &resp)
		requireEqual(t, resp.SessionId, session.SessionId, "incremental fetch: session ID")
		requireEqual(t, resp.ErrorCode, wire.None, "incremental fetch: error")
		requireEqual(t, len(resp.Responses), 0, "incremental fetch: topics")
		requireEqual(t, resp.ThrottleTimeMs/1000, 20, "incremental fetch: throttle time in seconds")
		throttle, begin := time.Duration(resp.ThrottleTimeMs)*time.Millisecond, time.Now()
		c.roundTrip(nextFetch(session.SessionId, 2), 12, &resp)
		expectEqual(t, fmt.Sprint(partitionsIn(&resp)), "[0 data]", "next fetch: partitions")
		expectEqual(t, resp.ThrottleTimeMs, 0, "next fetch: throttle time")
		expectEqual(t, time.Since(begin), throttle, "next fetch: time to respond")
	})
}

func TestConsumerRate(t *testing.T) {
	const rate = 20_000
	for _, reconnect := range []bool{false, true} {
		withQuotas(t, func(t *testing.T, b *dataBroker) {
			c := b.client()
			for range 50 {
				c.produceThrottle(5000)
			}
			b.setQuota(quota.Fetch, rate)
			bytes := 0
			for begin := time.Now(); time.Since(begin) < 30*time.Second; time.Sleep(50 * time.Millisecond) {
				if reconnect {
					c = b.client()
				}
				var resp wire.FetchResponse
				if c.roundTrip(fetchFrom("t", 0, 0), 12, &resp); len(resp.Responses) > 0 {
					bytes += len(resp.Responses[0].Partitions[0].Records)
				}
			}
			if ratio := float64(bytes) / 30 / rate; ratio < 0.94 || ratio > 1.03 { // the headers count too
				t.Errorf("reconnect %v: the rate is %.3f of the quota", reconnect, ratio)
			}
		})
	}
}

// TestThrottledPartitionsTakeTurns uses batches of which the second partition's fit into what the first leaves of a response.
func TestThrottledPartitionsTakeTurns(t *testing.T) {
	for _, client := range []string{"rotating", "fixed", "session"} {
		for _, sizes := range [][]int{{4500, 4500}, {4500, 200}} {
			withQuotas(t, func(t *testing.T, b *dataBroker) {
				c := b.client()
				for i := range 60 {
					c.roundTrip(produceTo("t", int32(i%2), 1, batchOfSize(sizes[i%2])), 12, &wire.ProduceResponse{})
				}
				session := c.session(12, 0, 1).SessionId
				b.setQuota(quota.Fetch, 20_000)
				req := fetchFrom("t", 0, 0)
				parts := append(req.Topics[0].Partitions, fetchFrom("t", 1, 0).Topics[0].Partitions...)
				req.Topics[0].Partitions = parts
				var read [2]int
				for i := range int32(100) {
					switch client {
					case "rotating":
						slices.Reverse(parts)
					case "session":
						req = nextFetch(session, i+1)
					}
					var resp wire.FetchResponse
					c.roundTrip(req, 12, &resp)
					if i < 20 || len(resp.Responses) == 0 {
						continue // the burst, or a withheld response
					}
					for j, p := range resp.Responses[0].Partitions {
						read[p.PartitionIndex] += len(p.Records)
						if client != "session" && p.PartitionIndex != parts[j].Partition {
							t.Fatal("the response is not in the order of the request")
						}
					}
				}
				if 3*min(read[0], read[1]) <= read[0]+read[1] {
					t.Errorf("%s, batches of %v: the partitions returned %v bytes", client, sizes, read)
				}
			})
		}
	}
}

// exhaustRequestQuota puts the anonymous user over its request quota. Requests take no time in a synctest bubble.
func (b *dataBroker) exhaustRequestQuota() {
	b.setQuota(quota.Request, 1)
	l := b.api.Quotas.Table().Limit(quota.Request, auth.Anonymous.Name, "test")
	l.ChargeTime(time.Second, false)
}

func TestRequestQuotaThrottlesResponses(t *testing.T) {
	for _, tc := range []struct {
		req     wire.Request
		version int16
	}{
		{produceTo("t", 0, 1, records("v")), 12}, {fetchFrom("t", 0, 0), 12}, {nextFetch(7, 7), 12}, {&wire.ApiVersionsRequest{}, 2},
		{&wire.MetadataRequest{}, 12}, {&wire.ListOffsetsRequest{}, 7}, {&wire.ShareFetchRequest{}, 1}, {createRequest(), 7},
	} {
		withQuotas(t, func(t *testing.T, b *dataBroker) {
			b.forwarding(func(*wire.EnvelopeRequest) (*wire.EnvelopeResponse, error) {
				resp := wire.CreateTopicsResponse{ThrottleTimeMs: 5}
				data := resp.Append(wire.AppendResponseHeader(nil, wire.APIKeyCreateTopics, 7, 1), 7)
				return &wire.EnvelopeResponse{ResponseData: appendOffset(data, 0)}, nil
			})
			b.exhaustRequestQuota()
			c, resp := b.client(), wire.NewResponse(tc.req.APIKey())
			c.roundTrip(tc.req, tc.version, resp)
			if ms, muted := throttleField(resp).Int(), c.timeToRespond(); ms != 1000 || muted != time.Second {
				t.Errorf("%T: throttle time %d ms, muted for %v", tc.req, ms, muted)
			}
		})
	}
}

func TestWaitingIsNotChargedAsRequestTime(t *testing.T) {
	withQuotas(t, func(t *testing.T, b *dataBroker) {
		b.setQuota(quota.Request, 0.01)
		req := fetchFrom("t", 0, 0)
		req.MaxWaitMs = 5000
		var resp wire.FetchResponse
		if b.client().roundTrip(req, 12, &resp); resp.ThrottleTimeMs != 0 {
			t.Errorf("throttle time %d ms", resp.ThrottleTimeMs)
		}
	})
}

func TestOnlyBrokersAreExemptFromQuotas(t *testing.T) {
	withQuotas(t, func(t *testing.T, b *dataBroker) {
		b.topicOf("r", partitionRecord("r", 0, 1, 1, 2))
		b.client().produce(12, produceTo("r", 0, 1, batchOfSize(5000)))
		b.setQuota(quota.Fetch, 1)
		b.setQuota(quota.Produce, 1)
		b.exhaustRequestQuota()
		var resp wire.FetchResponse
		b.client().roundTrip(followerFetch(0, 0, "r", 0, 0, -1), 17, &resp)
		if got := fmt.Sprint(partitionsIn(&resp)); got != "[0 data]" || resp.ThrottleTimeMs != 0 {
			t.Errorf("follower: %s, throttle time %d ms", got, resp.ThrottleTimeMs)
		}
		b.api.Authorizer = &auth.Authorizer{}
		b.apply(allow(1, int8(auth.Topic), "t", auth.All))
		for _, isBroker := range []bool{false, true} {
			if isBroker {
				b.apply(allow(2, int8(auth.Cluster), auth.ClusterName, auth.ClusterAction))
			}
			c := b.client()
			hello := &wire.ApiVersionsRequest{ClientSoftwareName: wire.NodeSoftwareName, ClientSoftwareVersion: "1"}
			c.roundTrip(hello, 3, &wire.ApiVersionsResponse{})
			if throttle := c.produceThrottle(100); (throttle == 0) != isBroker {
				t.Errorf("CLUSTER_ACTION %v: throttle time %v", isBroker, throttle)
			}
		}
	})
}

// TestForwardedMutationsAreThrottled verifies that the controller charges the client and that the broker mutes it.
func TestForwardedMutationsAreThrottled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, b := newForwardingPair(t)
		for _, node := range []*dataBroker{n.dataBroker, b} {
			node.enableQuotas()
			node.setQuota(quota.Mutation, 10)
		}
		create := func(c *client, name string, partitions int32, version int16) (wire.ErrorCode, int32) {
			req := createRequest()
			req.Topics[0].Name, req.Topics[0].NumPartitions = name, partitions
			var resp wire.CreateTopicsResponse
			c.roundTrip(req, version, &resp)
			return resp.Topics[0].ErrorCode, resp.ThrottleTimeMs
		}
		check := func(what string, code wire.ErrorCode, ms int32, wantCode wire.ErrorCode, wantMs int32) {
			t.Helper()
			if code != wantCode || ms != wantMs {
				t.Errorf("%s: %s after %d ms, want %s after %d ms", what, code.Name(), ms, wantCode.Name(), wantMs)
			}
		}
		c := b.client()
		code, ms := create(c, "a", 111, 7)
		check("burst", code, ms, wire.None, 0)
		code, ms = create(c, "b", 1, 6)
		check("strict", code, ms, wire.ThrottlingQuotaExceeded, 100)
		code, ms = create(b.client(), "b", 1, 5)
		check("permissive", code, ms, wire.None, 200)
		code, ms = create(b.client(), metadata.OffsetsTopic, 1, 7)
		check("coordinator topic", code, ms, wire.None, 0)
		var grown wire.CreatePartitionsResponse
		more := &wire.CreatePartitionsRequest{Topics: []wire.CreatePartitionsRequestCreatePartitionsTopic{{Name: "b", Count: 3}}}
		b.client().roundTrip(more, 3, &grown)
		check("strict growth", grown.Results[0].ErrorCode, grown.ThrottleTimeMs, wire.ThrottlingQuotaExceeded, 200)
		b.client().roundTrip(more, 2, &grown)
		check("permissive growth", grown.Results[0].ErrorCode, grown.ThrottleTimeMs, wire.None, 400)
		var deleted wire.DeleteTopicsResponse
		b.client().roundTrip(&wire.DeleteTopicsRequest{TopicNames: []string{"b"}}, 5, &deleted)
		check("strict deletion", deleted.Responses[0].ErrorCode, deleted.ThrottleTimeMs, wire.ThrottlingQuotaExceeded, 400)
		b.client().roundTrip(&wire.DeleteTopicsRequest{TopicNames: []string{"b"}}, 4, &deleted)
		check("permissive deletion", deleted.Responses[0].ErrorCode, deleted.ThrottleTimeMs, wire.None, 700)
		if took := c.timeToRespond(); took != 100*time.Millisecond {
			t.Errorf("muted for %v", took)
		}
	})
}

// TestAutomaticCreationIsChargedToTheClient verifies this for a broker that creates the topic with its own permissions.
func TestAutomaticCreationIsChargedToTheClient(t *testing.T) {
	n, b := newForwardingPair(t)
	alice := auth.User("alice")
	b.api.Authorizer = &auth.Authorizer{Super: []auth.Principal{alice}}
	n.enableQuotas()
	n.setQuota(quota.Mutation, 0.0001, alice.Name)
	conn, err := b.srv.AttachAs(listenerName, alice)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	c := &client{t: t, c: conn}
	for _, tc := range []struct {
		topic string
		want  wire.ErrorCode
	}{{"first", wire.TopicAlreadyExists}, {"second", wire.None}} {
		req := &wire.MetadataRequest{AllowAutoTopicCreation: true, Topics: []wire.MetadataRequestTopic{{Name: &tc.topic}}}
		c.roundTrip(req, 12, &wire.MetadataResponse{})
		again := createRequest()
		again.Topics[0].Name = tc.topic
		var created wire.CreateTopicsResponse
		if n.client().roundTrip(again, 7, &created); created.Topics[0].ErrorCode != tc.want {
			t.Errorf("creating %s again: %s, want %s", tc.topic, created.Topics[0].ErrorCode.Name(), tc.want.Name())
		}
	}
}

// TestAlterClientQuotas verifies authorization. test/e2e/compat compares the validation errors with Kafka's.
func TestAlterClientQuotas(t *testing.T) {
	n, b := newForwardingPair(t)
	req := &wire.AlterClientQuotasRequest{Entries: []wire.AlterClientQuotasRequestEntryData{{
		Entity: []wire.AlterClientQuotasRequestEntityData{{EntityType: "user"}},
		Ops:    []wire.AlterClientQuotasRequestOpData{{Key: "producer_byte_rate", Value: 1024}},
	}}}
	check := func(want wire.ErrorCode) {
		t.Helper()
		var resp wire.AlterClientQuotasResponse
		if b.client().roundTrip(req, 1, &resp); len(resp.Entries) != 1 || resp.Entries[0].ErrorCode != want {
			t.Errorf("%+v, want %s", resp, want.Name())
		}
	}
	check(wire.None)
	n.api.Authorizer = &auth.Authorizer{}
	n.apply(allow(1, int8(auth.Cluster), auth.ClusterName, auth.ClusterAction), allow(2, int8(auth.Cluster), auth.ClusterName, auth.Alter))
	check(wire.ClusterAuthorizationFailed)
	n.apply(allow(3, int8(auth.Cluster), auth.ClusterName, auth.AlterConfigs))
	check(wire.None)
}

func TestManyWaitingConsumersGetTheirWholeQuota(t *testing.T) {
	withQuotas(t, func(t *testing.T, b *dataBroker) {
		const rate, duration = 2000, 3 * time.Minute
		b.client().produceThrottle(1600)
		b.setQuota(quota.Fetch, rate)

		var fetched atomic.Int64
		var consumers sync.WaitGroup
		end := time.Now().Add(duration)
		for range 30 {
			c := b.client()
			consumers.Go(func() {
				for time.Now().Before(end) {
					var resp wire.FetchResponse
					c.roundTrip(fetchFrom("t", 0, 0), 12, &resp)
					for _, topic := range resp.Responses {
						fetched.Add(int64(len(topic.Partitions[0].Records)))
					}
				}
			})
		}
		consumers.Wait()

		if ratio := float64(fetched.Load()) / duration.Seconds() / rate; ratio < 0.9 || ratio > 1.1 {
			t.Errorf("the rate is %.3f of the quota", ratio)
		}
	})
}
