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

// TestScenarios runs the scenarios in testdata/scenarios and compares the results. After an
// intended change, -rewrite updates them:
//
//	make test PKG=internal/broker/group RUN=TestScenarios ARGS=-rewrite
func TestScenarios(t *testing.T) {
	files, err := filepath.Glob("testdata/scenarios/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("%d scenarios, %v", len(files), err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			withEnv(t, nil, func(w *testEnv) {
				s := &scenario{w: w, members: map[string]*scenarioMember{}}
				datadriven.RunTest(t, file, s.command)
			})
		})
	}
}

// scenario is a coordinator with one group of named members. Responses are written to the output as they arrive.
type scenario struct {
	w       *testEnv
	members map[string]*scenarioMember
	output  strings.Builder
}

type scenarioMember struct {
	*client
	joining *call[*wire.JoinGroupResponse]
	syncing *call[*wire.SyncGroupResponse]
	silent  bool
	rejoin  bool // a heartbeat response requested a rejoin
}

// command executes a line of a scenario and returns the responses since the previous line.
//
//	join a [static=id]        JoinGroup; a static member has an id that survives restarts
//	sync a [a=0,1 b=2,3]      SyncGroup; the leader assigns partitions
//	commit a 42               OffsetCommit for partition 0
//	leave a                   LeaveGroup
//	crash a                   the member sends nothing more
//	restart a                 replaces the member's process, with the same static id
//	wait 10s                  time passes; members send a heartbeat every second
//	move-coordinator          another broker leads the partition of __consumer_offsets
//	committed                 the group's committed offset of partition 0
func (s *scenario) command(t *testing.T, d *datadriven.TestData) string {
	t.Helper()
	s.output.Reset()
	name := ""
	if len(d.CmdArgs) > 0 {
		name = d.CmdArgs[0].Key
	}
	m := s.members[name]
	switch d.Cmd {
	case "join":
		if m == nil {
			m = &scenarioMember{client: s.w.newClient("g", name)}
			s.members[name] = m
		}
		if d.HasArg("static") {
			id := ""
			d.ScanArgs(t, "static", &id)
			m.static(id)
		}
		m.joining, m.rejoin = m.enter(), false
	case "sync":
		m.syncing = m.sync(s.assignment(d.CmdArgs[1:]))
	case "commit":
		offset := int64(0)
		if _, err := fmt.Sscan(d.CmdArgs[1].Key, &offset); err != nil {
			t.Fatal(err)
		}
		s.record(name, "commit: "+outcome(m.commit("t", 0, offset)))
	case "leave":
		s.record(name, "leave: "+outcome(m.leave()))
		delete(s.members, name)
	case "crash":
		m.silent = true
	case "restart":
		s.members[name] = &scenarioMember{client: m.restarted()}
	case "wait":
		pause, err := time.ParseDuration(name)
		if err != nil {
			t.Fatal(err)
		}
		s.wait(pause)
	case "move-coordinator":
		s.w.resign()
		s.w.restart()
	case "committed":
		return fmt.Sprint(s.w.committed("g", "t", 0))
	default:
		d.Fatalf(t, "unknown command %s", d.Cmd)
	}
	s.recordResponses()
	return s.output.String()
}

// assignment returns the leader's assignment, by member ID.
func (s *scenario) assignment(args []datadriven.CmdArg) map[string]string {
	assign := map[string]string{}
	for _, arg := range args {
		assign[s.members[arg.Key].memberID] = strings.Join(arg.Vals, ",")
	}
	return assign
}

// wait advances the clock. Members that are able to send heartbeats do so.
func (s *scenario) wait(pause time.Duration) {
	for range int(pause / time.Second) {
		s.w.advance(time.Second)
		s.recordResponses()
		for _, name := range s.names() {
			m := s.members[name]
			if m.silent || m.rejoin || m.generation < 0 || m.joining != nil || m.syncing != nil {
				continue
			}
			if code := m.heartbeat(); code != wire.None {
				m.rejoin = true
				s.record(name, "heartbeat: "+code.Name())
			}
		}
	}
}

// recordResponses writes the responses that have arrived to the output.
func (s *scenario) recordResponses() {
	for _, name := range s.names() {
		m := s.members[name]
		if m.joining != nil && m.joining.responded() {
			s.joined(name, m, m.joining.result())
			m.joining = nil
		}
		if m.syncing != nil && m.syncing.responded() {
			resp := m.syncing.result()
			if resp.ErrorCode != wire.None {
				s.record(name, "sync: "+resp.ErrorCode.Name())
			} else {
				s.record(name, fmt.Sprintf("has partitions %q", resp.Assignment))
			}
			m.syncing = nil
		}
	}
}

func (s *scenario) joined(name string, m *scenarioMember, resp *wire.JoinGroupResponse) {
	if resp.ErrorCode != wire.None {
		s.record(name, "join: "+resp.ErrorCode.Name())
		return
	}
	m.applyJoinResponse(resp)
	text := fmt.Sprintf("is in generation %d", resp.GenerationId)
	if resp.Leader == resp.MemberId {
		text += fmt.Sprintf(", as the leader of %d", len(resp.Members))
	}
	s.record(name, text)
}

func (s *scenario) record(name, what string) { fmt.Fprintf(&s.output, "%s %s\n", name, what) }

func outcome(code wire.ErrorCode) string {
	if code == wire.None {
		return "done"
	}
	return code.Name()
}

func (s *scenario) names() []string { return slices.Sorted(maps.Keys(s.members)) }
