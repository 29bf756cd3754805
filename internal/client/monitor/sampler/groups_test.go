package sampler

import (
	"log/slog"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/model/adminapi"
)

// groupFixture is a broker with groups "a" and "b", and a Sampler that is polled by hand.
type groupFixture struct {
	*Sampler
	t      *testing.T
	listsB atomic.Bool
	codeB  atomic.Int32 // error code of requests for group b
}

func newGroupFixture(t *testing.T) *groupFixture {
	f := &groupFixture{t: t}
	f.listsB.Store(true)
	broker, err := kfake.NewCluster(kfake.NumBrokers(1))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(broker.Close)
	code := func(group string) int16 {
		if group == "b" {
			return int16(f.codeB.Load())
		}
		return 0
	}
	var self atomic.Pointer[clusterinfo.Broker]
	broker.Control(func(req kmsg.Request) (kmsg.Response, error, bool) {
		broker.KeepControl()
		switch resp := req.ResponseKind().(type) {
		case *kmsg.ListGroupsResponse:
			resp.Groups = []kmsg.ListGroupsResponseGroup{{Group: "a"}}
			if f.listsB.Load() {
				resp.Groups = append(resp.Groups, kmsg.ListGroupsResponseGroup{Group: "b"})
			}
			return resp, nil, true
		case *kmsg.FindCoordinatorResponse:
			for _, key := range req.(*kmsg.FindCoordinatorRequest).CoordinatorKeys {
				b := self.Load()
				resp.Coordinators = append(resp.Coordinators,
					kmsg.FindCoordinatorResponseCoordinator{Key: key, NodeID: b.ID, Host: b.Host, Port: b.Port, ErrorCode: code(key)})
			}
			return resp, nil, true
		case *kmsg.DescribeGroupsResponse:
			for _, name := range req.(*kmsg.DescribeGroupsRequest).Groups {
				resp.Groups = append(resp.Groups, kmsg.DescribeGroupsResponseGroup{Group: name, State: "Empty", ErrorCode: code(name)})
			}
			return resp, nil, true
		case *kmsg.OffsetFetchResponse:
			for _, g := range req.(*kmsg.OffsetFetchRequest).Groups {
				resp.Groups = append(resp.Groups, kmsg.OffsetFetchResponseGroup{Group: g.Group, ErrorCode: code(g.Group)})
			}
			return resp, nil, true
		}
		return nil, nil, false
	})
	now := func() time.Time { return time.Unix(1000, 0) }
	if f.Sampler, err = Open(t.Context(), "c", Options{Bootstrap: broker.ListenAddrs()}, slog.New(slog.DiscardHandler), now); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(f.Close)
	f.Meta.poll(t.Context(), now)
	self.Store(&f.Meta.Newest.Load().Brokers[0])
	return f
}

// setB sets whether group b is listed and the error of its requests.
func (f *groupFixture) setB(listed bool, err *kerr.Error) {
	f.listsB.Store(listed)
	if f.codeB.Store(0); err != nil {
		f.codeB.Store(int32(err.Code))
	}
}

func (f *groupFixture) setOffsetsLeader(id int32) {
	m := *f.Meta.Newest.Load()
	m.Topics = map[string]*clusterinfo.Topic{"__consumer_offsets": {Partitions: []clusterinfo.Partition{{Leader: id}}}}
	f.Meta.Newest.Store(&m)
}

func (f *groupFixture) addBToHistory() {
	f.Store.AddSample(history.Sample{At: f.Now(), Groups: []history.GroupValues{{Group: "b", Topic: "t", Lag: 1}}})
}

// poll lists the groups and checks their names, the staleness of the count and whether the total lag is charted.
func (f *groupFixture) poll(complete bool, names ...string) {
	f.t.Helper()
	f.Groups.poll(f.t.Context(), f.Now)
	s := snapshotOf(1000, nil)
	s.groups = f.Groups.Newest.Load()
	fresh := f.Freshness()
	stale, charted := fresh.GroupList().Stale, s.sampleSince(snapshot{}).Known.Groups
	if !slices.Equal(s.groups.Names, names) {
		f.t.Errorf("got groups %v, want %v", s.groups.Names, names)
	}
	if stale == complete {
		f.t.Errorf("groups %v: got stale %t, want %t", names, stale, !complete)
	}
	if charted != complete {
		f.t.Errorf("groups %v: got charted %t, want %t", names, charted, complete)
	}
	if fresh.Commits(s.groups.Get("a")).Stale {
		f.t.Error("the available group is stale")
	}
}

func (f *groupFixture) checkEvents(want ...string) {
	f.t.Helper()
	all := func(string) bool { return true }
	var got []string
	for _, e := range f.Store.Events(&history.Viewer{Topic: all, Group: all}, f.Now(), history.EventQuery{Limit: 9}).Events {
		got = append(got, e.Sentence)
	}
	if !slices.Equal(got, want) {
		f.t.Errorf("got events %q, want %q", got, want)
	}
}

// The principal cannot describe __consumer_offsets, and no ListGroups request fails.
func TestUnavailableGroupIsNotDeleted(t *testing.T) {
	f := newGroupFixture(t)
	f.poll(true, "a", "b")
	f.setB(false, kerr.CoordinatorNotAvailable)
	f.poll(false, "a", "b")
	f.setB(true, nil)
	f.poll(true, "a", "b")
	f.checkEvents()
	f.setB(false, nil)
	f.poll(true, "a")
	f.checkEvents("Group b was deleted.")
}

func TestGroupIsDroppedWhenPermissionIsRevokedDuringAnOutage(t *testing.T) {
	f := newGroupFixture(t)
	f.poll(true, "a", "b")
	f.setOffsetsLeader(-1)
	f.setB(false, kerr.GroupAuthorizationFailed)
	f.poll(false, "a")
	f.checkEvents()
}

func TestStartWhileAnOffsetsPartitionIsOffline(t *testing.T) {
	f := newGroupFixture(t)
	f.setOffsetsLeader(-1)
	f.setB(false, kerr.CoordinatorNotAvailable)
	f.poll(false, "a")
	f.setOffsetsLeader(f.Meta.Newest.Load().Brokers[0].ID)
	f.poll(false, "a") // the new leader has not started loading yet
	f.setB(true, nil)
	f.poll(true, "a", "b")
	f.checkEvents()
}

func TestRestartWhileAGroupInTheHistoryIsUnavailable(t *testing.T) {
	f := newGroupFixture(t)
	f.addBToHistory()
	f.setB(false, kerr.CoordinatorNotAvailable)
	f.poll(false, "a")
	f.setB(true, nil)
	f.poll(true, "a", "b")
	f.checkEvents()
}

func TestHistoryOfAnUnavailableGroupRequiresPermission(t *testing.T) {
	for _, listed := range []bool{true, false} {
		for code, want := range map[*kerr.Error]bool{
			kerr.CoordinatorNotAvailable: true, kerr.GroupAuthorizationFailed: false, kerr.UnknownServerError: false,
		} {
			f := newGroupFixture(t)
			f.addBToHistory()
			f.setB(listed, code)
			f.Groups.poll(t.Context(), f.Now)
			p, err := f.fetchGrants(t.Context(), nil)
			if err != nil {
				t.Fatal(err)
			}
			if got := p.groups["b"].allowed; got != want {
				t.Errorf("listed %t, %s: got allowed %t", listed, code.Message, got)
			}
		}
	}
}

// With a backoff, the start offset stays at a waiting record while the members complete the ones after it.
func TestShareProgressCountsRecordsAfterTheStartOffset(t *testing.T) {
	at, now := clusterinfo.TopicPartition{Topic: "jobs"}, time.Now()
	commit := func(end int64) Commit {
		return Commit{Offset: 7, ShareLag: new(int64(1)), Queue: &adminapi.QueueStatus{Paced: true, DueEnd: end, Retrying: 1}}
	}
	was := &Group{At: now.Add(-time.Second), Commits: map[clusterinfo.TopicPartition]Commit{at: commit(1000)}}
	c := commit(2000).withRate(was, at, now)
	if lag, _ := c.Lag(PartitionEnds{End: 2000}); lag != 1 || c.Out <= 0 {
		t.Errorf("lag %d at %v records per second", lag, c.Out)
	}
	was.Commits[at] = Commit{Offset: 7, Out: 50} // the leader did not report
	if c := commit(100_000).withRate(was, at, now); c.Out != 50 {
		t.Errorf("%v records per second after a gap", c.Out)
	}
}
