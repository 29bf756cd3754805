package console

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/connpool"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// consume reads n records in a group and commits its position.
func (w *testEnv) consume(group, topic string, n int) *kgo.Client {
	w.t.Helper()
	c := w.client(kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.DisableAutoCommit(), kgo.ClientID("reader"))
	ctx, cancel := context.WithTimeout(w.t.Context(), waittest.Timeout)
	defer cancel()
	var got []*kgo.Record
	for len(got) < n {
		f := c.PollRecords(ctx, n-len(got))
		if err := f.Err(); err != nil {
			w.t.Fatal(err)
		}
		got = append(got, f.Records()...)
	}
	if err := c.CommitRecords(ctx, got...); err != nil {
		w.t.Fatal(err)
	}
	return c
}

func TestGroups(t *testing.T) {
	w := newTestEnv(t)
	w.topic("t", 2)
	w.fill("t", 2, 40, strconv.Itoa)
	c := w.consume("Pizza", "t", 30)
	var g manage.Group
	waittest.Until(t, "the group is behind by 10", func() bool {
		status, _ := w.send("GET", "groups/Pizza", nil)
		if status != 200 {
			return false
		}
		g = get[manage.Group](w, "GET", "groups/Pizza", nil)
		return g.Lag == 10 && len(g.MemberList) == 1
	})
	m := g.MemberList[0]
	if g.State != "Stable" || m.ClientID != "reader" || m.Partitions != 2 || m.Lag != 10 || len(g.Offsets) != 2 ||
		g.Offsets[0].Member != m.ID {
		t.Errorf("group %+v", g)
	}
	if g.TimeBehind == nil || *g.TimeBehind < jsontype.Millis(time.Since(time.Unix(1_700_000_040, 0)).Milliseconds()) {
		t.Errorf("time behind %v", g.TimeBehind)
	}
	if !slices.ContainsFunc(g.Why, func(f manage.Finding) bool {
		return f.Code == "uncommitted" || f.Code == "behind"
	}) {
		t.Errorf("why: %+v", g.Why)
	}
	w.rejected("POST", "groups/Pizza/reset", manage.Reset{To: manage.ResetEarliest}, 409, "NON_EMPTY_GROUP")
	w.rejected("DELETE", "groups/Pizza", nil, 409, "NON_EMPTY_GROUP")
	if r := get[manage.ResetResult](w, "POST", "groups/Pizza/reset?dryRun=true", manage.Reset{To: manage.ResetEarliest}); r.Blocked == "" ||
		r.Reread != 30 {
		t.Errorf("the preview is %+v", r)
	}
	c.CloseAllowingRebalance()
	waittest.Until(t, "the group is empty", func() bool { return get[manage.Group](w, "GET", "groups/Pizza", nil).State == "Empty" })
	g = get[manage.Group](w, "GET", "groups/Pizza", nil)
	if g.Why[0].Code != "no_members" || !strings.Contains(g.Why[0].Command, "brolga group describe") {
		t.Errorf("why: %+v", g.Why)
	}
	page := get[view.GroupPage](w, "GET", "groups?q=PIZ&state=empty&topic=t", nil)
	if page.Matched != 1 || page.Groups[0].Lag != 10 || page.States[0] != "Empty" || page.Groups[0].TimeBehind == nil {
		t.Errorf("page %+v", page)
	}
	if of := get[view.GroupPage](w, "GET", "topics/t/groups", nil); of.Matched != 1 || of.Groups[0].Lag != 10 {
		t.Errorf("topic: got %+v", of)
	}
	waittest.Until(t, "the chart shows the lag", func() bool {
		return slices.Contains(get[history.GroupHistory](w, "GET", "groups/Pizza/history", nil).Lag.Values, 10)
	})
	_, _, csv := w.raw("GET", "/api/v1/clusters/fake/groups.csv", "")
	if !strings.Contains(csv, "Pizza,classic,Empty") {
		t.Errorf("CSV %s", csv)
	}
	if r := get[manage.DeletedOffsets](w, "POST", "groups/Pizza/delete-offsets",
		manage.DeleteOffsets{Topic: "t", Partitions: []int32{1}}); len(r.Partitions) != 1 || !r.Partitions[0].OK {
		t.Errorf("deleted %+v", r)
	}
	if g := get[manage.Group](w, "GET", "groups/Pizza", nil); len(g.Offsets) != 1 {
		t.Errorf("after it %+v", g.Offsets)
	}
	get[jsontype.Done](w, "DELETE", "groups/Pizza", nil)
	w.rejected("GET", "groups/Pizza", nil, 404, "GROUP_ID_NOT_FOUND")
}

func TestResetTargets(t *testing.T) {
	var frozen atomic.Pointer[time.Time]
	w := newTestEnv(t, func(o *Options) {
		o.Now = func() time.Time { return *cmp.Or(frozen.Load(), new(time.Now())) }
	})
	w.topic("t", 2)
	w.fill("t", 2, 40, strconv.Itoa) // 20 in each partition, one every two seconds
	w.consume("other", "t", 40).CloseAllowingRebalance()
	base := []manage.PlannedOffset{{Topic: "t", Partition: 0, Offset: 10}, {Topic: "t", Partition: 1, Offset: 12}}
	number := func(n int64) *jsontype.Int64 { v := jsontype.Int64(n); return &v }
	for name, form := range map[string]struct {
		in      manage.Reset
		after   string
		command string
	}{
		"earliest": {manage.Reset{To: manage.ResetEarliest}, "[0 0]", "--to-earliest --yes"},
		"latest":   {manage.Reset{To: manage.ResetLatest}, "[20 20]", "--to-latest"},
		"current":  {manage.Reset{To: manage.ResetCurrent}, "[10 12]", "t,0,10 t,1,12"},
		"offset":   {manage.Reset{To: manage.ResetOffset, Offset: number(7)}, "[7 7]", "--to-offset 7"},
		"beyond":   {manage.Reset{To: manage.ResetOffset, Offset: number(700)}, "[20 20]", "--to-offset 700"},
		"shift":    {manage.Reset{To: manage.ResetShift, Shift: number(-3)}, "[7 9]", "--shift-by -3"},
		"time":     {manage.Reset{To: manage.ResetTime, Timestamp: number(1_700_000_010_000)}, "[5 5]", "--to-time 2023-11-14T22:13:30Z"},
		"duration": {manage.Reset{To: manage.ResetDuration, DurationMs: number(0)}, "[5 5]", "s --yes"},
		"group":    {manage.Reset{To: manage.ResetGroup, FromGroup: "other"}, "[20 20]", "t,0,20 t,1,20"},
		"plan":     {manage.Reset{To: manage.ResetPlan, Offsets: base[:1]}, "[10]", "t,0,10"},
		"scope": {manage.Reset{To: manage.ResetLatest, Scope: []manage.TopicPartitions{{Topic: "t", Partitions: []int32{1}}}},
			"[20]", "--to-latest --topic t:1"},
	} {
		get[manage.ResetResult](w, "POST", "groups/g/reset", manage.Reset{To: manage.ResetPlan, Offsets: base})
		if form.in.To == manage.ResetDuration {
			now := time.Now()
			frozen.Store(&now)
			form.in.DurationMs = number(now.UnixMilli() - 1_700_000_010_000)
		}
		preview := get[manage.ResetResult](w, "POST", "groups/g/reset?dryRun=true", form.in)
		done := get[manage.ResetResult](w, "POST", "groups/g/reset", form.in)
		frozen.Store(nil)
		var after []jsontype.Int64
		for _, row := range done.Partitions {
			after = append(after, row.After)
			if row.Before == nil || row.Change != row.After-*row.Before {
				t.Errorf("%s: row %+v", name, row)
			}
		}
		if fmt.Sprint(after) != form.after || fmt.Sprint(preview.Partitions[0].After) != fmt.Sprint(done.Partitions[0].After) {
			t.Errorf("%s: %v, not %s", name, after, form.after)
		}
		if !strings.Contains(done.Command, form.command) {
			t.Errorf("%s: %s", name, done.Command)
		}
		if !preview.DryRun || len(done.Undo) != len(done.Partitions) {
			t.Errorf("%s: preview %v, undo %v", name, preview.DryRun, done.Undo)
		}
		g := get[manage.Group](w, "GET", "groups/g", nil)
		if len(g.Offsets) == 0 {
			t.Fatal("got no offsets, want at least one")
		}
		for _, o := range g.Offsets {
			for _, row := range done.Partitions {
				if row.Partition == o.Partition && *o.Committed != row.After {
					t.Errorf("%s: partition %d is at %d", name, o.Partition, *o.Committed)
				}
			}
		}
	}
	for field, in := range map[string]manage.Reset{
		"to": {To: "somewhere"}, "offset": {To: manage.ResetOffset}, "shift": {To: manage.ResetShift}, "timestamp": {To: manage.ResetTime},
		"durationMs": {To: manage.ResetDuration}, "fromGroup": {To: manage.ResetGroup, FromGroup: "nobody"}, "offsets": {To: manage.ResetPlan},
		"partitions": {To: manage.ResetLatest, Scope: []manage.TopicPartitions{{Topic: "t", Partitions: []int32{9}}}},
	} {
		if p := w.rejected("POST", "groups/g/reset", in, 400, "INVALID_REQUEST"); p.Field != field {
			t.Errorf("field %q, not %q", p.Field, field)
		}
	}
	if p := w.rejected("POST", "groups/new/reset", manage.Reset{To: manage.ResetLatest}, 400, "INVALID_REQUEST"); p.Field != "scope" {
		t.Errorf("a new group: %+v", p)
	}
}

// TestWhy verifies the diagnosis of a group's lag.
func TestWhy(t *testing.T) {
	k := &cluster{Cluster: manage.NewCluster(&sampler.Cluster{
		Options: ClusterOptions{Bootstrap: []string{"x:1"}}, Meta: &sampler.Poller[clusterinfo.Metadata]{},
		Published: &sampler.Poller[sampler.Published]{}, Pool: &connpool.Pool{},
	}, nil)}
	k.Meta.Newest.Store(&clusterinfo.Metadata{
		Topics: map[string]*clusterinfo.Topic{"t": {Name: "t", Partitions: []clusterinfo.Partition{{Leader: 1}, {Leader: 1}, {Leader: -1}}}},
	})
	ends := func(values ...int64) *sampler.Ends {
		e := &sampler.Ends{Topics: map[string][]sampler.PartitionEnds{}}
		for _, v := range values {
			e.Topics["t"] = append(e.Topics["t"], sampler.PartitionEnds{Start: 0, End: v})
		}
		return e
	}
	at := func(values ...int64) map[clusterinfo.TopicPartition]sampler.Commit {
		m := map[clusterinfo.TopicPartition]sampler.Commit{}
		for p, v := range values {
			m[clusterinfo.TopicPartition{Topic: "t", Partition: int32(p)}] = sampler.Commit{Offset: v}
		}
		return m
	}
	waits := []health.Wait{{Topic: "t", Since: time.Unix(1, 0), Duration: time.Minute}}
	waiting := sampler.GroupProgress{Report: health.Group{Name: "g", Members: 1, Limit: time.Hour, Waits: waits}}
	growing := sampler.GroupProgress{Report: health.Group{Name: "g", Members: 1, Limit: time.Second, Waits: waits}}
	members := []sampler.Member{{ID: "m", Assigned: []clusterinfo.TopicPartition{{Topic: "t", Partition: 0}, {Topic: "t", Partition: 1}}}}
	for name, c := range map[string]struct {
		s    sampler.Group
		e    *sampler.Ends
		held []health.BlockedGroup
		v    manage.Group
		want string
	}{
		"no committed offsets": {sampler.Group{}, ends(5), nil, manage.Group{GroupRow: manage.GroupRow{Lag: -1}}, "no_offsets"},
		"caught up":            {sampler.Group{}, ends(5), nil, manage.Group{}, "caught_up"},
		"no members": {sampler.Group{State: "Empty", Commits: at(0)}, ends(5), nil,
			manage.Group{GroupRow: manage.GroupRow{Lag: 5}}, "no_members"},
		"rebalancing": {sampler.Group{State: "PreparingRebalance", Members: members, Commits: at(0)}, ends(5),
			nil, manage.Group{GroupRow: manage.GroupRow{Lag: 5}}, "rebalancing"},
		"silent": {sampler.Group{State: "Stable", Members: members, Commits: at(0, 0), Progress: waiting}, ends(5, 5), nil,
			manage.Group{GroupRow: manage.GroupRow{Lag: 10}}, "uncommitted"},
		"slow queue": {sampler.Group{Kind: sampler.KindShare, State: "Stable", Members: members, Commits: at(0, 0), Progress: waiting},
			ends(5, 5), nil, manage.Group{GroupRow: manage.GroupRow{Lag: 10}}, "uncommitted"},
		"transaction": {sampler.Group{State: "Stable", Members: members, Commits: at(3)}, ends(5),
			[]health.BlockedGroup{{Group: "g", Partitions: []string{"t-0"}, TransactionalID: "x", Open: 3 * time.Minute}},
			manage.Group{GroupRow: manage.GroupRow{Lag: 2}}, "open_transaction"},
		"hot": {sampler.Group{State: "Stable", Members: members, Commits: at(0, 0), Progress: growing}, ends(1000, 5), nil,
			manage.Group{GroupRow: manage.GroupRow{Lag: 1005}, Out: 5}, "hot_partition"},
		"few": {sampler.Group{State: "Stable", Members: members, Commits: at(0, 0), Progress: growing}, ends(50, 50), nil,
			manage.Group{GroupRow: manage.GroupRow{Lag: 100}, Out: 5}, "few_members"},
		"slow": {sampler.Group{State: "Stable", Members: members, Commits: at(0, 0), Progress: growing}, ends(50, 50), nil,
			manage.Group{GroupRow: manage.GroupRow{Lag: 100}, Out: 5, In: 10}, "group_late"},
		"between commits": {sampler.Group{State: "Stable", Members: members, Commits: at(0, 0)}, ends(500, 5), nil,
			manage.Group{GroupRow: manage.GroupRow{Lag: 505}, Out: 5, In: 10}, "behind"},
		"stale": {sampler.Group{}, ends(5), nil, manage.Group{GroupRow: manage.GroupRow{StaleSince: new(jsontype.Millis(1))}}, "status_unknown"},
		"no leader": {sampler.Group{State: "Stable", Members: members, Commits: at(0, 0, 0)}, ends(50, 50, 50), nil,
			manage.Group{GroupRow: manage.GroupRow{Lag: 150}, Out: 5}, "no_leader"},
	} {
		found := explainLag(k, &c.s, c.e, c.held, &c.v)
		if !slices.ContainsFunc(found, func(f manage.Finding) bool { return f.Code == c.want && f.Sentence != "" }) {
			t.Errorf("%s: %+v", name, found)
		}
	}
}

func TestGroupsInOnePartitionHaveTheirOwnTimeLag(t *testing.T) {
	w := newTestEnv(t)
	w.topic("t", 1)
	w.fill("t", 1, 40, strconv.Itoa)
	w.consume("a", "t", 1).Close()
	w.consume("b", "t", 31).Close()
	waittest.Until(t, "group a is 30 seconds further behind", func() bool {
		g := get[view.GroupPage](w, "GET", "groups", nil).Groups
		return len(g) == 2 && g[0].TimeBehind != nil && g[1].TimeBehind != nil && *g[0].TimeBehind-*g[1].TimeBehind > 25_000
	})
}

// The end offsets are sampled before the committed ones, so a healthy group can seem to be ahead of the log.
func TestOnlyAGroupAtRestIsBeyondTheEnd(t *testing.T) {
	ends := &sampler.Ends{Topics: map[string][]sampler.PartitionEnds{"t": {{End: 10}}}}
	for rate, warned := range map[float64]bool{0: true, 2: false} {
		commits := map[clusterinfo.TopicPartition]sampler.Commit{{Topic: "t"}: {Offset: 12, Out: rate}}
		row := manage.OffsetRows(&sampler.Group{At: time.Unix(1, 0), Commits: commits}, ends)[0]
		if (row.Problem != "") != warned {
			t.Errorf("at %v records/s: %+v", rate, row)
		}
	}
}
