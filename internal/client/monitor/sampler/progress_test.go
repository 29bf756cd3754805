package sampler

import (
	"cmp"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/health"
)

// simulatedPartition is a log and a group's position in it.
type simulatedPartition struct {
	written    []int // the second in which each offset was written
	records    []bool
	start      int64
	open       int64 // the first offset of an open transaction, or 0
	committed  int64 // -1 for none
	unassigned bool
	queue      *adminapi.QueueStatus
}

func (p *simulatedPartition) end() int64 { return int64(len(p.written)) }

// next returns the first record at or after an offset, or else the last stable offset.
func (p *simulatedPartition) next(from int64) (int64, bool) {
	stable := cmp.Or(p.open, p.end())
	for offset := max(from, p.start); offset < stable; offset++ {
		if p.records[offset] {
			return offset, true
		}
	}
	return max(from, stable), false
}

// simulation is a group that reads partition 0 of the topics a and b, with a clock that advances by seconds.
type simulation struct {
	name    string // of the group; g by default
	kind    string
	now     int
	a, b    simulatedPartition
	topicID byte
	members []string
	denied  bool // the observer may not read
	fetches int
	group   *Group
}

// write appends n records, followed by gaps offsets that hold none.
func (s *simulation) write(p *simulatedPartition, n, gaps int) {
	for i := range n + gaps {
		p.written, p.records = append(p.written, s.now), append(p.records, i < n)
	}
}

// consume commits up to n more records. Like most clients, it commits the offset after the last one.
func (p *simulatedPartition) consume(n int) {
	for range n {
		offset, found := p.next(p.committed)
		if !found {
			return
		}
		p.committed = offset + 1
	}
}

const everything = 1 << 30

// every reports whether a period of that many seconds begins now.
func (s *simulation) every(seconds int) bool { return s.now%seconds == 0 }

// observe takes a sample in the way that Sampler.trackProgress does.
func (s *simulation) observe(limit time.Duration) health.Group {
	was := cmp.Or(s.group, &Group{})
	g := &Group{Name: cmp.Or(s.name, "g"), Kind: s.kind, State: "Empty", At: time.Unix(int64(1e9+s.now), 0),
		Commits:  map[clusterinfo.TopicPartition]Commit{},
		Progress: was.Progress}
	g.Progress.limit, g.Progress.firstSeen = limit, cmp.Or(was.Progress.firstSeen, g.At)
	for _, id := range s.members {
		g.State, g.Members = "Stable", append(g.Members, Member{ID: id, ClientID: "app", Host: "/h"})
	}
	e := &Ends{Topics: map[string][]PartitionEnds{}, meta: &clusterinfo.Metadata{Topics: map[string]*clusterinfo.Topic{}}}
	logs := map[string]*simulatedPartition{"a": &s.a, "b": &s.b}
	for topic, p := range logs {
		e.Topics[topic], e.meta.Topics[topic] = []PartitionEnds{{Start: p.start, End: p.end()}}, &clusterinfo.Topic{ID: [16]byte{s.topicID}}
		if p.committed >= 0 {
			g.Commits[clusterinfo.TopicPartition{Topic: topic}] = Commit{Offset: p.committed, Queue: p.queue}
		}
		if len(g.Members) > 0 && !p.unassigned {
			g.Members[0].Subscribed = append(g.Members[0].Subscribed, topic)
		}
	}
	g.measure(was, e)
	g.report(func(p clusterinfo.TopicPartition, from, _ int64) (int64, bool, error) {
		if s.fetches++; s.denied {
			return from, false, kerr.TopicAuthorizationFailed
		}
		offset, found := logs[p.Topic].next(from)
		return offset, found, nil
	})
	s.group = g
	return g.Progress.Report
}

// queue models a share group whose records are due after a delay. A worker that runs completes them at once.
func (s *simulation) queue(delay int, running bool) {
	s.write(&s.a, 2, 0)
	due, _ := slices.BinarySearch(s.a.written, s.now-delay)
	if running {
		s.a.committed = int64(due)
	}
	s.a.queue = &adminapi.QueueStatus{Paced: true, DueEnd: int64(due), Ready: int64(due) - s.a.committed}
}

type names = []health.Name

const (
	late, empty  = health.GroupLate, health.GroupLateWithoutMembers
	minute, hour = 60, 3600
)

// scenario is the behavior of a group, and what the observer should conclude.
type scenario struct {
	step    func(s *simulation) // runs every second
	limit   time.Duration       // ten minutes if 0
	seconds int                 // half an hour if 0
	want    names               // all findings that ever appear, sorted
	says    string              // in the last explanation
}

// busy writes two records per second, and commits up to n of them every period.
func busy(s *simulation, period, n int) {
	if s.write(&s.a, 2, 0); s.every(period) {
		s.a.consume(n)
	}
}

func TestBrokenGroupsGetAWarning(t *testing.T) {
	simulate(t, map[string]scenario{
		"exited": {want: names{empty}, says: "It has no members.", step: func(s *simulation) {
			if busy(s, 5, everything*min(1, len(s.members))); s.now == minute {
				s.members = nil
			}
		}},
		"hung": {want: names{late}, says: "Its commits have stopped for at least 30 minutes. It has 1 member, client app at h.",
			step: func(s *simulation) { busy(s, 5, 0) }},
		"crashing on a record and restarting": {want: names{late}, says: "It has rebalanced at least", step: func(s *simulation) {
			busy(s, 5, 0)
			if s.members = nil; s.now%100 < 45 {
				s.members = []string{fmt.Sprint(s.now / 100)}
			}
		}},
		"retrying a record on a quiet topic": {want: names{late}, says: "Offset 3 of a-0 has waited at least 30 minutes",
			step: func(s *simulation) {
				if s.now == 0 {
					s.write(&s.a, 50, 0)
					s.a.consume(3)
				}
			}},
		"stopping one member after the other": {want: names{empty}, limit: 5 * time.Minute, step: func(s *simulation) {
			busy(s, 5, 0)
			s.members = []string{"a", "b", "c"}[min(3, s.now/minute):]
		}},
		"overtaken": {want: names{late}, says: "lost up to 2 records", step: func(s *simulation) { busy(s, 5, 0); s.a.start = 2 }},
		"too slow":  {want: names{late}, says: "too slowly", step: func(s *simulation) { busy(s, 5, 4) }},
	})
}

func TestHealthyGroupsGetNoWarning(t *testing.T) {
	simulate(t, map[string]scenario{
		"a sink that commits every five minutes": {step: func(s *simulation) { busy(s, 5*minute, everything) }},
		"a retry topic with a three-minute delay": {step: func(s *simulation) {
			s.write(&s.a, 2, 0)
			due, _ := slices.BinarySearch(s.a.written, s.now-3*minute)
			s.a.committed = int64(due)
		}},
		"occasional long batches": {step: func(s *simulation) {
			if busy(s, 5, 0); s.now%(12*minute) > 8*minute {
				s.a.consume(everything)
			}
		}},
		"a burst": {want: names{health.GroupCatchingUp}, step: func(s *simulation) {
			if busy(s, 5, 100); s.now == minute {
				s.write(&s.a, 25_000, 0)
			}
		}},
		"a stopped table": {step: func(s *simulation) {
			s.name, s.members = "brolga-tables", nil
			busy(s, 5, 0)
		}},
		"an autoscaler": {step: func(s *simulation) {
			s.members = nil
			for i := range s.now / (2 * minute) % 4 {
				s.members = append(s.members, fmt.Sprint(i, s.now/(8*minute)))
			}
			busy(s, 5, 15*len(s.members))
		}},
		"manual assignment": {step: func(s *simulation) { s.members = nil; busy(s, 5, everything) }},
		"aborted transactions": {step: func(s *simulation) {
			if s.write(&s.a, 0, 5); s.every(15 * minute) {
				s.write(&s.a, 1, 1)
				s.write(&s.b, 1, 1)
			} else if s.every(20) {
				s.a.consume(1)
				s.b.consume(1)
			}
		}},
		"a compacted topic": {step: func(s *simulation) {
			if s.now == 0 {
				s.write(&s.a, 10, 5000)
			} else if s.every(14 * minute) {
				s.write(&s.a, 1, 0)
			} else if s.every(50) {
				s.a.consume(everything)
			}
		}},
		"a backfill of old records": {want: names{health.GroupCatchingUp}, step: func(s *simulation) {
			if s.now == 0 { // one partition after the other
				s.write(&s.a, 20_000, 0)
				s.write(&s.b, 20_000, 0)
				s.b.committed = -1
			}
			if busy(s, 1, 22); s.a.committed == s.a.end() {
				s.b.consume(20)
			}
		}},
		"a changed subscription": {step: func(s *simulation) {
			s.write(&s.b, 2, 0)
			s.b.unassigned = true
			if busy(s, 5, everything); s.now == 20*minute { // a restart must not make the old topic late
				s.members = nil
			} else if s.now == 22*minute {
				s.members = []string{"new"}
			}
		}},
		"an hourly job with its own limit": {limit: 90 * time.Minute, seconds: 3 * hour, step: func(s *simulation) {
			if s.members = nil; s.now%hour < minute {
				s.members = []string{fmt.Sprint(s.now / hour)}
			}
			busy(s, 5, everything*len(s.members))
		}},
	})
}

func TestEdgeCasesOfTheWait(t *testing.T) {
	simulate(t, map[string]scenario{
		"no limit":  {limit: -1, says: "the group has no limit", step: func(s *simulation) { busy(s, 5, 0) }},
		"no commit": {step: func(s *simulation) { s.a.committed = -1; busy(s, 5, 0) }},
		"one partition has stopped, and the lag of another varies": {want: names{late}, says: "but continue in others",
			step: func(s *simulation) {
				if busy(s, 47, everything); s.now == 0 {
					s.write(&s.b, 1, 0)
				}
			}},
		"abandoned": {seconds: 25 * hour, want: names{health.GroupAbandoned, empty}, step: func(s *simulation) {
			if s.members = nil; s.every(minute) {
				s.write(&s.a, 1, 0)
			}
		}},
		"an unreadable marker": {want: names{health.GroupLagUnconfirmed}, step: func(s *simulation) {
			if s.denied = true; s.every(20 * minute) {
				s.write(&s.a, 1, 1)
			} else if s.every(50) {
				s.a.consume(1)
			}
		}},
		"unreadable and growing": {want: names{late}, step: func(s *simulation) { s.denied = true; busy(s, 5, 0) }},
		"an open transaction": {step: func(s *simulation) {
			if s.a.open = 0; s.now > 0 && s.now < 20*minute {
				s.a.open = 2
			}
			busy(s, 70, everything)
		}},
		"retention has passed the commit": {want: names{late}, says: "at least 14 minutes", step: func(s *simulation) {
			busy(s, 5, 0)
			s.a.start = max(0, s.a.end()-2*(15*minute-1))
		}},
		"a recreated topic": {step: func(s *simulation) { busy(s, 5, 0); s.topicID = byte(s.now / (8 * minute)) }},
		"a reset to the start": {step: func(s *simulation) {
			if busy(s, 5, 0); s.now == 0 {
				s.write(&s.a, 10, 0)
			}
			s.a.committed = int64(10 - s.now/(8*minute))
		}},
		"a long delivery delay": {step: func(s *simulation) { s.queue(15*minute, true) }},
		"a delay queue without workers": {want: names{late}, says: "at least 14 minutes",
			step: func(s *simulation) { s.queue(15*minute, false) }},
		"a delay queue whose leader stops reporting": {step: func(s *simulation) {
			if s.queue(29*minute, true); s.now > minute {
				s.a.queue = nil
			}
		}},
		"a member keeps one record of a queue, and completes the later ones": {want: names{late}, step: func(s *simulation) {
			if s.every(10) {
				s.write(&s.a, 1, 0)
			}
			s.a.queue = &adminapi.QueueStatus{Paced: true, DueEnd: s.a.end(), InFlight: 1}
		}},
		"one of a queue's topics loses its workers": {want: names{late}, step: func(s *simulation) {
			s.kind, s.a.unassigned = KindShare, true
			s.write(&s.a, 1, 0)
		}},
		"a hot key falls behind": {want: names{late}, step: func(s *simulation) {
			s.write(&s.a, 2, 0)
			s.a.committed = int64(s.now)
			s.a.queue = &adminapi.QueueStatus{Paced: true, DueEnd: s.a.end(), InFlight: 1, Blocked: s.a.end() - s.a.committed - 1}
		}},
		"a queue works off an old backlog": {want: names{health.GroupCatchingUp}, step: func(s *simulation) {
			if s.now == 0 {
				s.write(&s.a, hour, 0)
			}
			s.a.committed = int64(s.now)
			s.a.queue = &adminapi.QueueStatus{Paced: true, DueEnd: hour, Blocked: hour - s.a.committed}
		}},
		"a queue's backlog shrinks behind a stuck job": {want: names{late}, step: func(s *simulation) {
			if s.now == 0 {
				s.write(&s.a, hour, 0)
			}
			s.a.queue = &adminapi.QueueStatus{Paced: true, DueEnd: hour, Retrying: 1, Ready: int64(hour - s.now)}
		}},
		"a long backoff": {want: names{late}, step: func(s *simulation) {
			if s.now == 0 {
				s.write(&s.a, 1, 0)
			}
			s.a.queue = &adminapi.QueueStatus{Paced: true, DueEnd: 1, Retrying: 1}
			if s.now%(15*minute) < 30 {
				s.a.queue = &adminapi.QueueStatus{Paced: true, DueEnd: 1, InFlight: 1}
			}
		}},
	})
}

func simulate(t *testing.T, scenarios map[string]scenario) {
	for name, c := range scenarios {
		for _, interval := range []int{1, 15, 120} {
			t.Run(fmt.Sprintf("%s/every %d s", name, interval), func(t *testing.T) {
				s, limit := &simulation{members: []string{"first"}}, cmp.Or(c.limit, DefaultLagWarning)
				var seen names
				var last health.Group
				warned := false
				for ; s.now <= cmp.Or(c.seconds, 30*minute); s.now++ {
					if c.step(s); !s.every(interval) {
						continue
					}
					last = s.observe(limit)
					finding, _ := last.Problem()
					if finding != "" && !slices.Contains(seen, finding) {
						seen = append(seen, finding)
					}
					// A growing wait can cross the limit more than once, because the timeline is coarse.
					if warned && finding != late && finding != empty && finding != health.GroupAbandoned {
						t.Fatalf("the warning has become %q after %d s", finding, s.now)
					}
					warned = warned || ((finding == late || finding == empty) && s.group.Wait(AllTopics) > limit*11/10)
					s.checkWaits(t, last)
				}
				slices.Sort(seen)
				if !slices.Equal(seen, c.want) {
					t.Errorf("got %v, want %v: %s", seen, c.want, last.Explain())
				}
				if interval == 1 && !strings.Contains(last.Explain(), c.says) {
					t.Errorf("%q lacks %q", last.Explain(), c.says)
				}
			})
		}
	}
}

// checkWaits verifies that no confirmed wait is longer than that of the record, and that the memory is bounded.
func (s *simulation) checkWaits(t *testing.T, g health.Group) {
	for _, w := range g.Waits {
		p := map[string]*simulatedPartition{"a": &s.a, "b": &s.b}[w.Topic]
		offset, found := p.next(p.committed)
		if !w.Unconfirmed && !s.denied && (!found || w.Duration > time.Duration(s.now-p.written[offset])*time.Second) {
			t.Fatalf("after %d s, the wait is overstated: %+v", s.now, w)
		}
		if n := len(s.group.Progress.backlogs[clusterinfo.TopicPartition{Topic: w.Topic}].ends); n > maxPoints {
			t.Fatalf("%d points", n)
		}
	}
}

func TestWaitOfASlowGroupIsNearlyExact(t *testing.T) {
	s := &simulation{members: []string{"m"}}
	for ; s.now <= 6*3600; s.now++ {
		s.write(&s.a, 2, 0)
		s.a.consume(1)
		s.observe(DefaultLagWarning)
		if exact := time.Duration(s.now/2) * time.Second; exact > time.Minute && s.group.Wait(Scope{Topic: "a"}) < exact*85/100 {
			t.Fatalf("got %v, want %v", s.group.Wait(Scope{Topic: "a"}), exact)
		}
	}
	if s.group.Trend(Scope{Topic: "a"}) != TrendGrowing || s.group.Trend(Scope{Topic: "b"}) != TrendUnknown {
		t.Errorf("trends %s and %s", s.group.Trend(Scope{Topic: "a"}), s.group.Trend(Scope{Topic: "b"}))
	}
}

func TestTrendIsUnknownUntilItIsMeasured(t *testing.T) {
	t.Parallel()
	s := &simulation{}
	for _, phase := range []struct {
		name                    string
		seconds, write, consume int // the last two are per second
		want                    Trend
	}{
		{"without lag", 5, 0, 0, TrendUnknown},
		{"at a jump from 0 to 18", 1, 18, 0, TrendUnknown},
		{"soon after the jump", 30, 0, 0, TrendUnknown},
		{"a minute after the jump", 30, 0, 0, TrendSteady},
		{"while consuming", 5, 0, 1, TrendFalling},
		{"while producing", 15, 2, 0, TrendGrowing},
		{"at a drop to 0", 1, 0, everything, TrendUnknown},
	} {
		for range phase.seconds {
			s.now++
			s.write(&s.a, phase.write, 0)
			s.a.consume(phase.consume)
			s.observe(DefaultLagWarning)
		}
		if got := s.group.Trend(AllTopics); got != phase.want {
			t.Errorf("%s: got %s, want %s", phase.name, got, phase.want)
		}
	}
}

func TestTrendDoesNotContradictTheLag(t *testing.T) {
	t.Parallel()
	type phase struct {
		seconds, write  int   // write is per second
		period, consume int   // consume is per period
		want            Trend // in each second; "" is not checked
	}
	for name, phases := range map[string][]phase{
		"a drain after a jump": {
			{1, 1, 1, 0, ""}, {19, 0, 1, 0, ""}, {1, 99, 1, 0, TrendGrowing}, {6, 0, 1, 0, TrendGrowing},
			{28, 0, 7, 20, TrendUnknown}, {60, 0, 1, 0, TrendUnknown},
		},
		"falling behind":             {{30, 10, 5, 25, ""}, {600, 10, 5, 25, TrendGrowing}},
		"slowly falling behind":      {{300, 10, 5, 48, ""}, {600, 10, 5, 48, TrendGrowing}},
		"catching up":                {{1, 5000, 1, 0, ""}, {30, 10, 5, 60, ""}, {600, 10, 5, 60, TrendFalling}},
		"recovering from an outage":  {{120, 10, 1, 0, ""}, {10, 10, 5, 100, ""}, {60, 10, 5, 100, TrendUnknown}},
		"stopping while catching up": {{1, 5000, 1, 0, ""}, {59, 10, 5, 200, ""}, {7, 10, 1, 0, ""}, {60, 10, 1, 0, TrendUnknown}},
	} {
		s := &simulation{}
		s.observe(DefaultLagWarning)
		for _, phase := range phases {
			for range phase.seconds {
				s.now++
				s.write(&s.a, phase.write, 0)
				if s.every(phase.period) {
					s.a.consume(phase.consume)
				}
				s.observe(DefaultLagWarning)
				if got := s.group.Trend(AllTopics); phase.want != "" && got != phase.want {
					t.Errorf("%s, after %d s: got %s, want %s", name, s.now, got, phase.want)
				}
			}
		}
	}
}

func TestGroupThatKeepsUpCostsNoFetch(t *testing.T) {
	s := &simulation{members: []string{"m"}}
	for ; s.now <= 600; s.now++ {
		if s.write(&s.a, 2, 0); s.every(5) {
			s.a.consume(everything)
		}
		if s.observe(DefaultLagWarning); s.fetches > 0 || s.group.Wait(AllTopics) > 0 {
			t.Fatalf("after %d s: %d fetches, wait %v", s.now, s.fetches, s.group.Wait(AllTopics))
		}
	}
}

// With Apache Kafka, the limit is the observer's own.
func TestDefaultLimitIsAnOption(t *testing.T) {
	for option, want := range map[time.Duration]time.Duration{0: DefaultLagWarning, time.Minute: time.Minute, -1: -1} {
		s, err := Open(t.Context(), "", Options{Bootstrap: []string{"localhost:1"}, LagWarning: option}, slog.New(slog.DiscardHandler), time.Now)
		if err != nil {
			t.Fatal(err)
		}
		group := &Group{At: time.Unix(1, 0)}
		s.trackProgress(t.Context(), &Groups{Groups: map[string]*Group{"g": group}}, nil, nil)
		s.Close()
		if group.Progress.Report.Limit != want {
			t.Errorf("option %v: got %v", option, group.Progress.Report.Limit)
		}
	}
}

// A broker's report can be half a minute older than the description that a command prints beside it.
func TestConfirmUsesTheCurrentMembers(t *testing.T) {
	if got := (&Group{}).confirm(health.Group{Members: 1, Clients: []string{"old at h"}}); got.Members != 0 || got.Clients != nil {
		t.Errorf("after the last member left: %+v", got)
	}
	s := &Group{Members: []Member{{ClientID: "new", Host: "/h"}}}
	if got := s.confirm(health.Group{}); got.Members != 1 || !slices.Equal(got.Clients, []string{"new at h"}) {
		t.Errorf("after a member joined: %+v", got)
	}
}

// A user's own samples lack the topics that the user may not describe.
func TestConfirmDropsHiddenTopicsAndOldOffsets(t *testing.T) {
	s := &Group{Commits: map[clusterinfo.TopicPartition]Commit{{Topic: "t"}: {Offset: 6}}}
	for w, kept := range map[health.Wait]bool{
		{Topic: "hidden", End: 9}:                                false,
		{Topic: "t", Committed: 6, End: 9, Stopped: time.Minute}: true,
		{Topic: "t", Committed: 5, End: 9, Stopped: time.Minute}: false,
		{Topic: "t", Committed: 5, End: 9}:                       true,
		{Topic: "t", Committed: 5, End: 6}:                       false,
	} {
		if got := s.confirm(health.Group{Waits: []health.Wait{w}}); (len(got.Waits) == 1) != kept {
			t.Errorf("%+v: got %+v", w, got.Waits)
		}
	}
}
