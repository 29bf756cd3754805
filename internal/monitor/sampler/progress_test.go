package sampler

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/clusterinfo"
	"github.com/brolga-io/brolga/internal/health"
)

// simulatedGroup reads a topic of six partitions, each of which receives ten records per second.
type simulatedGroup struct {
	second    int
	end       int64
	positions [6]int64
	committed [6]int64
	members   []string // the first owns all partitions
	turn      int      // the partition that readInTurn is reading
	turnEnd   int64
}

func (g *simulatedGroup) readAllBut(stuck int) {
	for p := range g.positions {
		if p != stuck {
			g.positions[p] = g.end
		}
	}
}

// readInTurn reads like a consumer that finishes what it has fetched from one partition before it starts on the next.
func (g *simulatedGroup) readInTurn(records int) {
	for range records {
		if g.positions[g.turn] >= g.turnEnd {
			g.turn, g.turnEnd = (g.turn+1)%len(g.positions), g.end
		}
		g.positions[g.turn] = min(g.end, g.positions[g.turn]+1)
	}
}

func (g *simulatedGroup) snapshot() (*Groups, *Ends) {
	s := &Group{Name: "g", State: "Stable", At: time.Unix(int64(1e9+g.second), 0), Commits: map[clusterinfo.TopicPartition]Commit{}}
	e := &Ends{Topics: map[string][]PartitionEnds{}}
	for _, id := range g.members {
		client, _, _ := strings.Cut(id, "#")
		s.Members = append(s.Members, Member{ID: id, ClientID: client, Host: "/h"})
	}
	for i, offset := range g.committed {
		p := clusterinfo.TopicPartition{Topic: "t", Partition: int32(i)}
		s.Commits[p] = Commit{Offset: offset}
		e.Topics["t"] = append(e.Topics["t"], PartitionEnds{End: g.end, In: 10})
		if len(s.Members) > 0 {
			s.Members[0].Assigned = append(s.Members[0].Assigned, p)
		}
	}
	return &Groups{Groups: map[string]*Group{"g": s}}, e
}

// pageOpensAndCloses is a sampling interval that alternates with one of a second.
const pageOpensAndCloses = 18

func TestProgressNamesTheCause(t *testing.T) {
	for name, c := range map[string]struct {
		step     func(g *simulatedGroup)
		finding  string // the only one, which must not come and go
		trend    Trend
		estimate bool
	}{
		"healthy":                {func(g *simulatedGroup) { g.readAllBut(-1) }, "", TrendSteady, false},
		"poison":                 {func(g *simulatedGroup) { g.readAllBut(2) }, "stuck at t-2, offset 0", TrendStuck, false},
		"slow":                   {func(g *simulatedGroup) { g.readInTurn(10) }, "falling behind", TrendGrowing, false},
		"slightly slow":          {func(g *simulatedGroup) { g.readInTurn(40) }, "falling behind", TrendGrowing, false},
		"stopped":                {func(g *simulatedGroup) { g.members = nil }, "", TrendGrowing, false},
		"poison without members": {func(g *simulatedGroup) { g.members = nil; g.readAllBut(2) }, "", TrendGrowing, false},
		"catching up": {func(g *simulatedGroup) {
			g.end = max(g.end, 100_000)
			for p := range g.positions {
				g.positions[p] += 20
			}
		}, "", TrendFalling, true},
		"poison and a backlog elsewhere": {func(g *simulatedGroup) {
			g.readAllBut(2)
			g.positions[3] = max(0, g.end-300)
		}, "stuck at t-2, offset 0", TrendStuck, false},
		"catching up in turn": {func(g *simulatedGroup) {
			g.end = max(g.end, 56_000)
			budget := int64(300)
			for p := range g.positions {
				read := min(budget, g.end-g.positions[p])
				g.positions[p] += read
				budget -= read
			}
		}, "", TrendFalling, false},
		"evicted": {func(g *simulatedGroup) {
			g.readAllBut(2)
			if g.second > 400 {
				g.members = nil
			}
		}, "stuck at t-2, offset 0", TrendStuck, false},
		"restarts with a backoff": {func(g *simulatedGroup) {
			g.members = nil
			if g.second%120 < 45 {
				g.members = []string{fmt.Sprint("a#", g.second/120)}
				g.readAllBut(2)
			}
		}, "stuck at t-2, offset 0", TrendStuck, false},
		"job with two workers": {func(g *simulatedGroup) {
			g.members = nil
			if g.second%90 < 60 {
				g.members = []string{fmt.Sprint("a#", g.second/90)}
				g.readAllBut(-1)
			}
			if g.second%90 < 30 {
				g.members = append(g.members, fmt.Sprint("b#", g.second/90))
			}
		}, "", TrendSteady, false},
		"rebalance loop": {func(g *simulatedGroup) {
			g.readAllBut(-1)
			g.members = []string{"a", fmt.Sprint("b#", g.second/40)}
		}, "in a rebalance loop", TrendSteady, false},
		"rolling restart": {func(g *simulatedGroup) {
			g.readAllBut(-1)
			g.members = nil
			for i := range 30 {
				g.members = append(g.members, fmt.Sprint("a#", i+min(30, g.second/30)))
			}
		}, "", TrendSteady, false},
		"periodic job": {func(g *simulatedGroup) {
			g.members = nil
			if g.second%60 < 10 {
				g.members = []string{fmt.Sprint("a#", g.second/60)}
				g.readAllBut(-1)
			}
		}, "", TrendSteady, false},
	} {
		for _, sampleEvery := range []int{1, 15, pageOpensAndCloses} {
			k, g := &Cluster{healthSamplers: healthSamplers{Blocked: &Poller[BlockedGroups]{}}}, &simulatedGroup{members: []string{"a"}}
			k.Meta = &Poller[clusterinfo.Metadata]{}
			var prev *Groups
			var findings []string
			for ; g.second <= 900; g.second++ {
				g.end += 10
				if c.step(g); g.second%5 == 0 {
					g.committed = g.positions
				}
				if watched := sampleEvery == pageOpensAndCloses && g.second%90 < 30; !watched && g.second%sampleEvery != 0 {
					continue
				}
				now, e := g.snapshot()
				k.trackProgress(t.Context(), now, prev, e)
				prev = now
				progress := now.Get("g").Progress
				if _, phrase := progress.Problems.Problem(); phrase != "" || len(findings) > 0 {
					findings = slices.Compact(append(findings, phrase))
				}
				if g.second > 90 && (progress.CatchUp > 0) != c.estimate && (!c.estimate || sampleEvery != pageOpensAndCloses) {
					t.Fatalf("%s, every %d s: estimate %v after %d s", name, sampleEvery, progress.CatchUp, g.second)
				}
			}
			progress := prev.Get("g").Progress
			_, last := progress.Problems.Problem()
			if strings.Join(findings, "; ") != c.finding || last != c.finding || progress.Trend("") != c.trend {
				t.Errorf("%s, every %d s: findings %q, finally %q, trend %s", name, sampleEvery, findings, last, progress.Trend(""))
			}
			if loop := progress.Problems.Loop; loop != nil && loop.Client != "b at h" {
				t.Errorf("%s: blames %s", name, loop.Client)
			}
			if want := time.Duration(g.end-g.committed[0]) * time.Second / 10; progress.CatchUp > 0 && (progress.CatchUp-want).Abs() > want/3 {
				t.Errorf("%s: estimate %v, want %v", name, progress.CatchUp, want)
			}
		}
	}
}

// A user's own samples lack the topics that the user may not describe.
func TestConfirmDropsHiddenTopicsAndOldOffsets(t *testing.T) {
	s := &Group{Members: []Member{{}}, Commits: map[clusterinfo.TopicPartition]Commit{{Topic: "t", Partition: 0}: {Offset: 5},
		{Topic: "t", Partition: 1}: {Offset: 6}}}
	got := s.confirm(health.Group{Behind: []string{"hidden"},
		Stuck: []health.StuckPartition{{Topic: "hidden"}, {Topic: "t", Offset: 5}, {Topic: "t", Partition: 1, Offset: 5}}})
	if _, phrase := got.Problem(); phrase != "stuck at t-0, offset 5" || len(got.Behind) > 0 {
		t.Errorf("got %+v", got)
	}
}
