//go:build integration

package compat

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"math"
	"net"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// rudeClient is a connection that ignores throttle times.
type rudeClient struct {
	net.Conn
	format *kmsg.RequestFormatter
}

func dialRude(t testing.TB, address, clientID string) *rudeClient {
	t.Helper()
	conn, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return &rudeClient{conn, kmsg.NewRequestFormatter(kmsg.FormatterClientID(clientID))}
}

func (c *rudeClient) frame(req kmsg.Request, version int16) []byte {
	req.SetVersion(version)
	return c.format.AppendRequest(nil, req, 1)
}

// readFrame returns the next response, starting with its header.
func (c *rudeClient) readFrame() ([]byte, error) {
	var size [4]byte
	if _, err := io.ReadFull(c, size[:]); err != nil {
		return nil, err
	}
	b := make([]byte, binary.BigEndian.Uint32(size[:]))
	_, err := io.ReadFull(c, b)
	return b, err
}

func (c *rudeClient) try(req kmsg.Request, version int16) (kmsg.Response, error) {
	c.SetDeadline(time.Now().Add(time.Minute))
	if _, err := c.Write(c.frame(req, version)); err != nil {
		return nil, err
	}
	b, err := c.readFrame()
	if err != nil {
		return nil, err
	}
	resp := req.ResponseKind()
	if b = b[4:]; resp.IsFlexible() && req.Key() != kmsg.ApiVersions.Int16() {
		b = b[1:]
	}
	return resp, resp.ReadFrom(b)
}

func rudeCall[R any](t testing.TB, c *rudeClient, req kmsg.Request, version int16) R {
	t.Helper()
	resp, err := c.try(req, version)
	if err != nil {
		t.Fatalf("%s: %v", kmsg.NameForKey(req.Key()), err)
	}
	return resp.(R)
}

type quotaOp = kmsg.AlterClientQuotasRequestEntryOp

// quotaEntry returns the changes for an entity such as "user=alice client-id", in which a type without a name is the default.
func quotaEntry(entity string, ops ...quotaOp) kmsg.AlterClientQuotasRequestEntry {
	entry := kmsg.AlterClientQuotasRequestEntry{Ops: ops}
	for part := range strings.FieldsSeq(entity) {
		entityType, name, named := strings.Cut(part, "=")
		e := kmsg.AlterClientQuotasRequestEntryEntity{Type: entityType}
		if named {
			e.Name = &name
		}
		entry.Entity = append(entry.Entity, e)
	}
	return entry
}

// quotaValue returns a quota of an entity as the broker describes it, or 0.
func quotaValue(t testing.TB, c *rudeClient, entity, key string) float64 {
	t.Helper()
	req := &kmsg.DescribeClientQuotasRequest{Strict: true}
	for _, e := range quotaEntry(entity).Entity {
		component := kmsg.DescribeClientQuotasRequestComponent{EntityType: e.Type, Match: e.Name}
		if e.Name == nil {
			component.MatchType = kmsg.QuotasMatchTypeDefault
		}
		req.Components = append(req.Components, component)
	}
	for _, e := range rudeCall[*kmsg.DescribeClientQuotasResponse](t, c, req, 1).Entries {
		for _, v := range e.Values {
			if v.Key == key {
				return v.Value
			}
		}
	}
	return 0
}

// setQuota sets a quota, or deletes it if value is 0, and waits until it is in effect.
func setQuota(t testing.TB, admin *rudeClient, entity, key string, value float64) {
	t.Helper()
	alter := func(entity, key string, value float64) {
		req := &kmsg.AlterClientQuotasRequest{}
		req.Entries = append(req.Entries, quotaEntry(entity, quotaOp{Key: key, Value: value, Remove: value == 0}))
		if e := rudeCall[*kmsg.AlterClientQuotasResponse](t, admin, req, 1).Entries[0]; e.ErrorCode != 0 {
			t.Fatal(kerr.ErrorForCode(e.ErrorCode))
		}
		waittest.Eventually(t, func() error {
			if got := quotaValue(t, admin, entity, key); got != value {
				return fmt.Errorf("%s is %v", key, got)
			}
			return nil
		})
	}
	alter(entity, key, value)
	if harness.Kafka() { // it describes a quota before enforcing it, but enforces it before describing the next change
		alter("user=marker", "producer_byte_rate", float64(time.Now().UnixMicro()))
	}
}

func produceBytes(topic string, acks int16, size int) *kmsg.ProduceRequest {
	req := kmsg.NewPtrProduceRequest()
	req.Acks, req.TimeoutMillis = acks, 30_000
	req.Topics = []kmsg.ProduceRequestTopic{{Topic: topic, Partitions: []kmsg.ProduceRequestTopicPartition{
		{Records: batch(sequence{-1, -1, -1}, strings.Repeat("x", size))},
	}}}
	return req
}

func fetchAt(topic string, offset int64) *kmsg.FetchRequest {
	req, p := kmsg.NewPtrFetchRequest(), kmsg.NewFetchRequestTopicPartition()
	p.FetchOffset, p.PartitionMaxBytes = offset, 1<<20
	req.MaxBytes, req.SessionEpoch = 50<<20, -1
	req.Topics = []kmsg.FetchRequestTopic{{Topic: topic, Partitions: []kmsg.FetchRequestTopicPartition{p}}}
	return req
}

// createReadyTopic creates a topic with one partition and writes one record of size bytes to it.
func createReadyTopic(t testing.TB, address, topic string, size int) {
	t.Helper()
	harness.CreateTopic(t, address, topic, 1)
	client := harness.NewFranz(t, address, kgo.ProducerBatchCompression(kgo.NoCompression()))
	if err := client.ProduceSync(t.Context(), &kgo.Record{Topic: topic, Value: make([]byte, size)}).FirstErr(); err != nil {
		t.Fatal(err)
	}
	client.Close()
}

// TestClientQuotas verifies errors and throttle times that are the same as Kafka's.
func TestClientQuotas(t *testing.T) {
	harness.NotInProfile(t, "the profile's user quotas take precedence over those of this test")
	t.Parallel()
	b := harness.Start(t)
	admin := dialRude(t, b.Address, "admin")
	createReadyTopic(t, b.Address, "t", 50_000)
	q := quotaCheck{b.Address, admin}
	t.Run("validation", q.validation)
	t.Run("precedence", q.precedence)
	t.Run("fetch", q.fetch)
	t.Run("request time", q.requestTime)
	t.Run("mutations", q.mutations)
	t.Run("connections", q.connections)
}

type quotaCheck struct {
	address string
	admin   *rudeClient
}

// about checks a throttle time. The tolerance covers the time that passes between requests.
func about(t *testing.T, what string, gotMs int32, want time.Duration) {
	t.Helper()
	if got := time.Duration(gotMs) * time.Millisecond; (got == 0) != (want == 0) || (got-want).Abs() > want/20+time.Second {
		t.Errorf("%s: throttle time %v, want about %v", what, got, want)
	}
}

func (q quotaCheck) validation(t *testing.T) {
	const produce, connect = "producer_byte_rate", "connection_creation_rate"
	type entries = []kmsg.AlterClientQuotasRequestEntry
	set := func(entity, key string, value float64) entries {
		return entries{quotaEntry(entity, quotaOp{Key: key, Value: value})}
	}
	one := quotaOp{Key: produce, Value: 1}
	for _, tc := range []struct {
		entries entries
		message string // of INVALID_REQUEST; empty for success
	}{
		{set("user=a client-id", produce, 1), ""},
		{set("user=a user=b", produce, 1), ""},
		{set("user=a", "request_percentage", 0.5), ""},
		{set("ip=localhost", connect, 1), ""},
		{set("ip=::1", connect, 1), ""},
		{entries{quotaEntry("user=a")}, ""},
		{entries{quotaEntry("user=a", quotaOp{Key: "unknown", Remove: true})}, ""},
		{set("", produce, 1), "Invalid empty client quota entity"},
		{set("group=g", produce, 1), "Unhandled client quota entity type: group"},
		{set("user=", produce, 1), "Empty user not supported"},
		{set("client-id=", produce, 1), "Empty client-id not supported"},
		{set("user=a ip=10.0.0.1", connect, 1), "Invalid quota entity combination, IP entity shouldnot be combined with User or ClientId"},
		{set("ip=no..host", connect, 1), "no..host is not a valid IP or resolvable host."},
		{set("ip", produce, 1), "Invalid configuration key producer_byte_rate"},
		{set("user", connect, 1), "Invalid configuration key connection_creation_rate"},
		{set("user", "controller_mutation_rate", math.Inf(1)), "Quota controller_mutation_rate must be a finite number"},
		{set("user", produce, math.NaN()), "Quota producer_byte_rate must be a finite number"},
		{set("user", produce, 0), "Quota producer_byte_rate must be greater than 0"},
		{set("user", "request_percentage", -1), "Quota request_percentage must be greater than 0"},
		{set("user", produce, 1.5), "producer_byte_rate cannot be a fractional value."},
		{set("user", produce, 1e19), "Proposed value for producer_byte_rate is too large for a LONG."},
		{set("ip", connect, 3e9), "Proposed value for connection_creation_rate is too large for an INT."},
		{entries{quotaEntry("user=a", one, one)}, "Ignoring duplicate entity ClientQuotaEntity(entries={user=a})"},
		{entries{quotaEntry("user=a client-id", one), quotaEntry("client-id user=a", one)},
			"Ignoring duplicate entity ClientQuotaEntity(entries={client-id=null, user=a})"},
	} {
		resp := rudeCall[*kmsg.AlterClientQuotasResponse](t, q.admin, &kmsg.AlterClientQuotasRequest{Entries: tc.entries, ValidateOnly: true}, 1)
		var got []string
		for _, e := range resp.Entries {
			if e.ErrorCode == 0 {
				got = append(got, "")
			} else if e.ErrorCode == kerr.InvalidRequest.Code && e.ErrorMessage != nil {
				got = append(got, *e.ErrorMessage)
			}
		}
		if len(resp.Entries) != 1 || len(got) != 1 || got[0] != tc.message {
			t.Errorf("%+v: got %q in %+v, want %q", tc.entries, got, resp.Entries, tc.message)
		}
	}
	if got := quotaValue(t, q.admin, "user=a", "request_percentage"); got != 0 {
		t.Errorf("validation set a quota of %v", got)
	}
}

func (q quotaCheck) precedence(t *testing.T) {
	const key, size = "producer_byte_rate", 600_000
	throttle := func(clientID string) int32 {
		return rudeCall[*kmsg.ProduceResponse](t, dialRude(t, q.address, clientID), produceBytes("t", 1, size), 9).ThrottleMillis
	}
	// Each entity is more specific than the previous ones, and has a higher quota.
	entities := []string{"client-id", "client-id=c1", "user", "user client-id", "user client-id=c4",
		"user=ANONYMOUS", "user=ANONYMOUS client-id", "user=ANONYMOUS client-id=c7"}
	setQuota(t, q.admin, "client-id", key, 1000)
	if ms := throttle(""); (ms == 0) != harness.Kafka() { // a deliberate difference
		t.Errorf("empty client ID: throttle time %d ms", ms)
	}
	for i, entity := range entities {
		rate := float64(1000 * (i + 1))
		setQuota(t, q.admin, entity, key, rate)
		if entity != "user=ANONYMOUS" { // it shares its bucket with the default user
			about(t, entity, throttle(fmt.Sprint("c", i)), time.Duration(size/rate-10)*time.Second)
		}
	}
	about(t, "a second connection", throttle("c7"), (2*size/8000-10)*time.Second)
	for _, entity := range entities {
		setQuota(t, q.admin, entity, key, 0)
	}
	about(t, "without quotas", throttle("c7"), 0)
}

func (q quotaCheck) fetch(t *testing.T) {
	setQuota(t, q.admin, "client-id=reader", "consumer_byte_rate", 1000)
	for _, attempt := range []string{"first fetch", "second fetch"} { // a throttled fetch is not charged
		req := fetchAt("t", 0)
		req.SessionEpoch = 0
		resp := rudeCall[*kmsg.FetchResponse](t, dialRude(t, q.address, "reader"), req, 12)
		about(t, attempt, resp.ThrottleMillis, 40*time.Second)
		if resp.ErrorCode != 0 {
			t.Errorf("%s: got the error code %d, want 0", attempt, resp.ErrorCode)
		}
		if resp.SessionID != 0 {
			t.Errorf("%s: got the session %d, want none", attempt, resp.SessionID)
		}
		if len(resp.Topics) != 0 {
			t.Errorf("%s: got %d topics, want none", attempt, len(resp.Topics))
		}
	}
}

func (q quotaCheck) requestTime(t *testing.T) {
	setQuota(t, q.admin, "client-id=busy", "request_percentage", 1e-6)
	for req, version := range map[kmsg.Request]int16{
		kmsg.NewPtrMetadataRequest(): 12, kmsg.NewPtrApiVersionsRequest(): 2, kmsg.NewPtrListGroupsRequest(): 4, produceBytes("t", 1, 1): 9,
		fetchAt("t", 0): 12, kmsg.NewPtrCreateTopicsRequest(): 7, kmsg.NewPtrAlterClientQuotasRequest(): 1,
	} {
		if ms, _ := rudeCall[kmsg.ThrottleResponse](t, dialRude(t, q.address, "busy"), req, version).Throttle(); ms != 1000 {
			t.Errorf("%s: throttle time %d ms, want 1000", kmsg.NameForKey(req.Key()), ms)
		}
	}
}

func (q quotaCheck) mutations(t *testing.T) {
	setQuota(t, q.admin, "client-id=creator", "controller_mutation_rate", 0.01)
	for _, tc := range []struct {
		topic    string
		version  int16
		code     int16
		throttle time.Duration
	}{{"m1", 6, 0, 0}, {"m2", 6, kerr.ThrottlingQuotaExceeded.Code, 189 * time.Second}, {"m2", 5, 0, 389 * time.Second}} {
		req := kmsg.NewPtrCreateTopicsRequest()
		req.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: tc.topic, NumPartitions: 2, ReplicationFactor: 1}}
		resp := rudeCall[*kmsg.CreateTopicsResponse](t, dialRude(t, q.address, "creator"), req, tc.version)
		about(t, fmt.Sprint(tc), resp.ThrottleMillis, tc.throttle)
		if got := resp.Topics[0]; got.ErrorCode != tc.code || got.ErrorMessage != nil {
			t.Errorf("%v: %+v", tc, got)
		}
	}
	auto := &kmsg.MetadataRequest{AllowAutoTopicCreation: true, Topics: []kmsg.MetadataRequestTopic{{Topic: new("m3")}}}
	for range 3 {
		resp := rudeCall[*kmsg.MetadataResponse](t, dialRude(t, q.address, "creator"), auto, 12)
		if code := resp.Topics[0].ErrorCode; code != kerr.UnknownTopicOrPartition.Code || resp.ThrottleMillis != 0 {
			t.Errorf("automatic creation: error %d, throttle time %d ms", code, resp.ThrottleMillis)
		}
	}
	remove := &kmsg.DeleteTopicsRequest{TopicNames: []string{"m1"}, TimeoutMillis: 30_000}
	resp := rudeCall[*kmsg.DeleteTopicsResponse](t, dialRude(t, q.address, "creator"), remove, 5)
	about(t, "deletion", resp.ThrottleMillis, 389*time.Second)
	if got := resp.Topics[0]; got.ErrorCode != kerr.ThrottlingQuotaExceeded.Code || got.ErrorMessage != nil {
		t.Errorf("deletion: %+v", got)
	}
	grow := &kmsg.CreatePartitionsRequest{Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: "m1", Count: 3}}, TimeoutMillis: 30_000}
	grown := rudeCall[*kmsg.CreatePartitionsResponse](t, dialRude(t, q.address, "creator"), grow, 3)
	about(t, "new partitions", grown.ThrottleMillis, 389*time.Second)
	if got := grown.Topics[0]; got.ErrorCode != kerr.ThrottlingQuotaExceeded.Code || got.ErrorMessage != nil {
		t.Errorf("new partitions: %+v", got)
	}
}

func (q quotaCheck) connections(t *testing.T) {
	served := func() bool {
		_, err := dialRude(t, q.address, "c").try(kmsg.NewPtrApiVersionsRequest(), 2)
		return err == nil
	}
	setQuota(t, q.admin, "ip=127.0.0.1", "connection_creation_rate", 1)
	n := 0
	for n < 100 && served() {
		n++
	}
	if n < 10 || n > 20 {
		t.Errorf("%d connections were accepted, want a burst of about 10", n)
	}
	setQuota(t, q.admin, "ip=127.0.0.1", "connection_creation_rate", 0)
	if !served() {
		t.Error("a connection was rejected after the quota was deleted")
	}
}

// TestClientsUnderQuotas verifies that real clients are throttled and still deliver every record exactly once.
func TestClientsUnderQuotas(t *testing.T) {
	harness.NotInProfile(t, "the profile's user quotas take precedence over those of this test")
	t.Parallel()
	const count = 200
	var records []harness.Record
	for i := range count {
		records = append(records, harness.Text("", fmt.Sprintf("%01000d", i)))
	}
	for _, client := range []harness.Client{harness.Franz{}, harness.Java(), harness.Librdkafka()} {
		t.Run(client.Name(), func(t *testing.T) {
			if harness.Kafka() {
				t.Skip("Kafka never delivers a batch that is larger than the burst")
			}
			metrics := fmt.Sprintf("127.0.0.1:%d", harness.FreePort(t))
			b := harness.Start(t, "quota.window.num=2", "metrics.listener=http://"+metrics)
			harness.CreateTopic(t, b.Address, "t", 1)
			admin := dialRude(t, b.Address, "admin")
			setQuota(t, admin, "user", "producer_byte_rate", 70_000)
			setQuota(t, admin, "user", "consumer_byte_rate", 70_000)
			records := slices.Clone(records)
			if client.Name() == "java" { // a cold JVM may send more slowly than the quota, so one record exceeds it
				records[0] = harness.Text("", strings.Repeat("0", 150_000))
			}
			harness.Send(t, client, b.Address, harness.To("t"), records)
			for i, value := range harness.Values(client.Consume(t, b.Address, "g", []string{"t"}, count)) {
				if value != string(records[i].Value) {
					t.Fatalf("record %d is %s", i, strings.TrimLeft(value, "0"))
				}
			}
			checkThrottled(t, metrics, "Produce", "Fetch")
		})
	}
}

// TestShareConsumerUnderQuota verifies that a throttled share consumer receives each record once, without redeliveries.
func TestShareConsumerUnderQuota(t *testing.T) {
	t.Parallel()
	if harness.Kafka() {
		t.Skip("the test reads brolga's metrics")
	}
	harness.NotInProfile(t, "it sends raw requests to one broker, which must lead the partition")
	const count = 30
	metrics := fmt.Sprintf("127.0.0.1:%d", harness.FreePort(t))
	b := harness.Start(t, "quota.window.num=2", "metrics.listener=http://"+metrics)
	harness.CreateTopic(t, b.Address, "t", 1)
	admin := dialRude(t, b.Address, "admin")
	configure := &kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: "g",
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: "share.auto.offset.reset", Value: new("earliest")}},
	}}}
	rudeCall[kmsg.Response](t, admin, configure, 1)
	for range count {
		rudeCall[kmsg.Response](t, admin, produceBytes("t", 1, 10_000), 9)
	}
	setQuota(t, admin, "client-id=worker", "consumer_byte_rate", 100_000)
	worker := harness.NewFranz(t, b.Address, kgo.ClientID("worker"), kgo.ShareGroup("g"), kgo.ConsumeTopics("t"))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for next := int64(0); next < count; {
		fetches := worker.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			t.Fatal(err)
		}
		fetches.EachRecord(func(r *kgo.Record) {
			if r.Offset != next || r.DeliveryCount() != 1 {
				t.Errorf("offset %d in delivery %d, want %d", r.Offset, r.DeliveryCount(), next)
			}
			next++
		})
	}
	checkThrottled(t, metrics, "Fetch")
}

// checkThrottled checks that the broker has throttled requests for each resource.
func checkThrottled(t *testing.T, metricsAddress string, resources ...string) {
	t.Helper()
	resp, err := http.Get("http://" + metricsAddress + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	text, _ := io.ReadAll(resp.Body)
	for _, resource := range resources {
		if !regexp.MustCompile(`(?m)^brolga_quota_throttled_total\{resource="` + resource + `"\} [1-9]`).Match(text) {
			t.Errorf("no %s request was throttled", resource)
		}
	}
}
