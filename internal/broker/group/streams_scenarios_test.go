package group

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/cockroachdb/datadriven"
)

// TestStreamsScenarios runs the scenarios in testdata/streams. After an intended change, -rewrite updates them.
func TestStreamsScenarios(t *testing.T) {
	files, err := filepath.Glob("testdata/streams/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("%d scenarios, %v", len(files), err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			withEnv(t, nil, func(w *testEnv) {
				s := &streamsScenario{w: w, members: map[string]*scenarioThread{}}
				datadriven.RunTest(t, file, s.command)
			})
		})
	}
}

// streamsScenario is a coordinator with the streams group "g".
type streamsScenario struct {
	w       *testEnv
	members map[string]*scenarioThread
	output  strings.Builder
}

type scenarioThread struct {
	*streamsMember
	silent bool
	nextMs int64  // time of the next heartbeat
	shown  string // last state written to the output
}

// command executes one scenario command and returns the changes to the members since the previous one.
//
//	join a [count] [epoch=1] [process=p] [static=id] [port=80] [zone=z]
//	                     start a member with tableTopology or countTopology
//	leave a, away a      leave the group; away is a static member's temporary leave
//	crash a              stop sending requests
//	busy a, ready a      stop and resume applying assignments
//	shutdown a           request a shutdown of the application
//	set [standbys=1] [delay=3000] [tags=zone]
//	wait 10s             advance the clock
//	topic in 3           create a topic or add partitions
//	delete-topic t
//	move-coordinator
//	commit a t 0 [epoch=3]
//	endpoints a          print the endpoint information that a member has
//	group                print the group's state and epochs
func (s *streamsScenario) command(t *testing.T, d *datadriven.TestData) string {
	t.Helper()
	s.output.Reset()
	arg := func(i int) string {
		if i < len(d.CmdArgs) {
			return d.CmdArgs[i].Key
		}
		return ""
	}
	m := s.members[arg(0)]
	switch d.Cmd {
	case "join":
		s.join(t, d)
	case "leave", "away":
		fmt.Fprintf(&s.output, "%s %s: %s\n", arg(0), d.Cmd, outcome(m.leave(map[string]int32{"leave": -1, "away": -2}[d.Cmd])))
		delete(s.members, arg(0))
	case "crash":
		delete(s.members, arg(0))
	case "busy", "ready":
		m.busy = d.Cmd == "busy"
	case "shutdown":
		m.shutdown = true
		s.heartbeat(m)
	case "set":
		s.w.setStreams(func(c *StreamsGroupConfig) {
			d.MaybeScanArgs(t, "standbys", &c.StandbyReplicas)
			d.MaybeScanArgs(t, "delay", &c.InitialRebalanceDelayMs)
			d.MaybeScanArgs(t, "tags", &c.RackAwareTags)
		})
	case "wait":
		pause, err := time.ParseDuration(arg(0))
		if err != nil {
			t.Fatal(err)
		}
		s.wait(t, pause)
	case "topic", "delete-topic":
		if n, _ := strconv.Atoi(arg(1)); n > 0 {
			s.w.topics.put(arg(0), arg(0)[0], int32(n))
		} else {
			s.w.topics.remove(arg(0))
		}
		s.w.c.topicsChanged(s.w.topics.Version(), []string{arg(0)})
	case "move-coordinator":
		s.w.resign()
		s.w.restart()
	case "commit":
		partition, _ := strconv.Atoi(arg(2))
		req, epoch := commitOf("g", arg(1), int32(partition), 1), int(m.epoch)
		d.MaybeScanArgs(t, "epoch", &epoch)
		req.MemberId, req.GenerationIdOrMemberEpoch = m.id, int32(epoch)
		return fmt.Sprintf("%s commit: %s\n", m.id, outcome(s.w.commitRequest(9, req).code()))
	case "endpoints":
		return m.knownEndpoints()
	case "group":
		g := s.w.describeStreams()
		return fmt.Sprintf("%s, epoch %d, assigned in %d, %d members\n", g.GroupState, g.GroupEpoch, g.AssignmentEpoch, len(g.Members))
	default:
		d.Fatalf(t, "unknown command %s", d.Cmd)
	}
	s.w.advance(0)
	return s.output.String()
}

func (s *streamsScenario) join(t *testing.T, d *datadriven.TestData) {
	m := &scenarioThread{streamsMember: s.w.newStreamsMember(d.CmdArgs[0].Key)}
	if d.HasArg("count") {
		m.topology = countTopology()
	}
	var text string
	var number int
	d.MaybeScanArgs(t, "process", &m.process)
	if d.MaybeScanArgs(t, "epoch", &number) {
		m.topology.Epoch = int32(number)
	}
	if d.MaybeScanArgs(t, "port", &number) {
		m.endpoint = &wire.StreamsGroupHeartbeatRequestEndpoint{Host: "h", Port: uint16(number)}
	}
	if d.MaybeScanArgs(t, "static", &text) {
		m.instanceID = new(text)
	}
	if d.MaybeScanArgs(t, "zone", &text) {
		m.tags = []wire.StreamsGroupHeartbeatRequestKeyValue{{Key: "zone", Value: text}}
	}
	s.members[m.id] = m
	s.heartbeat(m)
}

// wait advances the clock. Members send their heartbeats when they are due.
func (s *streamsScenario) wait(t *testing.T, pause time.Duration) {
	const step = 100 * time.Millisecond
	for range int(pause / step) {
		s.w.advance(step)
		var live []*streamsMember
		for _, name := range slices.Sorted(maps.Keys(s.members)) {
			m := s.members[name]
			if !m.silent && time.Now().UnixMilli() >= m.nextMs {
				s.heartbeat(m)
			}
			if !m.busy {
				live = append(live, m.streamsMember)
			}
		}
		if problem := doubleOwnership(live); problem != "" {
			t.Fatal(problem)
		}
	}
}

// heartbeat sends a heartbeat and, like real clients, immediately sends another if the assignment has changed. The member
// stops after a fatal error.
func (s *streamsScenario) heartbeat(m *scenarioThread) {
	for before := ""; before != m.has(); {
		before = m.has()
		if code := m.heartbeat(); code != wire.None {
			fmt.Fprintf(&s.output, "%s heartbeat: %s\n", m.id, code.Name())
			m.silent = code != wire.FencedMemberEpoch && code != wire.UnknownMemberId
			return
		}
		now := fmt.Sprintf("%s has %s in epoch %d\n", m.id, m.has(), m.epoch)
		for _, status := range m.last.Status {
			now += fmt.Sprintf("  status %d: %s\n", status.StatusCode, status.StatusDetail)
		}
		for _, topic := range m.missing {
			now += fmt.Sprintf("  create %s with %d partitions\n", topic.Name, topic.NumPartitions)
		}
		if now != m.shown {
			s.output.WriteString(now)
			m.shown = now
		}
	}
	m.nextMs = time.Now().UnixMilli() + int64(m.last.HeartbeatIntervalMs)
}
