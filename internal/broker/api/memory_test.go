package api

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/broker/memory"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// exhaust takes the overdraft of the test clients' account, and all but about left bytes of its share, until release is called.
func (b *dataBroker) exhaust(left int64) (release func()) {
	b.clientMemory.Store(64 << 20)
	share, overdraft := b.accounts.Open(memory.Owner{}, nil), b.accounts.Open(memory.Owner{}, nil)
	for share.TryReserve(1 << 20) {
	}
	for share.TryReserve(4 << 10) {
	}
	if err := overdraft.Reserve(1 << 20); err != nil {
		b.t.Fatal(err)
	}
	share.Shrink(share.Reserved() - left)
	return func() {
		share.Close()
		overdraft.Close()
	}
}

func wideProduce(topic string, partitions int32, recs []byte) *wire.ProduceRequest {
	req := produceTo(topic, 0, acksAll, recs)
	for i := int32(1); i < partitions; i++ {
		req.TopicData[0].PartitionData = append(req.TopicData[0].PartitionData, wire.ProduceRequestPartitionProduceData{Index: i})
	}
	return req
}

func wideFetch(topic string, partitions int32) *wire.FetchRequest {
	req := nextFetch(0, -1)
	req.Topics = []wire.FetchRequestFetchTopic{{Topic: topic, Partitions: make([]wire.FetchRequestFetchPartition, partitions)}}
	for i := range partitions {
		req.Topics[0].Partitions[i].SetDefaults()
		req.Topics[0].Partitions[i].Partition = i
	}
	return req
}

func TestOnlyLargeRequestsWaitForMemory(t *testing.T) {
	metadata := func(topics ...string) *wire.MetadataRequest {
		req := new(wire.MetadataRequest)
		for _, name := range topics {
			req.Topics = append(req.Topics, wire.MetadataRequestTopic{Name: &name})
		}
		return req
	}
	for _, c := range []struct {
		name    string
		req     wire.Request
		version int16
		left    int64
		waits   bool
	}{
		{"small Produce", produceTo("small", 0, acksAll, records("a")), 9, 0, false},
		{"small Produce of many partitions", wideProduce("small", 500, records("a")), 9, 0, false},
		{"large Produce", produceTo("small", 0, acksAll, records(string(make([]byte, 100_000)))), 9, 0, true},
		{"Produce of many partitions", wideProduce("small", 1000, records("a")), 9, 100 << 10, true},
		{"Produce of more partitions than a run keeps", wideProduce("small", 10_000, records("a")), 9, 1 << 20, true},
		{"small Fetch", wideFetch("small", 10), 12, 0, false},
		{"small Fetch of many partitions", wideFetch("small", 100), 12, 0, true},
		{"Fetch that fits, though its worst case does not", wideFetch("small", 1000), 12, 18 << 20, false},
		{"large Fetch", wideFetch("small", 1000), 12, 100 << 10, true},
		{"Metadata of a small topic", metadata("small"), 9, 0, false},
		{"Metadata of a large topic", metadata("wide"), 9, 0, true},
		{"Metadata of all topics", metadata(), 9, 0, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := newDataBroker(t)
				b.topic("small", 1)
				b.topic("wide", 300)
				time.AfterFunc(time.Second, b.exhaust(c.left))
				begin, client := time.Now(), b.client()
				client.roundTrip(c.req, c.version, wire.NewResponse(c.req.APIKey()))
				if waited := time.Since(begin) > 0; waited != c.waits {
					t.Errorf("waited: %v", waited)
				}
				time.Sleep(time.Second)
				client.c.Close()
				synctest.Wait()
				if used := b.accounts.Used(); used != 0 {
					t.Errorf("%d bytes remain charged", used)
				}
			})
		})
	}
}

// The first guess at the number of elements is too low for a list of partition numbers.
func TestDenseRequestIsDecodedCompletely(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newDataBroker(t)
		b.topic("t", 1)
		req := &wire.DescribeProducersRequest{Topics: []wire.DescribeProducersRequestTopicRequest{{Name: "t"}}}
		for i := range int32(5000) {
			req.Topics[0].PartitionIndexes = append(req.Topics[0].PartitionIndexes, i)
		}
		var resp wire.DescribeProducersResponse
		b.client().roundTrip(req, 0, &resp)
		if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 5000 {
			t.Errorf("got %d topics", len(resp.Topics))
		}
	})
}

func TestRequestBeyondALimitIsLoggedAsThat(t *testing.T) {
	longNames := &wire.DescribeGroupsRequest{Groups: slices.Repeat([]string{strings.Repeat("g", 30_000)}, 10)}
	for _, c := range []struct {
		req     wire.Request
		version int16
		want    string
	}{
		{wideProduce("t", 2000, records("a")), 9, `limit="array elements in a request" max=1953`},
		{wideFetch("t", 2000), 12, `limit="array elements in a request" max=1953`},
		{longNames, 5, `limit="bytes in a request other than Produce" max=262144`},
	} {
		synctest.Test(t, func(t *testing.T) {
			b := newDataBroker(t)
			b.api.MaxReservation = 1 << 20
			client := b.client()
			client.write(client.encode(c.req, c.version))
			client.mustBeClosed()
			synctest.Wait()
			if log := b.serverLog.String(); !strings.Contains(log, c.want) {
				t.Errorf("%T: the log does not contain %s:\n%s", c.req, c.want, log)
			}
		})
	}
}

func TestUnreadProduceResponsesAreCharged(t *testing.T) {
	for _, replicas := range [][]int32{{1}, {1, 2}} { // with a follower, the responses are queued
		t.Run(fmt.Sprint(replicas), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				const limit, partitions = 8 << 20, 10_000
				b := newDataBroker(t)
				b.apply(&wire.TopicRecord{Name: "t", TopicId: topicID("t")}, partitionRecord("t", 0, 1, replicas...))
				b.clientMemory.Store(limit)
				for range 20 {
					c := b.client()
					c.write(c.encode(wideProduce("t", partitions, records("a")), 9))
				}
				synctest.Wait()
				_, waiting := b.accounts.Contention()
				if used := b.accounts.Used(); !waiting || used > limit+partitions*elementCost {
					t.Errorf("%d bytes are charged; waiting: %v", used, waiting)
				}
			})
		})
	}
}

func TestLongPollsEndSoonWhileMemoryIsScarce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newDataBroker(t)
		b.topic("t", 200)
		req := wideFetch("t", 200)
		req.MinBytes, req.MaxWaitMs = 1, 5000
		poll := func() time.Duration {
			begin := time.Now()
			b.client().roundTrip(req, 12, new(wire.FetchResponse))
			return time.Since(begin)
		}
		plentiful := poll()
		defer b.exhaust(18 << 20)()
		if scarce := poll(); plentiful != 5*time.Second || scarce != shortPollMs*time.Millisecond {
			t.Errorf("the fetches took %v and %v", plentiful, scarce)
		}
	})
}

func TestLongNamesOfAConnectionAreChargedOrClipped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, long := newDataBroker(t), strings.Repeat("x", 30_000)
		c := b.client()
		synctest.Wait()
		before := b.accounts.Used()
		header := wire.RequestHeader{APIKey: wire.APIKeyApiVersions, APIVersion: 3, ClientID: &long}
		frame := (&wire.ApiVersionsRequest{ClientSoftwareName: long, ClientSoftwareVersion: long}).Append(header.Append(nil), 3)
		c.write(append(wire.AppendInt32(nil, int32(len(frame))), frame...))
		c.readResponse(new(wire.ApiVersionsResponse), wire.APIKeyApiVersions, 3)
		synctest.Wait()
		if charged := b.accounts.Used() - before; charged < 60_000 || len(clipSoftware(long)) != 256 {
			t.Errorf("%d bytes were charged", charged)
		}
	})
}

func TestFetchSessionsAreCharged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newDataBroker(t)
		b.clientMemory.Store(10 << 20)
		c, req := b.client(), wideFetch("unknown", 2000)
		req.SessionEpoch = 0
		open := func() bool {
			var resp wire.FetchResponse
			c.roundTrip(req, 12, &resp)
			return resp.SessionId != 0
		}
		for i, fits := range []bool{true, true, false} {
			if open() != fits {
				t.Errorf("session %d should fit: %v", i, fits)
			}
		}
		time.Sleep(3 * time.Minute)
		if !open() {
			t.Error("an idle session was not evicted")
		}
	})
}
