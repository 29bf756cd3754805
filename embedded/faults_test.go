package embedded_test

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/brolga-io/brolga/embedded"
	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func inject(t *testing.T, c *embedded.Cluster, f embedded.Fault) *embedded.InjectedFault {
	t.Helper()
	injected, err := c.Inject(f)
	check(t, err)
	return injected
}

func awaitHit(t *testing.T, f *embedded.InjectedFault) {
	t.Helper()
	waittest.Eventually(t, func() error {
		if f.Hits() == 0 {
			return errors.New("no request has matched")
		}
		return nil
	})
}

// rawConn sends requests without the retries and the version negotiation of a client.
type rawConn struct {
	net.Conn
	t *testing.T
}

func dialRaw(t *testing.T, address string) rawConn {
	conn, err := net.Dial("tcp", address)
	check(t, err)
	t.Cleanup(func() { conn.Close() })
	check(t, conn.SetDeadline(time.Now().Add(waittest.Timeout)))
	return rawConn{conn, t}
}

// send writes the requests at once, with their indexes as correlation IDs.
func (c rawConn) send(version int16, requests ...wire.Request) {
	var b []byte
	for i, req := range requests {
		frame := req.Append(wire.RequestHeader{APIKey: req.APIKey(), APIVersion: version, CorrelationID: int32(i)}.Append(nil), version)
		b = append(binary.BigEndian.AppendUint32(b, uint32(len(frame))), frame...)
	}
	_, err := c.Write(b)
	check(c.t, err)
}

// receive decodes a response with an independent codec.
func (c rawConn) receive(key, version int16, correlationID int32) kmsg.Response {
	c.t.Helper()
	var size uint32
	check(c.t, binary.Read(c, binary.BigEndian, &size))
	frame := make([]byte, size)
	_, err := io.ReadFull(c, frame)
	check(c.t, err)
	r := wire.NewReader(frame)
	if id, err := wire.DecodeResponseHeader(r, key, version); err != nil || id != correlationID {
		c.t.Fatalf("got response %d, want %d: %v", id, correlationID, err)
	}
	resp := kmsg.ResponseForKey(key)
	resp.SetVersion(version)
	check(c.t, resp.ReadFrom(r.Rest()))
	return resp
}

func (c rawConn) call(version int16, req wire.Request) kmsg.Response {
	c.t.Helper()
	c.send(version, req)
	return c.receive(req.APIKey(), version, 0)
}

// sample returns a request with one element in each list, "t" in each string and id in each UUID.
func sample(key int16, id wire.UUID) wire.Request {
	var fill func(v reflect.Value)
	fill = func(v reflect.Value) {
		switch kind := v.Kind(); {
		case !v.CanSet():
		case v.Type() == reflect.TypeFor[wire.UUID]():
			v.Set(reflect.ValueOf(id))
		case kind == reflect.String:
			v.SetString("t")
		case kind == reflect.Pointer:
			v.Set(reflect.New(v.Type().Elem()))
			fill(v.Elem())
		case kind == reflect.Slice:
			v.Set(reflect.MakeSlice(v.Type(), 1, 1))
			fill(v.Index(0))
		case kind == reflect.Struct:
			if m, ok := v.Addr().Interface().(interface{ SetDefaults() }); ok {
				m.SetDefaults()
			}
			for i := range v.NumField() {
				fill(v.Field(i))
			}
			if resource := v.FieldByName("ResourceType"); resource.IsValid() {
				resource.SetInt(int64(kmsg.ConfigResourceTypeTopic))
			}
		}
	}
	req := wire.NewRequest(key)
	fill(reflect.ValueOf(req).Elem())
	if p, ok := req.(*wire.ProduceRequest); ok {
		p.Acks, p.TransactionalId = -1, nil
	}
	return req
}

// TestEveryAcceptedErrorReachesTheClient tries every API and version with each filter.
func TestEveryAcceptedErrorReachesTheClient(t *testing.T) {
	t.Parallel()
	c := embedded.New(t, embedded.WithTopic("t", 1))
	topics, err := kadm.NewClient(newClient(t, c.Addrs())).ListTopics(limit(t))
	check(t, err)
	conn, tried := dialRaw(t, c.Addrs()[0]), 0
	for _, served := range conn.call(0, &wire.ApiVersionsRequest{}).(*kmsg.ApiVersionsResponse).ApiKeys {
		api, _ := wire.LookupAPI(served.ApiKey)
		known := kmsg.ResponseForKey(api.Key)
		if known == nil {
			continue
		}
		last := min(served.MaxVersion, known.MaxVersion())
		if api.Key == wire.APIKeyAddPartitionsToTxn {
			last = 3 // later versions are for brokers
		}
		for version := max(api.MinVersion, served.MinVersion); version <= last; version++ {
			for _, f := range []embedded.Fault{{}, {Topic: "t"}, {Partition: new(int32(0))}, {Group: "t"}} {
				f.API, f.Error = api.Name, "POLICY_VIOLATION"
				injected, err := c.Inject(f)
				if err != nil {
					continue
				}
				tried++
				text, err := json.Marshal(conn.call(version, sample(api.Key, wire.UUID(topics["t"].ID))))
				if err != nil {
					t.Errorf("version %d, %+v: %v", version, f, err)
				} else if !strings.Contains(string(text), `"ErrorCode":44`) {
					t.Errorf("version %d, %+v: got the response %s, want error code 44", version, f, text)
				}
				if hits := injected.Hits(); hits != 1 {
					t.Errorf("version %d, %+v: got %d hits, want 1", version, f, hits)
				}
				injected.Remove()
			}
		}
	}
	if tried < 300 {
		t.Errorf("only %d faults were accepted", tried)
	}
}

func TestProduceErrorSparesOtherTopics(t *testing.T) {
	t.Parallel()
	c := embedded.New(t, embedded.WithTopic("t", 1), embedded.WithTopic("other", 1))
	inject(t, c, embedded.Fault{API: "Produce", Topic: "t", Error: "INVALID_RECORD"})
	client := newClient(t, c.Addrs(), kgo.DisableIdempotentWrite())
	for _, r := range client.ProduceSync(limit(t), kgo.StringRecord("rejected"), &kgo.Record{Topic: "other"}) {
		if want := map[string]error{"t": kerr.InvalidRecord}[r.Record.Topic]; !errors.Is(r.Err, want) {
			t.Errorf("%s: got %v, want %v", r.Record.Topic, r.Err, want)
		}
	}
	retried := inject(t, c, embedded.Fault{API: "Produce", Error: "19", Count: 2})
	produce(t, c, "a")
	expect(t, c, []string{"a"})
	if retried.Hits() != 2 || retried.Remaining() != 0 {
		t.Errorf("%d hits, %d remaining", retried.Hits(), retried.Remaining())
	}
}

func TestFetchErrorKeepsTheSession(t *testing.T) {
	t.Parallel()
	c := embedded.New(t, embedded.WithTopic("t", 1))
	conn := dialRaw(t, c.Addrs()[0])
	req := sample(wire.APIKeyFetch, wire.UUID{}).(*wire.FetchRequest)
	req.SessionEpoch, req.ForgottenTopicsData, req.RackId = 0, nil, ""
	req.SessionId = conn.call(11, req).(*kmsg.FetchResponse).SessionID
	req.Topics = nil
	inject(t, c, embedded.Fault{API: "Fetch", Topic: "t", Error: "OFFSET_OUT_OF_RANGE"})
	for _, want := range []int16{kerr.OffsetOutOfRange.Code, 0} {
		req.SessionEpoch++
		resp := conn.call(11, req).(*kmsg.FetchResponse)
		if resp.ErrorCode != 0 {
			t.Fatalf("epoch %d: got the top-level error %d, want none", req.SessionEpoch, resp.ErrorCode)
		}
		if len(resp.Topics) != 1 {
			t.Fatalf("epoch %d: got %d topics, want 1", req.SessionEpoch, len(resp.Topics))
		}
		if got := resp.Topics[0].Partitions[0].ErrorCode; got != want {
			t.Fatalf("epoch %d: got the partition error %d, want %d", req.SessionEpoch, got, want)
		}
	}
}

func TestDelayKeepsTheOrderAndEndsWithTheCluster(t *testing.T) {
	t.Parallel()
	c := embedded.New(t, embedded.WithTopic("t", 1))
	for name, key := range map[string]int16{"Produce": wire.APIKeyProduce, "Fetch": wire.APIKeyFetch, "Metadata": wire.APIKeyMetadata} {
		conn, req := dialRaw(t, c.Addrs()[0]), sample(key, wire.UUID{})
		const short = 50 * time.Millisecond
		inject(t, c, embedded.Fault{API: name, Delay: short})
		released := inject(t, c, embedded.Fault{API: name, Delay: 2 * waittest.Timeout})
		held := inject(t, c, embedded.Fault{API: name, Delay: 2 * waittest.Timeout})
		begin := time.Now()
		conn.send(7, req, req, req)
		conn.receive(key, 7, 0)
		awaitHit(t, released)
		if took := time.Since(begin); took < short || held.Hits() != 0 {
			t.Errorf("%s: took %v, and the third request has %d hits", name, took, held.Hits())
		}
		released.Remove()
		conn.receive(key, 7, 1)
		awaitHit(t, held)
	}
	ctx := limit(t)
	check(t, c.Close())
	check(t, ctx.Err())
}

func TestDropAnswersEarlierRequestsAndSkipsLaterOnes(t *testing.T) {
	t.Parallel()
	c := embedded.New(t, embedded.WithTopic("t", 1))
	for name, key := range map[string]int16{"Produce": wire.APIKeyProduce, "Fetch": wire.APIKeyFetch, "Metadata": wire.APIKeyMetadata} {
		conn, req := dialRaw(t, c.Addrs()[0]), sample(key, wire.UUID{})
		inject(t, c, embedded.Fault{API: name, Error: "3"})
		drop := inject(t, c, embedded.Fault{API: name, DropResponse: true, Count: 2})
		conn.send(7, req, req, req)
		conn.receive(key, 7, 0)
		rest, err := io.ReadAll(conn)
		if err != nil {
			t.Errorf("%s: reading until the connection closes: %v", name, err)
		}
		if len(rest) > 0 {
			t.Errorf("%s: received %x after the first response, want nothing", name, rest)
		}
		if hits := drop.Hits(); hits != 1 {
			t.Errorf("%s: got %d hits, want 1", name, hits)
		}
	}
}

func TestFaultsInASeededCluster(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	check(t, os.WriteFile(filepath.Join(dir, "t.avsc"), []byte(`"string"`), 0o600))
	check(t, os.WriteFile(filepath.Join(dir, "kafka.yaml"), []byte("topics: [{name: t, partitions: 1, replicationFactor: 3}]\n"+
		"schemas: [{subject: t-value, type: avro, file: t.avsc}]\n"), 0o600))
	c := embedded.New(t, embedded.WithNodes(3), embedded.WithApplyFile(filepath.Join(dir, "kafka.yaml")))

	// Neither replication nor the registry is affected.
	fetch := inject(t, c, embedded.Fault{API: "Fetch", DropResponse: true, Count: embedded.Unlimited})
	drop := inject(t, c, embedded.Fault{API: "Produce", DropResponse: true})
	registry, err := sr.NewClient(sr.URLs(c.SchemaRegistryURL()))
	check(t, err)
	second, err := registry.CreateSchema(limit(t), "t-value", sr.Schema{Schema: `["null","string"]`})
	check(t, err)
	if second.Version != 2 {
		t.Fatalf("registered version %d, want 2", second.Version)
	}
	if hits := drop.Hits(); hits != 0 {
		t.Fatalf("the registry hit the Produce fault %d times, want 0", hits)
	}
	produce(t, c, "a", kgo.DisableIdempotentWrite())
	if fetch.Hits() != 0 {
		t.Errorf("%d internal fetches were affected", fetch.Hits())
	}
	c.ClearFaults()
	expect(t, c, []string{"a", "a"})

	// The brokers share the count, and forward the rest of a request to the controller.
	inject(t, c, embedded.Fault{API: "CreateTopics", Topic: "bad", Error: "POLICY_VIOLATION", Count: 2})
	for i, want := range []int16{kerr.PolicyViolation.Code, kerr.PolicyViolation.Code, 0} {
		good := fmt.Sprint("good", i)
		req := &wire.CreateTopicsRequest{TimeoutMs: 60_000, Topics: []wire.CreateTopicsRequestCreatableTopic{
			{Name: "bad", NumPartitions: 1, ReplicationFactor: 1}, {Name: good, NumPartitions: 1, ReplicationFactor: 1},
		}}
		got := map[string]int16{}
		for _, topic := range dialRaw(t, c.Addrs()[i]).call(7, req).(*kmsg.CreateTopicsResponse).Topics {
			got[topic.Topic] = topic.ErrorCode
		}
		if !reflect.DeepEqual(got, map[string]int16{"bad": want, good: 0}) {
			t.Errorf("broker %d returned %v", i+1, got)
		}
	}
}

func TestBrokersValidateWithTheSchemaRegistry(t *testing.T) {
	t.Parallel()
	c := embedded.New(t, embedded.WithSchemaRegistry())
	client := newClient(t, c.Addrs(), kgo.DisableIdempotentWrite())
	_, err := kadm.NewClient(client).CreateTopic(limit(t), 1, 1, map[string]*string{"confluent.value.schema.validation": new("true")}, "t")
	check(t, err)
	registry, err := sr.NewClient(sr.URLs(c.SchemaRegistryURL()))
	check(t, err)
	registered, err := registry.CreateSchema(limit(t), "t-value", sr.Schema{Schema: `"string"`})
	check(t, err)
	for id, want := range map[int]error{registered.ID: nil, registered.ID + 1: kerr.InvalidRecord} {
		if err := client.ProduceSync(limit(t), kgo.SliceRecord([]byte{0, 0, 0, 0, byte(id), 0})).FirstErr(); !errors.Is(err, want) {
			t.Errorf("schema %d: got %v, want %v", id, err, want)
		}
	}
}
