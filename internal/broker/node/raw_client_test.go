package node

import (
	"encoding/binary"
	"errors"
	"io"
	"net"
	"runtime"
	"syscall"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// rawClient is a connection for requests that no client library would send.
type rawClient struct {
	t  *testing.T
	c  net.Conn
	id int32
}

func (r *testNode) raw() *rawClient {
	r.t.Helper()
	c, err := net.Dial("tcp", r.address())
	if err != nil {
		r.t.Fatal(err)
	}
	r.t.Cleanup(func() { c.Close() })
	if err := c.SetDeadline(time.Now().Add(time.Minute)); err != nil {
		r.t.Fatal(err)
	}
	return &rawClient{t: r.t, c: c}
}

// send sends a request.
func (c *rawClient) send(req wire.Request, version int16) {
	c.t.Helper()
	c.id++
	client := "raw"
	h := wire.RequestHeader{APIKey: req.APIKey(), APIVersion: version, CorrelationID: c.id, ClientID: &client}
	b := req.Append(h.Append(make([]byte, 4)), version)
	binary.BigEndian.PutUint32(b, uint32(len(b)-4))
	if _, err := c.c.Write(b); err != nil {
		c.t.Fatal(err)
	}
}

// roundTrip sends a request and reads the response.
func (c *rawClient) roundTrip(req wire.Request, version int16, resp wire.Message) {
	c.t.Helper()
	c.send(req, version)
	var size [4]byte
	if _, err := io.ReadFull(c.c, size[:]); err != nil {
		c.t.Fatalf("key %d version %d: %v", req.APIKey(), version, err)
	}
	b := make([]byte, binary.BigEndian.Uint32(size[:]))
	if _, err := io.ReadFull(c.c, b); err != nil {
		c.t.Fatal(err)
	}
	rd := wire.NewReader(b)
	id, err := wire.DecodeResponseHeader(rd, req.APIKey(), version)
	if err != nil || id != c.id {
		c.t.Fatalf("answer to %d, want %d: %v", id, c.id, err)
	}
	resp.Decode(rd, version)
	if rd.Err() != nil || rd.Remaining() > 0 {
		c.t.Fatalf("answer to key %d version %d: %v, %d bytes too many", req.APIKey(), version, rd.Err(), rd.Remaining())
	}
}

// mustBeClosed checks that the broker closes the connection without a response.
func (c *rawClient) mustBeClosed(what string) {
	c.t.Helper()
	n, err := c.c.Read(make([]byte, 1))
	if n != 0 || (!errors.Is(err, io.EOF) && !errors.Is(err, syscall.ECONNRESET)) {
		c.t.Errorf("%s: read %d bytes, %v; want a closed connection", what, n, err)
	}
}

// roundTrip sends a request on a new connection.
func roundTrip[R wire.Message](r *testNode, req wire.Request, version int16, resp R) R {
	r.t.Helper()
	c := r.raw()
	defer c.c.Close()
	c.roundTrip(req, version, resp)
	return resp
}

// everyVersion calls fn with each version of an API that the node supports.
func (r *testNode) everyVersion(key int16, fn func(version int16)) {
	r.t.Helper()
	req := &wire.ApiVersionsRequest{ClientSoftwareName: "test", ClientSoftwareVersion: "1"}
	versions := roundTrip(r, req, 3, &wire.ApiVersionsResponse{})
	for _, k := range versions.ApiKeys {
		if k.ApiKey != key {
			continue
		}
		for v := k.MinVersion; v <= k.MaxVersion; v++ {
			fn(v)
		}
		return
	}
	r.t.Fatalf("the node does not serve key %d", key)
}

// probeTopic is the topic that mustBeHealthy writes to.
const probeTopic = "works"

// mustBeHealthy checks that the next valid request on a new connection works.
func (r *testNode) mustBeHealthy(what string) {
	r.t.Helper()
	req := &wire.ProduceRequest{}
	req.SetDefaults()
	req.Acks, req.TimeoutMs = 1, timeoutMs
	b := batch.NewBuilder(batch.NoProducer())
	b.Append(time.Now().UnixMilli(), []byte("k"), []byte("v"))
	req.TopicData = []wire.ProduceRequestTopicProduceData{{
		Name: probeTopic, PartitionData: []wire.ProduceRequestPartitionProduceData{{Records: b.Build(nil)}},
	}}
	resp := roundTrip(r, req, 9, &wire.ProduceResponse{})
	if code := resp.Responses[0].PartitionResponses[0].ErrorCode; code != wire.None {
		r.t.Errorf("%s: the next produce: %v", what, code.Name())
	}
}

// startForBadInput starts a node with mustBeHealthy's topic.
func startForBadInput(t *testing.T, more ...string) *testNode {
	t.Helper()
	// With fsync, the high watermark would trail the acks=1 probes, and journal files would appear at any time.
	n := start(t, t.TempDir(), append([]string{"log.durability=os"}, more...)...)
	must(n.client().CreateTopic(limit(t), 1, 1, nil, probeTopic))(t)
	return n
}

// cost returns the memory that fn has allocated and the CPU time that it has used.
func cost(t *testing.T, fn func()) (bytes uint64, cpu time.Duration) {
	t.Helper()
	usage := func() (uint64, time.Duration) {
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		var u syscall.Rusage
		if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
			t.Fatal(err)
		}
		return m.TotalAlloc, time.Duration(u.Utime.Nano() + u.Stime.Nano())
	}
	b0, c0 := usage()
	fn()
	b1, c1 := usage()
	return b1 - b0, c1 - c0
}
