package group

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/cockroachdb/datadriven"
)

// TestConsumerScenarios runs the scenarios of the consumer protocol in testdata/consumer. After an
// intended change, -rewrite updates them:
//
//	make test PKG=internal/broker/group RUN=TestConsumerScenarios ARGS=-rewrite
func TestConsumerScenarios(t *testing.T) {
	files, err := filepath.Glob("testdata/consumer/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("%d scenarios, %v", len(files), err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			withEnv(t, nil, func(w *testEnv) {
				s := &consumerScenario{w: w, members: map[string]*scenarioConsumer{}}
				datadriven.RunTest(t, file, s.command)
			})
		})
	}
}

// consumerScenario is a coordinator with the group "g".
type consumerScenario struct {
	w       *testEnv
	members map[string]*scenarioConsumer
	output  strings.Builder
}

type scenarioConsumer struct {
	*consumer
	silent bool
	nextMs int64  // time of the next heartbeat
	shown  string // last state written to the output
}

// command executes one scenario command and returns the changes to the members since the previous one.
//
//	join a t,u [static=id] [rack=r] [assignor=range] [regex=…]
//	                     start a consumer, which sends heartbeats at the requested interval
//	leave a, away a      leave the group; away is a static member's temporary leave
//	remove a [static=id] remove the member with LeaveGroup, by instance ID if given
//	crash a              stop sending requests
//	busy a, ready a      stop and resume revoking partitions
//	wait 10s             advance the clock
//	topic new 3          create a topic or add partitions
//	delete-topic t
//	move-coordinator     move the partition of __consumer_offsets to another broker
//	commit a t 0 42 [epoch=3] [version=8]
//	group                print the group's state and epochs
func (s *consumerScenario) command(t *testing.T, d *datadriven.TestData) string {
	t.Helper()
	s.output.Reset()
	arg := func(i int) string {
		if i < len(d.CmdArgs) {
			return d.CmdArgs[i].Key
		}
		return ""
	}
	option := func(name string) *string {
		if !d.HasArg(name) {
			return nil
		}
		value := ""
		d.ScanArgs(t, name, &value)
		return &value
	}
	m := s.members[arg(0)]
	switch d.Cmd {
	case "join":
		m = &scenarioConsumer{consumer: s.w.newConsumer("g", arg(0))}
		if arg(1) != "" && len(d.CmdArgs[1].Vals) == 0 {
			m.topics = strings.Split(arg(1), "+")
		}
		m.instanceID, m.rack, m.assignor, m.regex = option("static"), option("rack"), option("assignor"), option("regex")
		s.members[arg(0)] = m
		s.heartbeat(arg(0), m)
	case "leave", "away":
		epoch := int32(leaveEpoch)
		if d.Cmd == "away" {
			epoch = staticLeaveEpoch
		}
		fmt.Fprintf(&s.output, "%s %s: %s\n", arg(0), d.Cmd, outcome(m.leave(epoch)))
		delete(s.members, arg(0))
	case "remove":
		identity := wire.LeaveGroupRequestMemberIdentity{MemberId: arg(0), GroupInstanceId: option("static")}
		if identity.GroupInstanceId != nil {
			identity.MemberId = ""
		}
		resp := begin(s.w, "removal of "+arg(0), func() *wire.LeaveGroupResponse {
			return s.w.c.LeaveGroup(5, &wire.LeaveGroupRequest{GroupId: "g", Members: []wire.LeaveGroupRequestMemberIdentity{identity}})
		}).result()
		fmt.Fprintf(&s.output, "remove %s: %s\n", arg(0), outcome(resp.Members[0].ErrorCode))
	case "crash":
		m.silent = true
	case "busy", "ready":
		m.busy = d.Cmd == "busy"
	case "wait":
		pause, err := time.ParseDuration(arg(0))
		if err != nil {
			t.Fatal(err)
		}
		s.wait(pause)
	case "topic":
		n := 0
		if _, err := fmt.Sscan(arg(1), &n); err != nil {
			t.Fatal(err)
		}
		s.w.topics.put(arg(0), 9, int32(n))
		s.w.c.topicsChanged(s.w.topics.Version(), []string{arg(0)})
	case "delete-topic":
		s.w.topics.remove(arg(0))
		s.w.c.topicsChanged(s.w.topics.Version(), []string{arg(0)})
	case "move-coordinator":
		s.w.resign()
		s.w.restart()
	case "commit":
		s.commit(t, m, d.CmdArgs, option("epoch"), option("version"))
	case "group":
		d := s.w.c.ConsumerGroupDescribe(&wire.ConsumerGroupDescribeRequest{GroupIds: []string{"g"}}).Groups[0]
		return fmt.Sprintf("%s, epoch %d, assigned in %d by %s, %d members\n",
			d.GroupState, d.GroupEpoch, d.AssignmentEpoch, d.AssignorName, len(d.Members))
	default:
		d.Fatalf(t, "unknown command %s", d.Cmd)
	}
	return s.output.String()
}

func (s *consumerScenario) commit(t *testing.T, m *scenarioConsumer, args []datadriven.CmdArg, epoch, version *string) {
	partition, offset, generation, v := int32(0), int64(0), m.epoch, int16(9)
	if _, err := fmt.Sscan(args[2].Key+" "+args[3].Key, &partition, &offset); err != nil {
		t.Fatal(err)
	}
	if epoch != nil {
		if _, err := fmt.Sscan(*epoch, &generation); err != nil {
			t.Fatal(err)
		}
	}
	if version != nil {
		if _, err := fmt.Sscan(*version, &v); err != nil {
			t.Fatal(err)
		}
	}
	req := &wire.OffsetCommitRequest{GroupId: "g", MemberId: m.id, GroupInstanceId: m.instanceID,
		GenerationIdOrMemberEpoch: generation, RetentionTimeMs: -1, Topics: []wire.OffsetCommitRequestTopic{
			{Name: args[1].Key, Partitions: []wire.OffsetCommitRequestPartition{
				{PartitionIndex: partition, CommittedOffset: offset, CommittedLeaderEpoch: -1},
			}},
		}}
	resp := begin(s.w, "commit", func() *wire.OffsetCommitResponse { return s.w.c.OffsetCommit(v, req) }).result()
	fmt.Fprintf(&s.output, "%s commit: %s\n", args[0].Key, outcome(resp.Topics[0].Partitions[0].ErrorCode))
}

// wait advances the clock. Members send their heartbeats when they are due.
func (s *consumerScenario) wait(pause time.Duration) {
	const step = 100 * time.Millisecond
	for range int(pause / step) {
		s.w.advance(step)
		for _, name := range slices.Sorted(maps.Keys(s.members)) {
			if m := s.members[name]; !m.silent && time.Now().UnixMilli() >= m.nextMs {
				s.heartbeat(name, m)
			}
		}
	}
}

// heartbeat sends a heartbeat and, like real clients, immediately sends another if the assignment has changed.
func (s *consumerScenario) heartbeat(name string, m *scenarioConsumer) {
	for before := ""; before != m.has(); {
		before = m.has()
		if code := m.heartbeat(); code != wire.None {
			fmt.Fprintf(&s.output, "%s heartbeat: %s\n", name, code.Name())
		}
	}
	m.nextMs = time.Now().UnixMilli() + int64(max(m.intervalMs, 500))
	if now := fmt.Sprintf("%s has %s in epoch %d", name, m.has(), m.epoch); now != m.shown {
		fmt.Fprintln(&s.output, now)
		m.shown = now
	}
}
