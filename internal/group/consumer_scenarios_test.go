package group

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/wire"
	"github.com/cockroachdb/datadriven"
)

// TestConsumerScenarios runs the scenarios of the consumer protocol in testdata/consumer. After an
// intended change, -rewrite updates them:
//
//	go test ./internal/group -run TestConsumerScenarios -rewrite
func TestConsumerScenarios(t *testing.T) {
	files, err := filepath.Glob("testdata/consumer/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("%d scenarios, %v", len(files), err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			inWorld(t, nil, func(w *world) {
				s := &consumerScenario{w: w, members: map[string]*scenarioConsumer{}}
				datadriven.RunTest(t, file, s.command)
			})
		})
	}
}

// consumerScenario is a coordinator with the group "g".
type consumerScenario struct {
	w       *world
	members map[string]*scenarioConsumer
	told    strings.Builder
}

type scenarioConsumer struct {
	*consumer
	silent bool
	nextMs int64  // of its next heartbeat
	shown  string // what was written down last
}

// command executes a line of a scenario and returns what has changed for the members since the
// previous line.
//
//	join a t,u [static=id] [rack=r] [assignor=range] [regex=…]
//	                     a consumer starts; it sends its heartbeats when the group asks for them
//	leave a, away a      it leaves; a static member that will come back is away
//	remove a [static=id] an administrator removes it with LeaveGroup, a static one by that id alone
//	crash a              it sends nothing more
//	busy a, ready a      it gives up no partitions, and does so again
//	wait 10s             time passes
//	topic new 3          a topic is created, or gets more partitions
//	delete-topic t
//	move-coordinator     another broker leads the partition of __consumer_offsets
//	commit a t 0 42 [epoch=3] [version=8]
//	group                the state and the epochs
func (s *consumerScenario) command(t *testing.T, d *datadriven.TestData) string {
	t.Helper()
	s.told.Reset()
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
		s.beat(arg(0), m)
	case "leave", "away":
		epoch := int32(leaveEpoch)
		if d.Cmd == "away" {
			epoch = awayEpoch
		}
		fmt.Fprintf(&s.told, "%s %s: %s\n", arg(0), d.Cmd, outcome(m.leave(epoch)))
		delete(s.members, arg(0))
	case "remove":
		who := wire.LeaveGroupRequestMemberIdentity{MemberId: arg(0), GroupInstanceId: option("static")}
		if who.GroupInstanceId != nil {
			who.MemberId = ""
		}
		resp := begin(s.w, "removal of "+arg(0), func() *wire.LeaveGroupResponse {
			return s.w.c.LeaveGroup(5, &wire.LeaveGroupRequest{GroupId: "g", Members: []wire.LeaveGroupRequestMemberIdentity{who}})
		}).result()
		fmt.Fprintf(&s.told, "remove %s: %s\n", arg(0), outcome(resp.Members[0].ErrorCode))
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
		d.Fatalf(t, "there is no command %s", d.Cmd)
	}
	return s.told.String()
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
	fmt.Fprintf(&s.told, "%s commit: %s\n", args[0].Key, outcome(resp.Topics[0].Partitions[0].ErrorCode))
}

// wait lets time pass. Members send their heartbeats when they are due.
func (s *consumerScenario) wait(pause time.Duration) {
	const step = 100 * time.Millisecond
	for range int(pause / step) {
		s.w.advance(step)
		for _, name := range slices.Sorted(maps.Keys(s.members)) {
			if m := s.members[name]; !m.silent && time.Now().UnixMilli() >= m.nextMs {
				s.beat(name, m)
			}
		}
	}
}

// beat sends a heartbeat and, as the clients do, another one at once if it has changed something.
func (s *consumerScenario) beat(name string, m *scenarioConsumer) {
	for before := ""; before != m.has(); {
		before = m.has()
		if code := m.heartbeat(); code != wire.None {
			fmt.Fprintf(&s.told, "%s heartbeat: %s\n", name, code.Name())
		}
	}
	m.nextMs = time.Now().UnixMilli() + int64(max(m.intervalMs, 500))
	if now := fmt.Sprintf("%s has %s in epoch %d", name, m.has(), m.epoch); now != m.shown {
		fmt.Fprintln(&s.told, now)
		m.shown = now
	}
}
