package mirror

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/broker/peer"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/model/wire/wiretest"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// build returns a batch from offset base on, with one record for each letter. A space stands for a compacted record.
func build(base int64, values string) []byte {
	o := batch.NoProducer()
	o.BaseOffset = base
	b := batch.NewBuilder(o)
	for i := range len(values) {
		if values[i] != ' ' {
			b.AppendAt(base+int64(i), 1000, nil, []byte{values[i]})
		}
	}
	return b.Build(nil)
}

func TestCompareBatchesAllowsOnlyCompaction(t *testing.T) {
	for name, c := range map[string]struct {
		theirs           []byte
		matched, differs bool
	}{
		"equal":            {build(10, "a cd"), true, false},
		"compacted there":  {build(10, "ab d"), true, false},
		"other offsets":    {build(14, "x"), false, false},
		"other value":      {build(10, "abxd"), false, true},
		"other boundaries": {build(10, "a cde"), false, true},
	} {
		batch.SetLeaderEpoch(c.theirs, 99)
		if matched, err := compareBatches(build(10, "a cd"), c.theirs, defaultResponseBytes); matched != c.matched || isFatal(err) != c.differs {
			t.Errorf("%s: got %v, %v", name, matched, err)
		}
	}
}

func FuzzFetchedRecords(f *testing.F) {
	f.Add(slices.Concat(build(5, "ab"), build(7, "c e"), build(10, "f")[:40]))
	f.Add(slices.Concat(build(5, "a"), build(9, "b"), build(6, "c")))
	f.Add(slices.Concat(build(5, "a"), build(99, "bc")))
	f.Fuzz(func(t *testing.T, records []byte) {
		dense, sparse, _ := splitAtGap(records, 5, 100)
		next := int64(5)
		for i, part := range [][]byte{dense, sparse} {
			err := batch.ForEach(part, func(h batch.Header, raw []byte) error {
				if h.BaseOffset < next {
					t.Errorf("part %d accepts a batch at offset %d, want at least %d", i, h.BaseOffset, next)
				}
				if h.NextOffset() > 100 {
					t.Errorf("part %d accepts a batch that ends at %d, want at most 100", i, h.NextOffset())
				}
				if i == 0 && h.NextOffset() != next+int64(h.Count) {
					t.Errorf("the dense part has a gap: it accepts %+v after offset %d", h, next)
				}
				next = h.NextOffset()
				_, _ = compareBatches(build(5, "ab"), raw, defaultResponseBytes)
				return nil
			})
			if err != nil {
				t.Error(err)
			}
		}
	})
}

// scriptedConn is a source broker that fills in responses with a function.
type scriptedConn func(req wire.Request, version int16, resp wire.Message) error

func (c scriptedConn) RoundTrip(req wire.Request, version int16, resp wire.Message) error {
	return c(req, version, resp)
}
func (scriptedConn) Serves(int16) (lowest, highest int16, ok bool) { return 0, math.MaxInt16, true }
func (scriptedConn) Close() error                                  { return nil }

func scriptedClient(connect func(address string) scriptedConn) *client {
	m := &Manager{ctx: context.Background(), memory: newMemory(1 << 20)}
	m.o.Config.ResponseBytes = defaultResponseBytes
	m.o.Source = func(string) (*Source, error) {
		return &Source{Addresses: []string{"a:1"}, Connect: func(address string, _ func(int) ([]byte, error), _ func(int) error) (Conn, error) {
			return connect(address), nil
		}}, nil
	}
	return m.newClient(identity{name: "m"})
}

func twoBrokers(code wire.ErrorCode) *wire.MetadataResponse {
	return &wire.MetadataResponse{
		ClusterId: new("c"), Brokers: []wire.MetadataResponseBroker{{Host: "a", Port: 1}, {NodeId: 1, Host: "b", Port: 1}},
		Topics: []wire.MetadataResponseTopic{{Name: new("t"), ErrorCode: code, Partitions: make([]wire.MetadataResponsePartition, 1)}},
	}
}

func TestOneBrokerCannotProveADeletion(t *testing.T) {
	for _, second := range []wire.ErrorCode{wire.None, wire.NetworkException, wire.UnknownTopicOrPartition} {
		c := scriptedClient(func(address string) scriptedConn {
			code := map[string]wire.ErrorCode{"a:1": wire.UnknownTopicOrPartition, "b:1": second}[address]
			return func(_ wire.Request, _ int16, resp wire.Message) error {
				if code == wire.NetworkException {
					return io.EOF
				}
				*resp.(*wire.MetadataResponse) = *twoBrokers(code)
				return nil
			}
		})
		got := c.unanimous("t", func(s *sourceTopic) bool { return errors.Is(s.err, wire.UnknownTopicOrPartition) })
		if got != (second == wire.UnknownTopicOrPartition) {
			t.Errorf("got %v with %s from the second broker", got, second.Name())
		}
	}
}

func FuzzSourceResponses(f *testing.F) {
	for _, seed := range [][]byte{
		(&wire.FetchResponse{Responses: []wire.FetchResponseFetchableTopicResponse{
			{Topic: "t", Partitions: []wire.FetchResponsePartitionData{{HighWatermark: 2, Records: build(0, "ab")}}},
		}}).Append(nil, fetchVersion-1),
		(&wire.ListGroupsResponse{Groups: []wire.ListGroupsResponseListedGroup{{GroupId: "g"}}}).Append(nil, listGroupsVersion),
		(&wire.DescribeGroupsResponse{Groups: []wire.DescribeGroupsResponseDescribedGroup{
			{GroupId: "g", ProtocolType: "consumer", Members: make([]wire.DescribeGroupsResponseDescribedGroupMember, 1)},
		}}).Append(nil, describeGroupsVersion),
		(&wire.OffsetFetchResponse{Groups: []wire.OffsetFetchResponseGroup{
			{GroupId: "g", Topics: []wire.OffsetFetchResponseTopics{{Name: "t", Partitions: make([]wire.OffsetFetchResponsePartitions, 1)}}},
		}}).Append(nil, offsetFetchVersion),
	} {
		f.Add(twoBrokers(wire.None).Append(nil, metadataVersion), seed)
	}
	f.Fuzz(func(t *testing.T, described, other []byte) {
		synctest.Test(t, func(t *testing.T) { readEverything(t, described, other) })
	})
}

// readEverything makes every kind of request to a source that always sends the same two responses.
func readEverything(t *testing.T, described, other []byte) {
	var calls atomic.Int32
	c := scriptedClient(func(string) scriptedConn {
		return func(req wire.Request, version int16, resp wire.Message) error {
			if calls.Add(1) > 200 { // a source may throttle forever
				return io.EOF
			}
			r := wire.NewReader(other)
			if req.APIKey() == wire.APIKeyMetadata {
				r = wire.NewReader(described)
			}
			resp.Decode(r, version)
			return r.Err()
		}
	})
	v, err := c.metadata(nil)
	if err != nil {
		return
	}
	for _, q := range c.offsets(v, sortedKeys(v.topics), highWatermark)["t"] {
		if q.err == nil && q.offset < 0 {
			t.Errorf("accepted offset %d", q.offset)
		}
	}
	c.configs([]string{"t"})
	_, _ = c.listGroups(v.addresses, []string{"g"})
	_, _ = c.origin("t")
	for _, kind := range []string{"classic", "consumer", "share", "streams", "empty"} {
		c.readGroups([]*sourceGroup{{name: "g", address: "a:1", kind: kind, state: kind}}, func(string) bool { return true }, false, nil)
	}
	_ = c.withAny(func(l *link) error {
		return l.scan([]*cursor{headerCursor(&copyTask{TopicPartition: commitlog.TopicPartition{Topic: "t"}}, 1, new(batch.Header))})
	})
	c.close()
	if len(c.m.links) > 0 {
		t.Errorf("%d connections remain open", len(c.m.links))
	}
}

const validFile = "bootstrap.servers=SSL://a:1\nmirror.topics=.*\nmirror.groups=\n"

func openFile(name, text string) error {
	source, err := Files{Dir: "/d", System: config.Sources{
		File: func(string) ([]byte, error) { return []byte(text), nil }, Env: func(string) (string, bool) { return "", false },
	}}.Load(name)
	if err == nil {
		_, err = source.Connect("a:1", nil, nil)
	}
	return err
}

func TestInvalidConnectionFilesAreRejectedWithoutQuotingSecrets(t *testing.T) {
	const sasl = validFile + "security.protocol=SASL_PLAINTEXT\n"
	const token = sasl + "sasl.mechanism=SCRAM-SHA-256\nsasl.jaas.config=" + auth.ScramModule +
		" required username=a password=hunter2 tokenauth=true;"
	for text, want := range map[string]string{
		validFile:               "<nil>",
		"bootstrap.servers=a:1": "must list what may be copied",
		"bootstrap.servers=a:1\nmirror.topics=.*":                                         "must list what may be copied",
		validFile + "bootstrap.servers=hunter2":                                           "host:port",
		validFile + "security.protocol=TLS":                                               "security.protocol: String must be",
		sasl + "sasl.mechanism=GSSAPI":                                                    "is not supported: use PLAIN",
		sasl + "sasl.mechanism=PLAIN\nsasl.jaas.config=" + auth.PlainModule + " hunter2;": "expected 'required'",
		token: "cannot use a delegation token",
	} {
		if got := fmt.Sprint(openFile("m", text)); !strings.Contains(got, want) || strings.Contains(got, "hunter2") {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
	for _, name := range []string{"", "..", "../m", "/etc/m"} {
		if openFile(name, validFile) == nil {
			t.Errorf("accepted the name %q", name)
		}
	}
}

func FuzzConnectionFile(f *testing.F) {
	f.Add(validFile + "security.protocol=SASL_SSL\nsasl.mechanism=PLAIN\nrequest.timeout.ms=1000")
	f.Fuzz(func(_ *testing.T, text string) { _ = openFile("m", text) })
}

func TestOversizedResponseWaitsForTheWholeBudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMemory(1 << 20)
		_, release, _ := m.take(t.Context(), 5000)
		var size atomic.Int64
		go func() {
			b, _, _ := m.take(t.Context(), 3<<20)
			size.Store(int64(len(b)))
		}()
		synctest.Wait()
		early := size.Load()
		release()
		synctest.Wait()
		if early != 0 {
			t.Fatalf("got %d bytes before the release, want 0", early)
		}
		if got := size.Load(); got != 3<<20 {
			t.Fatalf("got %d bytes after the release, want %d", got, 3<<20)
		}
		if m.free.TryAcquire(1) {
			t.Fatal("memory is still free after all of it was taken")
		}
	})
}

func TestBusyBrokerGetsTheUnusedThrottle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const rate = 1 << 20
		shares := divide([]float64{0, 1, 0.2})
		if math.Abs(shares[0]+shares[1]+shares[2]-1) > 1e-9 {
			t.Fatalf("got shares %v, want a sum of 1", shares)
		}
		if shares[0] <= 0 {
			t.Fatalf("the idle broker has the share %v, want more than 0", shares[0])
		}
		if shares[2] < 0.2 {
			t.Fatalf("the third broker has the share %v, want at least 0.2", shares[2])
		}
		limit := newThrottle(sched.Scheduler{})
		limit.configure(rate, 1.0/3)
		for began := time.Now(); time.Since(began) < time.Minute; {
			limit.grant(shares[1])
			if delay, size := limit.admit(16 << 20); delay > 0 {
				time.Sleep(delay)
			} else {
				limit.charge(int(size))
			}
		}
		copied, limited := limit.usage()
		if !limited {
			t.Fatal("the throttle did not limit the copying")
		}
		if copied < 0.75*60*rate || copied > 0.8*60*rate {
			t.Fatalf("copied %d bytes per second, want 75 to 80%% of %d", copied/60, rate)
		}
	})
}

func TestLagInSecondsStaysAccurateUnderSteadyLag(t *testing.T) {
	var p partitionProgress
	for second := range int64(5000) {
		now := time.Unix(second, 0)
		p.observe(reading{at: now, end: second}, second-600)
		if lag := now.Sub(p.caughtUp).Seconds(); second >= 600 && (lag < 600 || lag > 660) {
			t.Fatalf("after %d seconds, the lag is %v, want 600 to 660", second, lag)
		}
		if len(p.ahead) > maxReadings {
			t.Fatalf("after %d seconds, there are %d readings, want at most %d", second, len(p.ahead), maxReadings)
		}
	}
}

func TestPeerDocumentsMatchGolden(t *testing.T) {
	wiretest.Golden(t, "testdata/peer.golden", map[string]string{
		"request": wiretest.Documents(t, reflect.TypeFor[PeerRequest]()), "response": wiretest.Documents(t, reflect.TypeFor[PeerResponse]()),
	})
}

func TestCloseAbandonsADial(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		near, far := net.Pipe()
		c := newSingleConn(peer.Options{}, "a:1", func(string, time.Duration) (net.Conn, error) {
			time.Sleep(time.Minute)
			return near, nil
		})
		began := time.Now()
		time.AfterFunc(time.Second, func() { c.Close() })
		if err := c.RoundTrip(&wire.MetadataRequest{}, 0, nil); !errors.Is(err, peer.ErrClosed) || time.Since(began) != time.Second {
			t.Errorf("got %v after %v", err, time.Since(began))
		}
		if _, err := far.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
			t.Errorf("the late connection was not closed: %v", err)
		}
	})
}
