package mirror

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// fakeSource returns a client with real connections to brokers whose responses come from fill.
func fakeSource(t *testing.T, limit int64, fill func(req, resp wire.Message)) *client {
	files := Files{
		Dir: "/d",
		System: config.Sources{File: func(string) ([]byte, error) {
			return []byte("bootstrap.servers=a:1\nmirror.topics=.*\nmirror.groups=.*\nrequest.timeout.ms=600000"), nil
		}},
		Dial: func(string, time.Duration) (net.Conn, error) {
			ours, theirs := net.Pipe()
			go serveFake(theirs, fill)
			return ours, nil
		},
	}
	m := &Manager{ctx: t.Context(), memory: newMemory(1 << 20), o: Options{Source: files.Load, Config: Config{ResponseBytes: limit}}}
	c := m.newClient(identity{name: "m"})
	t.Cleanup(c.close)
	if err := c.load(); err != nil {
		t.Fatal(err)
	}
	return c
}

func serveFake(nc net.Conn, fill func(req, resp wire.Message)) {
	defer nc.Close()
	for size := uint32(0); binary.Read(nc, binary.BigEndian, &size) == nil; {
		frame := make([]byte, size)
		if _, err := io.ReadFull(nc, frame); err != nil {
			return
		}
		in := wire.NewReader(frame)
		h, _ := wire.DecodeRequestHeader(in)
		req, resp := wire.NewRequest(h.APIKey), wire.NewResponse(h.APIKey)
		req.Decode(in, h.APIVersion)
		switch resp := resp.(type) {
		case *wire.ApiVersionsResponse:
			for key := range wire.APIKeyConsumerGroupDescribe {
				resp.ApiKeys = append(resp.ApiKeys, wire.ApiVersionsResponseApiVersion{ApiKey: key, MaxVersion: 20})
			}
		case *wire.MetadataResponse:
			resp.ClusterId, resp.Brokers = new("c"), []wire.MetadataResponseBroker{{Host: "a", Port: 1}}
		}
		if metadata, ok := req.(*wire.MetadataRequest); !ok || metadata.Topics == nil {
			fill(req, resp)
		}
		out := resp.Append(wire.AppendResponseHeader(make([]byte, 4), h.APIKey, h.APIVersion, h.CorrelationID), h.APIVersion)
		binary.BigEndian.PutUint32(out, uint32(len(out)-4))
		_, _ = nc.Write(out) // the next read fails too
	}
}

func numbered(n int, suffix string) (names []string) {
	for i := range n {
		names = append(names, fmt.Sprint("name-", i, suffix))
	}
	return names
}

// sourceSize describes a source. Each topic has ten partitions with three replicas.
type sourceSize struct {
	topics, brokers int
	// groups is per broker, and subscribed and offsets are per group.
	groups, subscribed, offsets int
	groupBytes, configBytes     int
}

func (s sourceSize) fill(req, resp wire.Message) {
	switch resp := resp.(type) {
	case *wire.MetadataResponse:
		partitions := make([]wire.MetadataResponsePartition, 10)
		for i := range partitions {
			partitions[i] = wire.MetadataResponsePartition{PartitionIndex: int32(i), ReplicaNodes: []int32{0, 1, 2}, IsrNodes: []int32{0, 1, 2}}
		}
		for _, name := range numbered(s.topics, "") {
			resp.Topics = append(resp.Topics, wire.MetadataResponseTopic{Name: &name, Partitions: partitions})
		}
	case *wire.ListGroupsResponse:
		for _, name := range numbered(s.groups, strings.Repeat("g", s.groupBytes)) {
			resp.Groups = append(resp.Groups, wire.ListGroupsResponseListedGroup{GroupId: name})
		}
	case *wire.DescribeGroupsResponse:
		subscription := (&wire.ConsumerProtocolSubscription{Topics: make([]string, s.subscribed)}).Append(make([]byte, 2), 0)
		for _, name := range req.(*wire.DescribeGroupsRequest).Groups {
			resp.Groups = append(resp.Groups, wire.DescribeGroupsResponseDescribedGroup{
				GroupId: name, ProtocolType: "consumer", Members: []wire.DescribeGroupsResponseDescribedGroupMember{{MemberMetadata: subscription}},
			})
		}
	case *wire.OffsetFetchResponse:
		topics := []wire.OffsetFetchResponseTopics{{Name: "t", Partitions: make([]wire.OffsetFetchResponsePartitions, s.offsets)}}
		for _, g := range req.(*wire.OffsetFetchRequest).Groups {
			resp.Groups = append(resp.Groups, wire.OffsetFetchResponseGroup{GroupId: g.GroupId, Topics: topics})
		}
	case *wire.DescribeConfigsResponse:
		var configs []wire.DescribeConfigsResponseDescribeConfigsResourceResult
		for _, key := range []string{"cleanup.policy", "retention.ms", "retention.bytes", "delete.retention.ms"} {
			value := strings.Repeat("1", s.configBytes+1)
			configs = append(configs, wire.DescribeConfigsResponseDescribeConfigsResourceResult{Name: key, Value: &value})
		}
		for _, r := range req.(*wire.DescribeConfigsRequest).Resources {
			resp.Results = append(resp.Results, wire.DescribeConfigsResponseDescribeConfigsResult{ResourceName: r.ResourceName, Configs: configs})
		}
	}
}

// read reads everything that a snapshot needs, and returns the first error.
func (s sourceSize) read(t *testing.T, limit int64) error {
	c := fakeSource(t, limit, s.fill)
	v, err := c.metadata(nil)
	if err != nil {
		return err
	}
	for _, configs := range c.configs(sortedKeys(v.topics)) {
		err = cmp.Or(err, configs.err)
	}
	groups, listErr := c.listGroups(numbered(s.brokers, ":1"), nil)
	c.readGroups(groups, func(string) bool { return true }, false, nil)
	for _, g := range groups {
		if err = cmp.Or(err, g.err); g.err == nil && (len(g.offsets) != s.offsets || len(g.subscribed) != s.subscribed) {
			t.Fatalf("group %s is incomplete, but has no error", g.name)
		}
	}
	if err = cmp.Or(listErr, err); err == nil && (len(v.topics) != s.topics || len(groups) != s.groups) {
		t.Errorf("read %d topics and %d groups", len(v.topics), len(groups))
	}
	return err
}

func TestLargeSourceFitsIntoANodeWithOneGiB(t *testing.T) {
	size := sourceSize{topics: 10_000, brokers: 3, groups: 50_000, subscribed: 3, offsets: 10}
	if err := size.read(t, 1<<30/3*2/8); err != nil {
		t.Error(err)
	}
}

func TestResponsesOfASourceAreLimited(t *testing.T) {
	for name, size := range map[string]sourceSize{
		"decoded metadata":          {topics: 1000},
		"one frame":                 {brokers: 1, groups: 100, groupBytes: 20_000},
		"groups of all brokers":     {brokers: 100, groups: 100},
		"embedded subscription":     {brokers: 1, groups: 1, subscribed: 10_000},
		"subscriptions of all":      {brokers: 1, groups: 3000, subscribed: 20},
		"offsets of one response":   {brokers: 1, groups: 1, offsets: 10_000},
		"offsets of many responses": {brokers: 1, groups: 2000, offsets: 10},
		"configs of many responses": {topics: 500, configBytes: 700},
	} {
		err := size.read(t, 1<<20)
		if want := "the source's responses need more than 1 MiB of memory: raise"; !strings.Contains(textOf(err), want) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestFetchResponseIsLimited(t *testing.T) {
	for name, partitions := range map[string][]wire.FetchResponsePartitionData{
		"records":    {{Records: make([]byte, 3<<20)}},
		"partitions": slices.Repeat([]wire.FetchResponsePartitionData{{}}, 10_000),
	} {
		c := fakeSource(t, 1<<20, func(_, resp wire.Message) {
			if resp, ok := resp.(*wire.FetchResponse); ok {
				resp.Responses = []wire.FetchResponseFetchableTopicResponse{{Partitions: partitions}}
			}
		})
		l, err := c.m.connect(c.identity, "a:1", true)
		if err != nil {
			t.Fatal(err)
		}
		if err := l.call(&wire.FetchRequest{}, fetchVersion, &wire.FetchResponse{}); !strings.Contains(textOf(err), "MiB of memory") {
			t.Errorf("%s: %v", name, err)
		}
		l.close()
		if used := l.allowance.used.Load(); used != 0 {
			t.Errorf("%s: %d bytes are not returned", name, used)
		}
	}
}
