package console

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/connpool"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/monitor/healthcheck"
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

func TestGroupRoutes(t *testing.T) {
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
	if g.State != "Stable" || len(g.Offsets) != 2 {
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
	c.CloseAllowingRebalance()
	waittest.Until(t, "the group is empty", func() bool { return get[manage.Group](w, "GET", "groups/Pizza", nil).State == "Empty" })
	g = get[manage.Group](w, "GET", "groups/Pizza", nil)
	if g.Why[0].Code != "no_members" || !strings.Contains(g.Why[0].Command, "brolga group describe") {
		t.Errorf("why: %+v", g.Why)
	}
	page := get[view.GroupPage](w, "GET", "groups?q=PIZ&state=empty&topic=t", nil)
	if page.Matched != 1 {
		t.Errorf("got %d matching groups, want 1", page.Matched)
	} else if page.Groups[0].Lag != 10 {
		t.Errorf("lag is %v, want 10", page.Groups[0].Lag)
	} else if page.States[0] != "Empty" {
		t.Errorf("the first state is %q, want Empty", page.States[0])
	} else if page.Groups[0].TimeBehind == nil {
		t.Error("the group has no TimeBehind")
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
	get[manage.DeletedOffsets](w, "POST", "groups/Pizza/delete-offsets", manage.DeleteOffsets{Topic: "t", Partitions: []int32{1}})
	if g := get[manage.Group](w, "GET", "groups/Pizza", nil); len(g.Offsets) != 1 {
		t.Errorf("after it %+v", g.Offsets)
	}
	get[manage.ResetResult](w, "POST", "groups/Pizza/reset", manage.Reset{To: manage.ResetEarliest})
	if g := get[manage.Group](w, "GET", "groups/Pizza", nil); g.Lag != 20 {
		t.Errorf("after a reset: %+v", g.Offsets)
	}
	get[jsontype.Done](w, "DELETE", "groups/Pizza", nil)
	w.rejected("GET", "groups/Pizza", nil, 404, "GROUP_ID_NOT_FOUND")
}

func TestDeletionsSeeAGroupThatTheLastSampleLacks(t *testing.T) {
	t.Parallel()
	w := newTestEnv(t)
	w.topic("t", 1)
	admin := kadm.NewClient(w.client())
	createAfterSample := func(group string) {
		t.Helper()
		get[view.GroupPage](w, "GET", "groups", nil)
		var offsets kadm.Offsets
		offsets.AddOffset("t", 0, 0, -1)
		if err := admin.CommitAllOffsets(t.Context(), group, offsets); err != nil {
			t.Fatal(err)
		}
	}

	createAfterSample("a")
	if got := get[manage.BulkResult](w, "POST", "groups/delete", manage.DeleteGroups{Groups: []string{"a"}}); !got.Results[0].OK {
		t.Errorf("the result is %+v", got)
	}
	createAfterSample("b")
	get[jsontype.Done](w, "DELETE", "groups/b", nil)
	createAfterSample("c")
	get[manage.DeletedOffsets](w, "POST", "groups/c/delete-offsets", manage.DeleteOffsets{Topic: "t"})
}

// TestWhy verifies the diagnosis of a group's lag.
func TestWhy(t *testing.T) {
	k := &cluster{Manager: manage.NewManager(&sampler.Sampler{
		Options: ClusterOptions{Bootstrap: []string{"x:1"}}, Meta: &sampler.Poller[clusterinfo.Metadata]{},
		Published: &sampler.Poller[sampler.Published]{}, Pool: &connpool.Pool{},
	}, nil)}
	k.Incidents = healthcheck.NewIncidents(time.Now)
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
		"tables": {sampler.Group{Name: "brolga-tables", Commits: at(0), Progress: waiting}, ends(5), nil,
			manage.Group{GroupRow: manage.GroupRow{Lag: 5}}, "internal"},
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

func TestLateFilterAndInternalGroup(t *testing.T) {
	t.Parallel()
	w := newTestEnv(t, func(o *Options) { o.LagWarning = time.Millisecond })
	w.topic("t", 1)
	w.fill("t", 1, 3, strconv.Itoa)
	for group, records := range map[string]int{"behind": 1, "done": 3, "brolga-tables": 1} {
		w.consume(group, "t", records).Close()
	}
	for query, want := range map[string][]string{"": {"behind", "done"}, "?state=late": {"behind"}, "?q=tables": {"brolga-tables"}} {
		waittest.Until(t, "groups"+query+" matches", func() bool {
			rows := get[view.GroupPage](w, "GET", "groups"+query, nil).Groups
			return slices.EqualFunc(rows, want, func(r manage.GroupRow, name string) bool { return r.Name == name })
		})
	}
	waittest.Until(t, "the overview has only the users' groups", func() bool {
		o := get[view.Overview](w, "GET", "overview", nil)
		return o.Groups == 2 && len(o.LaggingGroups) == 1
	})
}
