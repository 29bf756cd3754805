//go:build integration && linux

package resourcelimits

import (
	"encoding/binary"
	"fmt"
	"net"
	"strings"
	"syscall"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// scenarios are the attacks other than the floods.
var scenarios = map[string]scenario{
	"unread_Produce":    func(n *node) attack { return unread(stranger, 1, emptyPartitions(n, 240_000), 9) },
	"pipelined_Produce": func(n *node) attack { return unread(stranger, 100, emptyPartitions(n, 20_000), 9) },
	"pipelined_records": func(n *node) attack {
		req := n.produceRequest(500_000)
		req.Acks = -1
		return unread("tenant", 20, req, 9)
	},
	"unread_ListGroups": func(n *node) attack {
		n.storeMany(900, func(i int) bool { return n.commit(longName("tenant", i), own, 1, "") })
		return unread("tenant", 10, &wire.ListGroupsRequest{}, 0)
	},
	"unread_Metadata": func(n *node) attack {
		n.createWideTopic(1000)
		return unread("tenant", 1000, &wire.MetadataRequest{}, 9)
	},
	"unread_DescribeGroups": func(n *node) attack {
		var req wire.DescribeGroupsRequest
		n.storeMany(30, func(i int) bool {
			req.Groups = append(req.Groups, fmt.Sprint(own, i))
			return n.stabilize(req.Groups[i], 900_000)
		})
		return unread("tenant", 10, &req, 5)
	},
	"unread_OffsetFetch": func(n *node) attack {
		n.createWideTopic(200)
		var req wire.OffsetFetchRequest
		n.storeMany(30, func(i int) bool {
			req.Groups = append(req.Groups, wire.OffsetFetchRequestGroup{GroupId: fmt.Sprint(own, i), MemberEpoch: -1})
			return n.commit(req.Groups[i].GroupId, wideTopic, 200, strings.Repeat("m", 4000))
		})
		return unread("tenant", 10, &req, 8)
	},
	"unread_Fetch": func(n *node) attack {
		produce := n.produceRequest(900_000)
		n.storeMany(60, func(int) bool { return n.ask("tenant", produce, 9, nil) })
		req := n.plain(wire.APIKeyFetch).(*wire.FetchRequest)
		req.MaxBytes, req.Topics[0].Partitions[0].PartitionMaxBytes = 50<<20, 50<<20
		return unread("tenant", 10, req, 12)
	},
	"unfinished_large": func(*node) attack { return unfinished(100, 100_000_000, 20_000_000) },
	"unfinished_small": func(*node) attack { return unfinished(2000, 1_000_000, 990_000) },
	"idle_connections": func(n *node) attack {
		// Descriptors are not divided among users, so this attack on memory must not use them up.
		var limit syscall.Rlimit
		if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil || limit.Max < 20_000 {
			n.t.Fatalf("this test needs ulimit -Hn 20000 or more; got %d, %v", limit.Max, err)
		}
		req := emptyPartitions(n, 2000)  // a connection may keep the buffers of its last request
		turns := make(chan struct{}, 20) // all at once would be an attack on the CPU, which only quotas divide
		return attack{user: stranger, connections: 10_000, completes: true, run: func(conn net.Conn, _ int) {
			turns <- struct{}{}
			defer func() { <-turns }()
			exchange(conn, req, 9, nil)
		}}
	},
	"share_sessions": func(n *node) attack {
		partitions := make([]wire.ShareFetchRequestFetchPartition, 100_000)
		for i := range partitions {
			partitions[i].PartitionIndex = int32(i)
		}
		request := func(member int, epoch int32) wire.Request {
			return &wire.ShareFetchRequest{ // a renewal returns at once
				GroupId: new(own), MemberId: new(fmt.Sprint("member", member)), ShareSessionEpoch: epoch, IsRenewAck: true,
				Topics: []wire.ShareFetchRequestFetchTopic{{TopicId: unknownTopic(member, epoch), Partitions: partitions}},
			}
		}
		return growing("tenant", 4, func(conn net.Conn, member int) {
			for epoch := range int32(50) {
				if !exchange(conn, request(member, epoch), 2, nil) {
					return
				}
			}
		})
	},
	"fetch_sessions": func(n *node) attack {
		partitions := make([]wire.FetchRequestFetchPartition, 50_000)
		for i := range partitions {
			partitions[i].Partition = int32(i)
		}
		return growing("tenant", 20, func(conn net.Conn, number int) {
			req, resp := n.plain(wire.APIKeyFetch).(*wire.FetchRequest), new(wire.FetchResponse)
			for round := range int32(15) {
				req.Topics = []wire.FetchRequestFetchTopic{{TopicId: unknownTopic(number, round), Partitions: partitions}}
				if !exchange(conn, req, 13, resp) {
					return
				}
				req.SessionEpoch++
				if req.SessionId = resp.SessionId; req.SessionId == 0 { // there is no session any more, so ask for a new one
					req.SessionEpoch = 0
				}
			}
		})
	},
}

// growing returns an attack that lasts until all its requests have been answered or rejected. run must read the responses.
func growing(user string, connections int, run func(conn net.Conn, number int)) attack {
	return attack{user: user, connections: connections, completes: true, run: func(conn net.Conn, number int) {
		conn.SetDeadline(time.Now().Add(3 * time.Minute))
		run(conn, number)
	}}
}

// unread sends a request several times on each of 100 connections.
func unread(user string, times int, req wire.Request, version int16) attack {
	frame := frameOf(req, version)
	return attack{user: user, connections: 100, run: func(conn net.Conn, _ int) {
		for range times {
			conn.Write(frame)
		}
	}}
}

// unfinished sends the start of a request, and then a byte now and then, which keeps the connection from timing out.
func unfinished(connections int, announced uint32, sent int) attack {
	start := frameOf(&wire.ProduceRequest{}, 9)
	start = append(start, make([]byte, sent)...)
	binary.BigEndian.PutUint32(start, announced)
	return attack{user: stranger, connections: connections, run: func(conn net.Conn, _ int) {
		pace := time.NewTicker(200 * time.Millisecond)
		defer pace.Stop()
		for _, err := conn.Write(start); err == nil; _, err = conn.Write([]byte{0}) {
			<-pace.C
		}
	}}
}

func emptyPartitions(n *node, count int) wire.Request {
	req := n.plain(wire.APIKeyProduce).(*wire.ProduceRequest)
	partitions := make([]wire.ProduceRequestPartitionProduceData, count)
	for i := range partitions {
		partitions[i].Index = int32(i)
	}
	req.TopicData[0].PartitionData = partitions
	return req
}

func unknownTopic(connection int, round int32) (id wire.UUID) {
	binary.BigEndian.PutUint64(id[:], uint64(connection+1)<<32|uint64(round))
	return id
}

// storeMany calls store up to count times, until the node rejects it.
func (n *node) storeMany(count int, store func(i int) bool) {
	stored := 0
	for stored < count && store(stored) {
		stored++
	}
	if stored < count/3 {
		n.t.Fatalf("the node has stored only %d of %d items, which is too few for the attack", stored, count)
	}
}

const wideTopic = own + "-wide"

func (n *node) createWideTopic(partitions int32) {
	req := n.plain(wire.APIKeyCreateTopics).(*wire.CreateTopicsRequest)
	req.Topics[0].Name, req.Topics[0].NumPartitions = wideTopic, partitions
	n.ask("tenant", req, 7, nil)
	n.until("the topic exists", func() bool { return n.partitions() > int(partitions) })
}

// commit commits offsets for the first partitions of a topic.
func (n *node) commit(group, topic string, partitions int32, metadata string) bool {
	offsets := wire.OffsetCommitRequestTopic{Name: topic}
	for i := range partitions {
		offsets.Partitions = append(offsets.Partitions, wire.OffsetCommitRequestPartition{PartitionIndex: i, CommittedMetadata: &metadata})
	}
	req := &wire.OffsetCommitRequest{GroupId: group, GenerationIdOrMemberEpoch: -1, Topics: []wire.OffsetCommitRequestTopic{offsets}}
	var resp wire.OffsetCommitResponse
	return n.ask("tenant", req, 5, &resp) && resp.Topics[0].Partitions[0].ErrorCode == wire.None
}

// stabilize creates a classic group whose only member has an assignment of the given size.
func (n *node) stabilize(group string, bytes int) bool {
	join, joined := n.plain(wire.APIKeyJoinGroup).(*wire.JoinGroupRequest), new(wire.JoinGroupResponse)
	join.GroupId = group
	if !n.ask("tenant", join, 3, joined) {
		return false
	}
	req := &wire.SyncGroupRequest{
		GroupId: group, GenerationId: joined.GenerationId, MemberId: joined.MemberId,
		Assignments: []wire.SyncGroupRequestAssignment{{MemberId: joined.MemberId, Assignment: make([]byte, bytes)}},
	}
	var resp wire.SyncGroupResponse
	return n.ask("tenant", req, 2, &resp) && resp.ErrorCode == wire.None
}

// floods returns a scenario for each API, which sends its worst request on many connections.
func floods(template *node) map[string]scenario {
	template.start()
	defer template.stop()
	all := map[string]scenario{}
	for _, target := range kafkaTargets(template) {
		all["flood_"+target.name] = func(n *node) attack {
			user := "tenant"
			if target.key == wire.APIKeyCreateTopics || target.key == wire.APIKeyCreatePartitions {
				user = stranger // partitions are not divided among users; see docs/explanation/security-model.md
			}
			target.prepare(n, user)
			req, version := n.worstRequest(target, user)
			return unread(user, 3, req, version)
		}
	}
	return all
}

// worstRequest finds the list or string whose inflation allocates the most, and makes a list as long as the node accepts.
func (n *node) worstRequest(t target, user string) (wire.Request, int16) {
	const probeLength, maxLength, maxBytes = 1000, 240_000, 4 << 20
	build := func(s shape, length int) wire.Request {
		g := newGenerator(s, n.known)
		g.length = length
		return g.request(t.key)
	}
	worst, most, bytes := plainShape(t), 0, 1
	for _, variant := range t.variants {
		var shapes []shape
		sites := t.survey(variant)
		for _, list := range sites.lists {
			shapes = append(shapes, shape{list: list, variant: variant})
		}
		for _, text := range sites.texts {
			shapes = append(shapes, shape{text: text, variant: variant})
		}
		for _, s := range shapes {
			n.doing = fmt.Sprintf("probing %+v", s)
			req, before := build(s, probeLength), n.allocated()
			n.ask(user, req, int16(variant), nil)
			if allocated := n.allocated() - before; allocated > most {
				worst, most = s, allocated
				bytes = len(frameOf(req, int16(variant)))
			}
		}
	}
	length, version := min(maxLength, probeLength*maxBytes/bytes), int16(worst.variant)
	req := build(worst, length)
	for length > probeLength && !n.ask(user, req, version, nil) {
		length /= 4
		req = build(worst, length)
	}
	n.t.Logf("%+v with a length of %d: %d bytes", worst, length, len(frameOf(req, version)))
	return req, version
}
