//go:build !race

package api

// Allocations cannot be counted under the race detector, which makes sync.Pool drop objects at
// random.

import (
	"bytes"
	"fmt"
	"net"
	"runtime"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// onDisk returns a broker that uses real files, because writes to the in-memory file system allocate.
func onDisk(t testing.TB) *dataBroker {
	b := newDataBrokerOn(t, vfs.OS)
	b.logs.root = t.TempDir()
	b.topic("t", 1)
	return b
}

func plainBatch(recs, size int) []byte {
	bld := batch.NewBuilder(batch.NoProducer())
	for range recs {
		bld.Append(recordMs, nil, bytes.Repeat([]byte("x"), size))
	}
	return bld.Build(nil)
}

// mallocs returns the number of allocations of f.
func mallocs(f func()) int {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return int(after.Mallocs - before.Mallocs)
}

func TestProduceAllocatesNothing(t *testing.T) {
	b := onDisk(t)
	const n = 20_000
	for _, version := range []int16{3, 8, 9, 13} {
		for _, acks := range []int16{acksNone, acksOne, acksAll} {
			req := b.client().encode(produceTo("t", 0, acks, plainBatch(1, 100)), version)
			b.replay(req, 1000, 100) // warm up the pools
			if got := mallocs(func() { b.replay(req, n, 100) }); got > n/20 {
				t.Errorf("version %d acks %d: %d allocations for %d requests", version, acks, got, n)
			}
		}
	}
}

func TestFetchAllocatesNothing(t *testing.T) {
	b := onDisk(t)
	b.client().produce(9, produceTo("t", 0, 1, plainBatch(10, 100)))
	const n = 5_000
	for _, version := range []int16{4, 11, 12, 13, 18} {
		for what, offset := range map[string]int64{"data": 0, "nothing": 10} {
			req := b.client().encode(fetchFrom("t", 0, offset), version)
			b.replay(req, 500, 1)
			if got := mallocs(func() { b.replay(req, n, 1) }); got > n/10 {
				t.Errorf("version %d, %s: %d allocations for %d requests", version, what, got, n)
			}
		}
	}
}

// TestDescribingManyTopics limits the allocations for kafka-topics --describe, which requests the configs and
// partitions of possibly thousands of topics.
func TestDescribingManyTopics(t *testing.T) {
	b := newDataBroker(t)
	static, err := config.Load(config.Standalone(), nil)
	if err != nil {
		t.Fatal(err)
	}
	b.api.Config = func() config.Effective { return config.Effective{Static: static} }
	const n = 2000
	configs, partitions := &wire.DescribeConfigsRequest{}, &wire.DescribeTopicPartitionsRequest{ResponsePartitionLimit: n}
	for i := range n {
		name := fmt.Sprintf("t%04d", i)
		if i%2 == 0 {
			b.topic(name, 1)
		} else {
			b.topic(name, 1, "retention.ms", "1000")
		}
		configs.Resources = append(configs.Resources, wire.DescribeConfigsRequestDescribeConfigsResource{
			ResourceType: resourceTopic, ResourceName: name,
		})
		partitions.Topics = append(partitions.Topics, wire.DescribeTopicPartitionsRequestTopicRequest{Name: name})
	}
	c := &Call{Image: b.now()}
	const most = 12 // per topic; computing the defaults for each topic would take hundreds
	got := mallocs(func() {
		if rows := b.api.describeConfigs(c, configs).Results; len(rows) != n || len(rows[1].Configs) != len(rows[0].Configs) {
			t.Errorf("%d topics are described", len(rows))
		}
	})
	if got > most*n {
		t.Errorf("%d allocations for the configs of %d topics", got, n)
	}
	if got := mallocs(func() { b.api.describeTopicPartitions(c, partitions) }); got > most*n {
		t.Errorf("%d allocations for the partitions of %d topics", got, n)
	}
}

func benchmarkProduce(b *testing.B, recs, size, perRead int) {
	br := onDisk(b)
	req := br.client().encode(produceTo("t", 0, acksOne, plainBatch(recs, size)), 9)
	b.SetBytes(int64(len(req)))
	b.ReportAllocs()
	b.ResetTimer()
	br.replay(req, b.N, perRead)
}

func BenchmarkProduceSingleRecords(b *testing.B) { benchmarkProduce(b, 1, 100, 100) }
func BenchmarkProduceHundreds(b *testing.B)      { benchmarkProduce(b, 100, 100, 5) }

func BenchmarkFetch(b *testing.B) {
	br := onDisk(b)
	br.client().produce(9, produceTo("t", 0, 1, plainBatch(10, 100)))
	req := br.client().encode(fetchFrom("t", 0, 0), 12)
	b.ReportAllocs()
	b.ResetTimer()
	br.replay(req, b.N, 1)
}

// loggedInAs authenticates every connection as one principal.
type loggedInAs struct {
	*API
	principal auth.Principal
}

func (h loggedInAs) Connected(c *server.Conn) {
	h.API.Connected(c)
	c.LoggedIn(h.principal, 0)
}

// BenchmarkProduceAuthorization compares a user with one ACL to one with 50 groups and 50 roles among 10,000 ACLs. It is the
// worst case: each request has one record and is authorized separately, and the network costs nothing.
func BenchmarkProduceAuthorization(b *testing.B) {
	run := func(name string, user auth.Principal, records ...wire.Record) {
		b.Run(name, func(b *testing.B) {
			br := onDisk(b)
			br.api.Authorizer = &auth.Authorizer{}
			br.apply(records...)
			srv, l := server.New(server.Config{}, loggedInAs{br.api, user}), newPipeListener()
			br.dial, br.serveConn = l.dial, func(c net.Conn) { l.conns <- c }
			srv.Serve(listenerName, l)
			defer srv.Shutdown(0)
			req := produceTo("t", 0, acksOne, plainBatch(1, 100))
			if code := br.client().produce(9, req).ErrorCode; code != wire.None {
				b.Fatal(code)
			}
			b.ReportAllocs()
			b.ResetTimer()
			before := cpuTime(b)
			br.replay(br.client().encode(req, 9), b.N, 1)
			b.ReportMetric(float64(cpuTime(b)-before)/float64(b.N), "cpu-ns/op")
		})
	}
	var groups []string
	records := []wire.Record{aclFor(0, "Role:team-49", "t", auth.Write, auth.Allow)}
	for i := range 50 {
		groups = append(groups, fmt.Sprint("team-", i))
		records = append(records, &wire.RoleMemberRecord{Role: groups[i], Member: "Group:" + groups[i]})
	}
	for i := 1; i < 10_000; i++ {
		records = append(records, aclFor(i, "Group:"+groups[i%50], fmt.Sprint("t", i), auth.Write, auth.Allow))
	}
	run("one ACL", auth.User("alice"), aclFor(0, "User:alice", "t", auth.Write, auth.Allow))
	run("groups and roles", memberOf(groups...), records...)
}
