package simulator

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"reflect"
	"strconv"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/broker/mirror"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// otherCluster is the machine from which all requests of the other cluster's mirrors seem to come.
const otherCluster = firstClient - 1

// buildMirrors creates a process's mirror manager, as package node does.
func (p *process) buildMirrors() {
	side := p.w.mirror
	if side == nil {
		return
	}
	p.mirrors = mirror.New(mirror.Options{
		BrokerID: p.node.id, ClusterID: p.w.clusterID, Source: p.mirrorSource, Replicas: p.replicas, Groups: checkedGroups{p.groups, p},
		Config: mirror.Config{MemoryBytes: oneOf[int64](p.rng, 4<<10, 1<<20), DiscoveryInterval: time.Second,
			OffsetsInterval: 250 * time.Millisecond, Quiet: time.Second},
		Controller: controller.MirrorClient{StorageClient: p.storageClient()}, Send: p.sendToMirrors,
		TopicDefaults:          func(*metadata.Image) map[string]string { return config.MirroredDefaults(p.static.Lookup) },
		CreateCoordinatorTopic: func(string) error { return errLost }, // it exists before any mirror
		StoreCompleted:         p.persister.StoreCompleted,
		Sched:                  p.runtime.Scheduler, Log: p.traceLog(),
	})
	p.w.every(20*time.Millisecond, p, "wake", p.wakeFetches) // the mirror appends without a request
	if p.tiering != nil && side.source != nil {
		p.buildBackupManager(2*time.Second, time.Hour)
	}
}

func (p *process) publishMirrors(image *metadata.Image, delta *metadata.Delta) {
	if p.mirrors == nil {
		return
	}
	p.mirrors.Apply(image, delta)
	if p.backups != nil {
		p.backups.Apply(image, delta)
	}
}

func (p *process) sendToMirrors(broker int32, q mirror.PeerRequest) (resp mirror.PeerResponse, _ error) {
	got, err := roundTrip[any](p, broker, "mirror peer", func(to *process, reply func(any)) {
		to.call(func() {
			resp, err := to.mirrors.Serve(q)
			to.checkLeaders()
			if err != nil {
				reply(err)
				return
			}
			reply(resp)
		})
	})
	resp, _ = got.(mirror.PeerResponse)
	rejection, _ := got.(error)
	return resp, cmp.Or(err, rejection)
}

func (p *process) mirrorSource(string) (*mirror.Source, error) {
	source := p.w.mirror.source
	if source == nil {
		p.w.fail("M7 read-only: a restored cluster contacts a source")
		return nil, errRefused
	}
	return &mirror.Source{Addresses: []string{"node:1", "node:2", "node:3"}, Topics: []string{".*"}, Groups: []string{".*"},
		Connect: func(address string, _ func(int) ([]byte, error), _ func(int) error) (mirror.Conn, error) {
			id, err := strconv.Atoi(strings.TrimPrefix(address, "node:"))
			return &sourceConn{p: p, source: source, id: int32(id)}, err
		}}, nil
}

// sourceConn is a mirror's connection to one process of the other cluster.
type sourceConn struct {
	p, peer *process
	source  *simulation
	id      int32
	closed  bool
}

// Serves implements mirror.Conn.
func (*sourceConn) Serves(int16) (lowest, highest int16, ok bool) { return 0, math.MaxInt16, true }

// Close implements mirror.Conn.
func (c *sourceConn) Close() error {
	c.closed = true
	return nil
}

// RoundTrip implements mirror.Conn. Both messages are encoded, so that they have only the fields of their version.
func (c *sourceConn) RoundTrip(req wire.Request, version int16, resp wire.Message) error {
	c.p.wakeFetches()
	sent := reflect.New(reflect.TypeOf(req).Elem()).Interface().(wire.Request)
	sent.Decode(wire.NewReader(req.Append(nil, version)), version)
	var response []byte
	done, failure := false, errRefused
	c.source.request(otherCluster, c.p, c.id, "mirror", 1200*time.Millisecond, func(to *process, reply func(any)) {
		c.peer = cmp.Or(c.peer, to)
		if c.peer != to || !to.feed.published {
			reply(nil)
			return
		}
		to.call(func() { reply(to.serveMirror(sent, version).Append(nil, version)) })
	}, func(got any, err error) {
		response, _ = got.([]byte)
		done = true
		if errors.Is(err, errLost) {
			failure = os.ErrDeadlineExceeded
		}
	})
	stepper{c.p}.Park(func() bool { return done || c.closed })
	if response == nil {
		return failure
	}
	resp.Decode(wire.NewReader(response), version)
	return nil
}

// serveMirror handles the requests that a mirror may send, like package api.
func (p *process) serveMirror(req wire.Request, version int16) wire.Message {
	switch req := req.(type) {
	case *wire.MetadataRequest:
		return p.serveMetadata(req)
	case *wire.FetchRequest:
		return p.serveMirrorFetch(req, version)
	case *wire.ListOffsetsRequest:
		return p.serveListOffsets(req)
	case *wire.ListConfigResourcesRequest:
		return new(wire.ListConfigResourcesResponse) // no group has configs
	case *wire.DescribeConfigsRequest:
		return p.serveTopicConfigs(req)
	case *wire.ListGroupsRequest:
		return p.groups.ListGroups(req)
	case *wire.DescribeGroupsRequest:
		return p.groups.DescribeGroups(version, req)
	case *wire.OffsetFetchRequest:
		return p.groups.OffsetFetch(version, req)
	case *wire.FindCoordinatorRequest:
		leader := p.feed.image.TopicByName(metadata.OffsetsTopic).Partition(p.groups.PartitionFor(req.Key)).Leader
		if leader < 0 {
			return &wire.FindCoordinatorResponse{ErrorCode: wire.CoordinatorNotAvailable}
		}
		return &wire.FindCoordinatorResponse{NodeId: leader, Host: "node", Port: leader}
	case *wire.AdminRequest:
		if req.Operation == adminapi.MirrorOriginOperation {
			var q adminapi.TopicQuery
			must(json.Unmarshal(req.Arguments, &q))
			body, err := json.Marshal(p.mirrors.Origin(q.Topic))
			must(err)
			return &wire.DocumentResponse{Body: body}
		}
	}
	panic(fmt.Sprintf("BUG: M7 read-only: a mirror sends %T to its source", req))
}

func (p *process) serveMetadata(req *wire.MetadataRequest) *wire.MetadataResponse {
	if req.AllowAutoTopicCreation {
		p.w.fail("M7 read-only: a mirror allows its source to create topics")
	}
	image, resp := p.feed.image, &wire.MetadataResponse{ClusterId: &p.w.clusterID}
	for b := range image.Brokers() {
		if !b.Fenced {
			resp.Brokers = append(resp.Brokers, wire.MetadataResponseBroker{NodeId: b.ID, Host: "node", Port: b.ID})
		}
	}
	if req.Topics == nil {
		for t := range image.Topics() {
			req.Topics = append(req.Topics, wire.MetadataRequestTopic{Name: &t.Name})
		}
	}
	for _, q := range req.Topics {
		row := wire.MetadataResponseTopic{Name: q.Name, ErrorCode: wire.UnknownTopicOrPartition}
		if t := image.TopicByName(*q.Name); t != nil {
			row.ErrorCode, row.TopicId, row.IsInternal = wire.None, t.ID, metadata.InternalTopic(t.Name)
			for number, mp := range t.Partitions() {
				row.Partitions = append(row.Partitions, wire.MetadataResponsePartition{
					PartitionIndex: number, LeaderId: mp.Leader, LeaderEpoch: mp.LeaderEpoch, ReplicaNodes: mp.Replicas, IsrNodes: mp.ISR,
				})
			}
		}
		resp.Topics = append(resp.Topics, row)
	}
	return resp
}

// serveMirrorFetch delays an empty response instead of waiting for records, because a consumer's fetch cannot be stepped.
func (p *process) serveMirrorFetch(req *wire.FetchRequest, version int16) *wire.FetchResponse {
	wait := min(time.Duration(req.MaxWaitMs), 60) * time.Millisecond
	req.MaxWaitMs = 0
	f, err := p.replicas.BeginFetch(p.feed.image, version, req, p.wallMs(), nil)
	if err != nil {
		return &wire.FetchResponse{ErrorCode: codeOf(err)}
	}
	f.Run(nil)
	resp := p.fetchResponse(f)
	f.Finish(p.wallMs())
	for _, t := range resp.Responses {
		for _, d := range t.Partitions {
			if part, err := p.replicas.FindByID(p.feed.image, t.TopicId, d.PartitionIndex); err == nil && len(d.Records) > 0 {
				p.w.mirror.recordServed(part, d.Records)
				wait = 0
			}
		}
	}
	_ = p.sleep(context.Background(), wait)
	return resp
}

func (p *process) serveListOffsets(req *wire.ListOffsetsRequest) *wire.ListOffsetsResponse {
	resp := new(wire.ListOffsetsResponse)
	for _, t := range req.Topics {
		row := wire.ListOffsetsResponseListOffsetsTopicResponse{Name: t.Name}
		for _, q := range t.Partitions {
			var found replica.FoundOffset
			part, err := p.replicas.Find(p.feed.image, t.Name, q.PartitionIndex)
			if err == nil {
				found, err = part.OffsetFor(replica.OffsetQuery{Timestamp: q.Timestamp, LeaderEpoch: q.CurrentLeaderEpoch,
					CommittedOnly: req.IsolationLevel == readCommitted, ToLogEnd: req.ReplicaId != -1})
			}
			if err == nil && q.Timestamp == replica.EarliestTimestamp {
				p.w.mirror.starts[nameOf(part)] = max(p.w.mirror.starts[nameOf(part)], found.Offset)
			}
			row.Partitions = append(row.Partitions, wire.ListOffsetsResponseListOffsetsPartitionResponse{
				PartitionIndex: q.PartitionIndex, ErrorCode: codeOf(err), Offset: found.Offset, LeaderEpoch: found.LeaderEpoch,
			})
		}
		resp.Topics = append(resp.Topics, row)
	}
	return resp
}

func (p *process) serveTopicConfigs(req *wire.DescribeConfigsRequest) *wire.DescribeConfigsResponse {
	resp, defs := new(wire.DescribeConfigsResponse), config.TopicDefs()
	for _, q := range req.Resources {
		result := wire.DescribeConfigsResponseDescribeConfigsResult{ResourceType: q.ResourceType, ResourceName: q.ResourceName}
		if p.feed.image.TopicByName(q.ResourceName) == nil {
			result.ErrorCode = wire.UnknownTopicOrPartition
		}
		for _, def := range defs {
			value, _ := config.TopicValue(def, p.feed.image.Config(q.ResourceType, q.ResourceName), p.static.Lookup)
			entry := wire.DescribeConfigsResponseDescribeConfigsResourceResult{Name: def.Name, Value: &value}
			if _, set := p.feed.image.Config(q.ResourceType, q.ResourceName)[def.Name]; set {
				entry.ConfigSource = int8(config.SourceTopic)
			}
			result.Configs = append(result.Configs, entry)
		}
		resp.Results = append(resp.Results, result)
	}
	return resp
}
