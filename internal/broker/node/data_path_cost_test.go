package node

import (
	"encoding/binary"
	"fmt"
	"io"
	"io/fs"
	"math"
	"sync/atomic"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/logdir/diskspace"
)

// TestDataPathCost limits the allocated bytes and the syncs of produce, replication and fetch, with real sockets and files, one
// request in flight and one fetcher. It measures no time, so unlike `bench guard` it gives the same result on every machine.
//
// The test is not parallel, because it counts the allocations of the whole process.
func TestDataPathCost(t *testing.T) {
	if detectorFactor > 1 {
		t.Skip("the race detector discards pooled buffers at random")
	}
	const bytesPerSync = 1 << 10 // about twice what a journal frame and the wait for it allocate
	small, mixed := []int{100}, []int{2 << 20, 64 << 10}
	for _, durability := range []string{"os", "fsync"} {
		var disk syncCounter
		leader := startCostCluster(t, &disk, durability)
		for i, c := range []struct {
			name     string
			replicas int
			sizes    []int  // of the record in consecutive requests
			maxBytes uint64 // per Produce request without syncs; about twice the usual value, or under 1% of a large batch
		}{
			{"produce", 1, small, 768},
			{"produce large batches", 1, mixed, 4 << 10},
			{"replicate", 3, small, 2 << 10},
			{"replicate large batches", 3, mixed, 8 << 10},
		} {
			t.Run(durability+"/"+c.name, func(t *testing.T) {
				topic := fmt.Sprint("t", i)
				client := newCostClient(t, leader, topic, c.replicas, c.sizes)
				maxSyncs := 0
				if durability == "fsync" {
					maxSyncs = c.replicas
				}
				mustCostAtMost(t, "produce", &disk, c.maxBytes+uint64(maxSyncs*bytesPerSync), maxSyncs, client.produce)
				mustCostAtMost(t, "fetch", &disk, 512, 0, client.fetch)
			})
		}
	}
}

// mustCostAtMost checks the mean cost of request(i). Background work and the growth of buffers can only add to a round's
// counts, so the cheapest round decides, and a slow machine needs at worst more rounds.
func mustCostAtMost(t *testing.T, what string, disk *syncCounter, maxBytes uint64, maxSyncs int, request func(i int)) {
	t.Helper()
	const maxRounds, requests = 50, 8
	leastBytes, leastSyncs := uint64(math.MaxUint64), math.Inf(1)
	for range maxRounds {
		before := disk.syncs.Load()
		bytes, _ := cost(t, func() {
			for i := range requests {
				request(i)
			}
		})
		leastBytes, leastSyncs = min(leastBytes, bytes/requests), min(leastSyncs, float64(disk.syncs.Load()-before)/requests)
		if leastBytes <= maxBytes && leastSyncs <= float64(maxSyncs) {
			return
		}
	}
	t.Errorf("each %s allocates %d bytes and syncs %g times, want at most %d and %d", what, leastBytes, leastSyncs, maxBytes, maxSyncs)
}

// syncCounter is the real file system, except that syncs are counted instead of performed.
type syncCounter struct {
	vfs.FS
	syncs atomic.Int64
}

func (c *syncCounter) Open(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	f, err := c.FS.Open(name, flag, perm)
	if err != nil {
		return nil, err
	}
	return syncCountingFile{f, c}, nil
}

func (c *syncCounter) SyncDir(string) error {
	c.syncs.Add(1)
	return nil
}

type syncCountingFile struct {
	vfs.File
	counter *syncCounter
}

func (f syncCountingFile) WriteAtv(bufs [][]byte, off int64) (int, error) {
	return vfs.WriteAtv(f.File, bufs, off)
}

func (f syncCountingFile) Sync() error { return f.Datasync() }

func (f syncCountingFile) Datasync() error {
	f.counter.syncs.Add(1)
	return nil
}

// startCostCluster starts three brokers and returns the first, which is also the only controller.
func startCostCluster(t *testing.T, disk *syncCounter, durability string) (first *testNode) {
	disk.FS = vfs.OS
	role := singleVoter
	for id := 1; id <= 3; id++ {
		dir, text := t.TempDir(), &logText{}
		own := []string{fmt.Sprint("node.id=", id), "num.replica.fetchers=1", "log.durability=" + durability, "message.max.bytes=3000000",
			"log.journal.bytes=4194304", "broker.session.timeout.ms=600000", "replica.lag.time.max.ms=600000"}
		cfg := must(config.Load(config.Standalone(), settings(dir, append(own, role...)...)))(t)
		o := Options{FS: disk, Space: diskspace.Fake, Log: logging.New(text, logging.Options{})}
		n := newTestNode(t, must(Start(t.Context(), cfg, o))(t), dir, text)
		t.Cleanup(n.stop)
		if id == 1 {
			first = n
			role = []string{"process.roles=broker", "controller.listener.names=C", "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,C:PLAINTEXT",
				fmt.Sprint("controller.quorum.voters=1@127.0.0.1:", n.controllerListeners[0].port())}
		}
	}
	return first
}

// costClient sends encoded requests and reuses its buffers, so that nearly all allocations are the brokers'.
type costClient struct {
	*rawClient
	produces, fetches [][]byte
	sizes             []int
	buf               []byte
	produced          wire.ProduceResponse
	fetched           wire.FetchResponse
}

const costProduceVersion, costFetchVersion = 9, 12

// newCostClient creates a topic that n leads. Its requests write a record of each size in turn, and read the first of each size.
func newCostClient(t *testing.T, n *testNode, topic string, replicas int, sizes []int) *costClient {
	create := &wire.CreateTopicsRequest{TimeoutMs: timeoutMs, Topics: []wire.CreateTopicsRequestCreatableTopic{{
		Name: topic, NumPartitions: -1, ReplicationFactor: -1,
		Assignments: []wire.CreateTopicsRequestCreatableReplicaAssignment{{BrokerIds: []int32{1, 2, 3}[:replicas]}},
	}}}
	if code := roundTrip(n, create, 5, &wire.CreateTopicsResponse{}).Topics[0].ErrorCode; code != wire.None {
		t.Fatal(code)
	}
	waittest.Until(t, "all replicas are in sync", func() bool {
		p := must(n.client().Metadata(limit(t), topic))(t).Topics[topic].Partitions[0]
		return p.Leader == 1 && len(p.ISR) == replicas
	})
	c := &costClient{rawClient: n.raw(), sizes: sizes, buf: make([]byte, 3<<20)}
	for offset, size := range sizes {
		b := batch.NewBuilder(batch.NoProducer())
		b.Append(time.Now().UnixMilli(), nil, make([]byte, size))
		c.produces = append(c.produces, encodeRequest(costProduceVersion, &wire.ProduceRequest{Acks: -1, TimeoutMs: timeoutMs,
			TopicData: []wire.ProduceRequestTopicProduceData{{
				Name: topic, PartitionData: []wire.ProduceRequestPartitionProduceData{{Records: b.Build(nil)}},
			}}}))
		fetch, part := &wire.FetchRequest{}, wire.FetchRequestFetchPartition{}
		fetch.SetDefaults()
		part.SetDefaults()
		part.FetchOffset, part.PartitionMaxBytes = int64(offset), 1
		fetch.Topics = []wire.FetchRequestFetchTopic{{Topic: topic, Partitions: []wire.FetchRequestFetchPartition{part}}}
		c.fetches = append(c.fetches, encodeRequest(costFetchVersion, fetch))
	}
	return c
}

func encodeRequest(version int16, req wire.Request) []byte {
	h := wire.RequestHeader{APIKey: req.APIKey(), APIVersion: version}
	b := req.Append(h.Append(make([]byte, 4)), version)
	binary.BigEndian.PutUint32(b, uint32(len(b)-4))
	return b
}

func (c *costClient) produce(i int) {
	c.exchange(c.produces[i%len(c.sizes)], costProduceVersion, &c.produced)
	if code := c.produced.Responses[0].PartitionResponses[0].ErrorCode; code != wire.None {
		c.t.Fatal(code)
	}
}

func (c *costClient) fetch(i int) {
	c.exchange(c.fetches[i%len(c.sizes)], costFetchVersion, &c.fetched)
	if p := &c.fetched.Responses[0].Partitions[0]; len(p.Records) < c.sizes[i%len(c.sizes)] {
		c.t.Fatalf("fetched %d bytes: %v", len(p.Records), p.ErrorCode)
	}
}

func (c *costClient) exchange(request []byte, version int16, resp wire.Message) {
	const headerBytes = 5 // the correlation ID and no tagged fields
	must(c.c.Write(request))(c.t)
	must(io.ReadFull(c.c, c.buf[:4]))(c.t)
	frame := c.buf[:binary.BigEndian.Uint32(c.buf)]
	must(io.ReadFull(c.c, frame))(c.t)
	resp.Decode(wire.NewReader(frame[headerBytes:]), version)
}
