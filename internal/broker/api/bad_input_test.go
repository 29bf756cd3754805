package api

import (
	"encoding/binary"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// This file tests malformed headers and bodies (see test/repo/lint/testdata/bad-input.md). After each one, a valid request
// on a new connection must succeed.

// rawFrame concatenates the parts and adds a length prefix.
func rawFrame(parts ...[]byte) []byte {
	b := make([]byte, 4)
	for _, p := range parts {
		b = append(b, p...)
	}
	binary.BigEndian.PutUint32(b, uint32(len(b)-4))
	return b
}

// rawHeader is a request header with an arbitrary client ID.
func rawHeader(key, version int16, rest ...byte) []byte {
	b := wire.AppendInt16(nil, key)
	b = wire.AppendInt16(b, version)
	b = wire.AppendInt32(b, 99)
	return append(b, rest...)
}

// noClient is a null client ID, without and with tagged fields after it.
var (
	noClient       = []byte{0xff, 0xff}
	noClientNoTags = []byte{0xff, 0xff, 0}
)

// mustBeHealthy checks that requests on a new connection succeed.
func (b *dataBroker) mustBeHealthy(what string) {
	b.t.Helper()
	c := b.client()
	if got := c.produce(9, produceTo("t", 0, 1, records("next"))); got.ErrorCode != 0 {
		b.t.Errorf("%s: the next produce: %v", what, got.ErrorCode.Name())
	}
	if got := c.fetchOne(12, fetchFrom("t", 0, 0)); got.ErrorCode != 0 {
		b.t.Errorf("%s: the next fetch: %v", what, got.ErrorCode.Name())
	}
}

// closes verifies that each frame causes its connection to be closed without a response.
func closes(t *testing.T, frames map[string][]byte) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		b := newDataBroker(t)
		b.topic("t", 1)
		for what, frame := range frames {
			c := b.client()
			c.write(frame)
			begin := time.Now()
			c.mustBeClosed()
			if d := time.Since(begin); d != 0 {
				t.Errorf("%s: closed after %v", what, d)
			}
			b.mustBeHealthy(what)
		}
	})
}

func TestUnknownAPIKeyClosesConnection(t *testing.T) {
	frames := map[string][]byte{}
	for _, key := range []int16{-1, 4, 93, 999, 32767} {
		frames[fmt.Sprint(key)] = rawFrame(rawHeader(key, 0, noClient...))
	}
	closes(t, frames)
}

func TestUnsupportedAPIVersionIsRejected(t *testing.T) {
	frames := map[string][]byte{}
	for _, r := range table() {
		if r.key == wire.APIKeyApiVersions {
			continue
		}
		for _, v := range []int16{r.min - 1, r.max + 1, 32767} {
			frames[fmt.Sprintf("key %d version %d", r.key, v)] = rawFrame(rawHeader(r.key, v, noClientNoTags...))
		}
	}
	closes(t, frames)
	synctest.Test(t, func(t *testing.T) {
		b := newDataBroker(t)
		c := b.client()
		for _, version := range []int16{-1, 6, 99, 32767} {
			c.write(rawFrame(rawHeader(wire.APIKeyApiVersions, version, noClientNoTags...)))
			var resp wire.ApiVersionsResponse
			if id := c.readResponse(&resp, wire.APIKeyApiVersions, 0); id != 99 {
				t.Errorf("version %d: correlation id %d", version, id)
			}
			if resp.ErrorCode != wire.UnsupportedVersion || len(resp.ApiKeys) != len(brokerRows()) {
				t.Errorf("version %d: %v with %d APIs", version, resp.ErrorCode.Name(), len(resp.ApiKeys))
			}
		}
	})
}

func TestAPIOfAnotherListenerClosesConnection(t *testing.T) {
	frames := map[string][]byte{}
	for _, key := range []int16{52, 56, 58, 62, 63} {
		frames[fmt.Sprint(key)] = rawFrame(rawHeader(key, 0, noClientNoTags...))
	}
	closes(t, frames)
	synctest.Test(t, func(t *testing.T) {
		b := newDataBroker(t)
		b.topic("t", 1)
		b.api.ControllerListeners = []string{listenerName}
		// Now the same listener belongs to a controller, which does not support Produce and
		// ListOffsets.
		for _, key := range []int16{wire.APIKeyProduce, wire.APIKeyListOffsets} {
			c := b.client()
			c.write(c.encode(map[int16]wire.Request{0: produceTo("t", 0, 1, records("x")), 2: &wire.ListOffsetsRequest{}}[key], 9))
			c.mustBeClosed()
		}
		var resp wire.ApiVersionsResponse
		b.client().roundTrip(softwareRequest("a", "1"), 4, &resp)
		if len(resp.ApiKeys) == 0 {
			t.Fatal("got no APIs, want those of a controller")
		}
		for _, k := range resp.ApiKeys {
			if api, _ := wire.LookupAPI(k.ApiKey); !api.Listeners.Has(wire.ControllerListener) {
				t.Errorf("%s is advertised on a controller's listener", api.Name)
			}
		}
	})
}

func TestMalformedHeaderOrBodyClosesConnection(t *testing.T) {
	body := func(b ...byte) []byte { return b }
	closes(t, map[string][]byte{
		"header of version 1 for a flexible version": rawFrame(rawHeader(1, 12, noClient...)),
		"tagged field of the header too long":        rawFrame(rawHeader(18, 3, 0xff, 0xff, 1, 0, 100)),
		"client id of length -2":                     rawFrame(rawHeader(18, 0, 0xff, 0xfe)),
		"client id longer than the frame":            rawFrame(rawHeader(18, 0, 0x7f, 0xff, 'a')),
		"23 2^28-1 tags":                             rawFrame(rawHeader(18, 3, 0xff, 0xff, 0xff, 0xff, 0xff, 0x7f)),
		"23 2^32-1 tags": rawFrame(rawHeader(18, 3, noClientNoTags...),
			body(2, 'a', 2, '1', 0xff, 0xff, 0xff, 0xff, 0x0f)),
		"tags twice":           rawFrame(rawHeader(18, 3, 0xff, 0xff, 2, 5, 0, 5, 0)),
		"tags descending":      rawFrame(rawHeader(18, 3, 0xff, 0xff, 2, 5, 0, 4, 0)),
		"varint of six bytes":  rawFrame(rawHeader(18, 3, noClientNoTags...), body(0x80, 0x80, 0x80, 0x80, 0x80, 1)),
		"varint above 32 bits": rawFrame(rawHeader(18, 3, noClientNoTags...), body(0xff, 0xff, 0xff, 0xff, 0x7f)),
		"string of length -5": rawFrame(rawHeader(2, 1, noClient...),
			body(0xff, 0xff, 0xff, 0xff, 0, 0, 0, 1, 0xff, 0xfb)),
		"array of length -2": rawFrame(rawHeader(2, 1, noClient...),
			body(0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xfe)),
		"null for a string that cannot be null": rawFrame(rawHeader(18, 3, noClientNoTags...), body(0, 2, '1', 0)),
	})
}

// produceHead returns a Produce request up to the array of topics.
func produceHead(version int16) []byte {
	if version >= produceFlexibleFrom {
		return append(rawHeader(0, version, noClientNoTags...), 0, 0, 1, 0, 0, 1, 0)
	}
	return append(rawHeader(0, version, noClient...), 0xff, 0xff, 0, 1, 0, 0, 1, 0)
}

func TestMalformedProduceClosesConnection(t *testing.T) {
	frames := map[string][]byte{}
	for version := int16(3); version <= 13; version++ {
		add := func(what string, b ...byte) {
			frames[fmt.Sprintf("%s, version %d", what, version)] = rawFrame(produceHead(version), b)
		}
		if version < produceFlexibleFrom {
			add("26 2^31-1 topics", 0x7f, 0xff, 0xff, 0xff)
			add("28 -2 topics", 0xff, 0xff, 0xff, 0xfe)
			add("null topics", 0xff, 0xff, 0xff, 0xff)
			add("27 2^31-1 partitions", 0, 0, 0, 1, 0, 1, 't', 0x7f, 0xff, 0xff, 0xff)
			add("null name", 0, 0, 0, 1, 0xff, 0xff, 0, 0, 0, 0)
			add("records of length -5", 0, 0, 0, 1, 0, 1, 't', 0, 0, 0, 1, 0, 0, 0, 0, 0xff, 0xff, 0xff, 0xfb)
			add("records beyond the frame", 0, 0, 0, 1, 0, 1, 't', 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 1, 0)
			continue
		}
		topic := []byte{2, 2, 't'}
		if version >= produceTopicIDFrom {
			topic = append([]byte{2}, make([]byte, 16)...)
		}
		add("26 2^32-2 topics", 0xff, 0xff, 0xff, 0xff, 0x0f)
		add("null topics", 0)
		add("varint of six bytes", 0x80, 0x80, 0x80, 0x80, 0x80, 1)
		add("a million partitions", append(topic, 0xc1, 0x84, 0x3d)...)
		add("records beyond the frame", append(topic, 2, 0, 0, 0, 0, 0x80, 2)...)
		add("23 2^28-1 tags", append(topic, 2, 0, 0, 0, 0, 1, 0xff, 0xff, 0xff, 0x7f)...)
		add("tags twice", append(topic, 2, 0, 0, 0, 0, 1, 2, 5, 0, 5, 0, 0, 0)...)
		add("tag longer than the rest", append(topic, 2, 0, 0, 0, 0, 1, 1, 5, 100, 0, 0)...)
	}
	closes(t, frames)
}

func TestUnusualClientIDsAreServed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newDataBroker(t)
		b.topic("t", 1)
		for _, id := range []string{"", strings.Repeat("x", 32767), "\xff\xfe", "\x1b[31m\n\x00", "a b"} {
			c := b.client()
			h := wire.RequestHeader{APIKey: 18, APIVersion: 3, CorrelationID: -5, ClientID: &id}
			c.write(rawFrame(softwareRequest("a", "1").Append(h.Append(nil), 3)))
			var resp wire.ApiVersionsResponse
			// Any correlation ID is returned unchanged.
			if got := c.readResponse(&resp, 18, 3); got != -5 || resp.ErrorCode != 0 {
				t.Errorf("client id %.20q: correlation id %d, %v", id, got, resp.ErrorCode.Name())
			}
			h = wire.RequestHeader{APIKey: 0, APIVersion: 9, CorrelationID: -6, ClientID: &id}
			c.write(rawFrame(produceTo("t", 0, 1, records("x")).Append(h.Append(nil), 9)))
			var produced wire.ProduceResponse
			if got := c.readResponse(&produced, 0, 9); got != -6 {
				t.Errorf("client id %.20q: produce answered %d", id, got)
			}
		}
	})
}

func TestBytesAfterRequestBodyAreIgnored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newDataBroker(t)
		b.topic("t", 1)
		c := b.client()
		for _, req := range []wire.Request{softwareRequest("a", "1"), fetchFrom("t", 0, 0), produceTo("t", 0, 1, records("x"))} {
			c.write(rawFrame(c.encode(req, 4)[4:], []byte("more than there should be")))
			var resp wire.Message = wire.NewResponse(req.APIKey())
			c.readResponse(resp, req.APIKey(), 4)
		}
	})
}

func TestRequestsWithManyPartitionsAreServed(t *testing.T) {
	needsFullSpeed(t)
	synctest.Test(t, func(t *testing.T) {
		b := newDataBroker(t)
		b.topic("t", 1)
		for version := int16(3); version <= 13; version++ {
			c := b.client()
			req := produceTo("t", 0, 1, nil)
			one := req.TopicData[0]
			for range 10_000 {
				req.TopicData = append(req.TopicData, one)
			}
			var resp wire.ProduceResponse
			c.roundTrip(req, version, &resp)
			if len(resp.Responses) != 10_001 {
				t.Errorf("version %d: %d topics answered", version, len(resp.Responses))
			}
			many := produceTo("t", 0, 1, nil)
			for i := range int32(100_000) {
				many.TopicData[0].PartitionData = append(many.TopicData[0].PartitionData, wire.ProduceRequestPartitionProduceData{Index: i})
			}
			c.roundTrip(many, version, &resp)
			if n := len(resp.Responses[0].PartitionResponses); n != 100_001 {
				t.Errorf("version %d: %d partitions answered", version, n)
			}
		}
		b.mustBeHealthy("many partitions")
	})
}

// TestFetchAndListOffsetsServeManyPartitions verifies that requests with 10,000 entries for one topic, or with 100,000
// partitions, are served within the limit.
func TestFetchAndListOffsetsServeManyPartitions(t *testing.T) {
	needsFullSpeed(t)
	synctest.Test(t, func(t *testing.T) {
		b := newDataBroker(t)
		b.topic("t", 1)
		for version := int16(4); version <= 18; version++ {
			many, wide := fetchFrom("t", 0, 0), fetchFrom("t", 0, 0)
			for range 10_000 {
				many.Topics = append(many.Topics, many.Topics[0])
			}
			for i := range int32(100_000) {
				p := wide.Topics[0].Partitions[0]
				p.Partition = i
				wide.Topics[0].Partitions = append(wide.Topics[0].Partitions, p)
			}
			for _, req := range []*wire.FetchRequest{many, wide} {
				var resp wire.FetchResponse
				b.client().roundTrip(req, version, &resp)
				if resp.ErrorCode != wire.None || len(resp.Responses) == 0 {
					t.Errorf("Fetch %d: %v with %d topics", version, resp.ErrorCode.Name(), len(resp.Responses))
				}
			}
			b.mustBeHealthy("many partitions fetched")
		}
		for version := int16(1); version <= 11; version++ {
			req := &wire.ListOffsetsRequest{ReplicaId: consumerReplicaID}
			topic := wire.ListOffsetsRequestListOffsetsTopic{Name: "t"}
			for i := range int32(100_000) {
				p := wire.ListOffsetsRequestListOffsetsPartition{}
				p.SetDefaults()
				p.PartitionIndex, p.Timestamp = i, -1
				topic.Partitions = append(topic.Partitions, p)
			}
			for range 10_000 {
				req.Topics = append(req.Topics, wire.ListOffsetsRequestListOffsetsTopic{Name: "t", Partitions: topic.Partitions[:1]})
			}
			req.Topics = append(req.Topics, topic)
			var resp wire.ListOffsetsResponse
			b.client().roundTrip(req, version, &resp)
			if len(resp.Topics) != 10_001 || len(resp.Topics[10_000].Partitions) != 100_000 {
				t.Errorf("ListOffsets %d: %d topics", version, len(resp.Topics))
			}
			b.mustBeHealthy("many offsets listed")
		}
	})
}

// softwareRequest returns an ApiVersions request with this client software.
func softwareRequest(name, version string) *wire.ApiVersionsRequest {
	req := &wire.ApiVersionsRequest{}
	req.SetDefaults()
	req.ClientSoftwareName, req.ClientSoftwareVersion = name, version
	return req
}

func TestInvalidClientSoftwareNameIsRejected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newDataBroker(t)
		for version := int16(3); version <= 5; version++ {
			c := b.client()
			for name, want := range map[string]wire.ErrorCode{
				"librdkafka": 0, "a": 0, "a-b.c": 0, "9": 0,
				"": wire.InvalidRequest, "\"; DROP": wire.InvalidRequest, "a\n": wire.InvalidRequest, "-a": wire.InvalidRequest,
				"a.": wire.InvalidRequest, "a b": wire.InvalidRequest, "ü": wire.InvalidRequest,
			} {
				for _, req := range []*wire.ApiVersionsRequest{softwareRequest(name, "1.0"), softwareRequest("name", name)} {
					var resp wire.ApiVersionsResponse
					c.roundTrip(req, version, &resp)
					if resp.ErrorCode != want || (want == 0) != (len(resp.ApiKeys) > 0) {
						t.Errorf("version %d, software %q %q: %v with %d APIs",
							version, req.ClientSoftwareName, req.ClientSoftwareVersion, resp.ErrorCode.Name(), len(resp.ApiKeys))
					}
				}
			}
		}
	})
}

// needsFullSpeed skips a large-input test in -short mode. It takes minutes under the race detector, and other tests
// cover the same concurrency.
func needsFullSpeed(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("make release-check runs it, without the race detector")
	}
}
