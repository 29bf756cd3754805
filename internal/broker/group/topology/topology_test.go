package topology

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// parse builds a topology from subtopologies such as "in <r:3 >next +store join". A plain word is a source topic, < marks a
// repartition source with an optional fixed count, > a sink and + a changelog; join copartitions all inputs.
func parse(subtopologies ...string) *wire.StreamsGroupTopologyValue {
	v := &wire.StreamsGroupTopologyValue{}
	for i, text := range subtopologies {
		s, join := Subtopology{SubtopologyId: fmt.Sprint(i)}, wire.StreamsGroupTopologyValueCopartitionGroup{}
		for _, word := range strings.Fields(text) {
			name, count, _ := strings.Cut(word[1:], ":")
			info := TopicInfo{Name: name}
			_, _ = fmt.Sscan(count, &info.Partitions)
			switch {
			case word == "join":
				s.CopartitionGroups = append(s.CopartitionGroups, join)
			case word[0] == '<':
				join.RepartitionSourceTopics = append(join.RepartitionSourceTopics, int16(len(s.RepartitionSourceTopics)))
				s.RepartitionSourceTopics = append(s.RepartitionSourceTopics, info)
			case word[0] == '>':
				s.RepartitionSinkTopics = append(s.RepartitionSinkTopics, name)
			case word[0] == '+':
				s.StateChangelogTopics = append(s.StateChangelogTopics, info)
			default:
				join.SourceTopics = append(join.SourceTopics, int16(len(s.SourceTopics)))
				s.SourceTopics = append(s.SourceTopics, word)
			}
		}
		v.Subtopologies = append(v.Subtopologies, s)
	}
	return v
}

// existing treats names such as t3 as existing topics with that many partitions.
func existing(name string) (partitions int32) {
	_, _ = fmt.Sscanf(name, "t%d", &partitions)
	return partitions
}

func TestConfigure(t *testing.T) {
	for _, tt := range []struct{ topology, want string }{
		{"t2 t3", "map[0:3] map[]"},
		{"t2 t3 +t3", "map[0:3] map[t3:3]"},
		{"t2 >r | <r +c", "map[0:2 1:2] map[c:2 r:2] 3 Internal topics are missing: c, r"},
		{"<s +c | <r >s | t3 >r", "map[0:3 1:3 2:3] map[c:3 r:3 s:3] 3"},
		{"t2 >r | <r:5 +c", "map[0:2 1:5] map[c:5 r:5] 3"},
		{"t2 >r | t3 <r +c join", "map[0:2 1:3] map[c:3 r:3] 3"},
		{"t2 >r | t3 >s | <r <s join", "map[0:2 1:3 2:3] map[r:3 s:3] 3"},
		{"t2 >r | t3 >s | <r:1 <s join", "map[0:2 1:3 2:1] map[r:1 s:1] 3"},
		{"t1 +a +b +c +d +e", "map[0:1] map[a:1 b:1 c:1 d:1 e:1] 3 Internal topics are missing: a, b, c and 2 additional topics"},
		{"b a t1", "map[] map[] 1 Source topics a, b are missing."},
		{"t2 t3 join", "map[] map[] 2 Following topics do not have the same number of partitions: [{t2=2, t3=3}]"},
		{"t2 >r >s | <r:1 <s:2 join", "map[] map[] 2 Following topics do not have the same number of partitions: [{r=1, s=2}]"},
		{"t2 >r | t3 <r:4 join", "map[] map[] 2 Number of partitions [4] of repartition topic [r] doesn't match number of partitions [3]"},
		{"t2 +t3", "map[] map[] 2 Existing topic t3 has different number of partitions: expected 2, found 3"},
		{"t1000 | t1000", "map[0:1000 1:1000] map[]"},
		{"t600 | t600 | t600", "map[] map[] 2 The topology consumes 1200 partitions repeatedly"},
		{"t1 >r | <r:2147483647 +c", "map[] map[] 2 The topics of the topology have 4294967295 partitions"},
	} {
		c := New(parse(strings.Split(tt.topology, "|")...)).Configure(existing)
		got := fmt.Sprint(c.Tasks, c.Partitions)
		if c.Problem != nil {
			got += fmt.Sprint(" ", c.Problem.StatusCode, " ", c.Problem.StatusDetail)
		}
		if !strings.HasPrefix(got, tt.want) || (c.Problem == nil) != (strings.Count(tt.want, "] ") == 1) {
			t.Errorf("%s: got %s, want %s", tt.topology, got, tt.want)
		}
	}
}

// TestWaitingSubtopologiesAreScannedOnce uses a chain that needs one pass per link.
func TestWaitingSubtopologiesAreScannedOnce(t *testing.T) {
	var chain []string
	for i := range 9 {
		chain = append(chain, fmt.Sprintf("absent <r%d >r%d", i+1, i))
	}
	counts, lookups := map[string]int32{}, 0
	sized := sizeSinks(New(parse(append(chain, "t3 >r9")...)).inKafkaOrder(), counts, func(name string) int32 {
		lookups++
		return existing(name)
	})
	if !sized {
		t.Errorf("the sinks were not sized: %v", counts)
	}
	if counts["r0"] != 3 {
		t.Errorf("r0 has %d partitions, want 3", counts["r0"])
	}
	if lookups != 10 {
		t.Errorf("got %d lookups, want 10", lookups)
	}
}

func TestInvalidTopologies(t *testing.T) {
	with := func(text string, change func(s *Subtopology)) *wire.StreamsGroupTopologyValue {
		v := parse("t1", text)
		change(&v.Subtopologies[1])
		return v
	}
	for want, v := range map[string]*wire.StreamsGroupTopologyValue{
		"must be non-negative":           {Epoch: -1},
		"must have an undefined":         parse("t1 +c:2"),
		"negative partition count":       parse("<r:-1"),
		"loops in the topology":          parse("<a >b", "<b >a"),
		"never used as a sink":           parse("<r"),
		"No source topics found":         parse("+c"),
		"is defined twice":               with("t1", func(s *Subtopology) { s.SubtopologyId = "0" }),
		"A subtopology ID has 256 bytes": with("t1", func(s *Subtopology) { s.SubtopologyId = strings.Repeat("x", 256) }),
		"refers to a topic":              with("t1 join", func(s *Subtopology) { s.SourceTopics = nil }),
		"1001 subtopologies":             parse(slices.Repeat([]string{"t1"}, MaxSubtopologies+1)...),
		"10001 topic references":         parse(strings.Repeat("t1 ", MaxTopics+1)),
		"but the limit is 1048576":       parse(strings.Repeat(strings.Repeat("x", 200)+" ", 6_000)),
	} {
		topology := New(v)
		if topology.Invalid == nil || !strings.Contains(topology.Invalid.Error(), want) {
			t.Errorf("got %v, want %q", topology.Invalid, want)
		} else if topology.Configure(existing).Problem == nil {
			t.Errorf("%s: the invalid topology was configured without a problem", want)
		}
	}
}

// The expected order is that of Java's HashMap: the ID "11" falls into the bucket of "0".
func TestKafkaOrder(t *testing.T) {
	var ids []string
	for _, s := range New(parse(slices.Repeat([]string{"t1"}, 12)...)).inKafkaOrder() {
		ids = append(ids, s.SubtopologyId)
	}
	if got := strings.Join(ids, " "); got != "0 11 1 2 3 4 5 6 7 8 9 10" {
		t.Error(got)
	}
}

func FuzzConfigure(f *testing.F) {
	f.Add(parse("t2 >r", "t3 <r +c join").Append(nil, 0))
	f.Add(parse("t2 >r >s", "<r:1 <s join >r").Append(nil, 0))
	f.Fuzz(func(t *testing.T, b []byte) {
		var v wire.StreamsGroupTopologyValue
		r := wire.NewReader(b)
		if v.Decode(r, 0); r.Err() != nil {
			return
		}
		for id, tasks := range New(&v).Configure(func(name string) int32 { return max(existing(name), 0) }).Tasks {
			if tasks < 1 || tasks > MaxPartitions {
				t.Errorf("subtopology %s has %d tasks", id, tasks)
			}
		}
	})
}

func TestOrderOfCopartitionGroupsIsIgnored(t *testing.T) {
	type group = wire.StreamsGroupTopologyValueCopartitionGroup
	with := func(groups ...group) *Topology {
		v := parse("a b c <q <r")
		v.Subtopologies[0].CopartitionGroups = groups
		return New(v)
	}
	first := with(group{SourceTopics: []int16{0, 1}}, group{SourceTopics: []int16{2}, RepartitionSourceTopics: []int16{0, 1}})
	permuted := with(group{SourceTopics: []int16{2}, RepartitionSourceTopics: []int16{1, 0}}, group{SourceTopics: []int16{1, 0}})
	other := with(group{SourceTopics: []int16{0, 2}}, group{SourceTopics: []int16{1}, RepartitionSourceTopics: []int16{0, 1}})
	if !first.Equal(permuted) || first.Equal(other) {
		t.Errorf("equal to the permuted topology: %v; equal to another: %v", first.Equal(permuted), first.Equal(other))
	}
	if got := permuted.Record.Subtopologies[0].CopartitionGroups[1].SourceTopics; !slices.Equal(got, []int16{1, 0}) {
		t.Errorf("the stored form was changed to %v", got)
	}
}
