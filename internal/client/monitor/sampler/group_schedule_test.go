package sampler

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
)

// manyGroups is a broker with 2,000 groups, of which every fourth has members, and a Sampler that is polled by hand.
type manyGroups struct {
	*Sampler
	t *testing.T

	mu        sync.Mutex
	now       time.Time
	offset    int64 // of all groups
	described map[string]int
}

const groupCount = 2000

func groupName(i int) string { return fmt.Sprintf("g%04d", i) }

func newManyGroups(t *testing.T) *manyGroups {
	f := &manyGroups{t: t, now: time.Unix(1000, 0), described: map[string]int{}}
	broker, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "t"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(broker.Close)
	id := broker.TopicInfo("t").TopicID
	states := map[string]string{}
	for i := range groupCount {
		states[groupName(i)] = []string{"Stable", "Empty", "Empty", "Empty"}[i%4]
	}
	broker.Control(func(req kmsg.Request) (kmsg.Response, error, bool) {
		broker.KeepControl()
		f.mu.Lock()
		defer f.mu.Unlock()
		switch resp := req.ResponseKind().(type) {
		case *kmsg.ListGroupsResponse:
			for name, state := range states {
				resp.Groups = append(resp.Groups, kmsg.ListGroupsResponseGroup{Group: name, GroupState: state})
			}
			return resp, nil, true
		case *kmsg.DescribeGroupsResponse:
			for _, name := range req.(*kmsg.DescribeGroupsRequest).Groups {
				f.described[name]++
				resp.Groups = append(resp.Groups, kmsg.DescribeGroupsResponseGroup{Group: name, State: states[name]})
			}
			return resp, nil, true
		case *kmsg.OffsetFetchResponse:
			topics := []kmsg.OffsetFetchResponseGroupTopic{
				{Topic: "t", TopicID: id, Partitions: []kmsg.OffsetFetchResponseGroupTopicPartition{{Offset: f.offset}}},
			}
			for _, g := range req.(*kmsg.OffsetFetchRequest).Groups {
				resp.Groups = append(resp.Groups, kmsg.OffsetFetchResponseGroup{Group: g.Group, Topics: topics})
			}
			return resp, nil, true
		}
		return nil, nil, false
	})
	now := func() time.Time {
		f.mu.Lock()
		defer f.mu.Unlock()
		return f.now
	}
	if f.Sampler, err = Open(t.Context(), "c", Options{Bootstrap: broker.ListenAddrs()}, slog.New(slog.DiscardHandler), now); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(f.Close)
	f.Meta.poll(t.Context(), now)
	return f
}

// pollAfter advances the clock and the offsets, polls, and returns how often each group was described.
func (f *manyGroups) pollAfter(d time.Duration) map[string]int {
	f.mu.Lock()
	f.now = f.now.Add(d)
	f.offset++
	described := map[string]int{}
	f.described = described
	f.mu.Unlock()
	f.Groups.poll(f.t.Context(), f.Now)
	return described
}

func TestActiveGroupsAreDescribedMoreOften(t *testing.T) {
	f := newManyGroups(t)
	for _, step := range []struct {
		after time.Duration
		want  int
	}{{0, groupCount}, {time.Second, groupsPerRound}, {15 * time.Second, groupCount / 4}, {idleGroupInterval, groupCount}} {
		described := f.pollAfter(step.after)
		if len(described) != step.want {
			t.Errorf("after %v, %d groups were described, want %d", step.after, len(described), step.want)
		}
		if step.after > activeGroupInterval && described[groupName(groupCount-4)] != 1 {
			t.Errorf("after %v, an active group was skipped", step.after)
		}
	}
}

func TestViewedGroupIsCurrentAndOthersAreMarkedStale(t *testing.T) {
	f := newManyGroups(t)
	f.pollAfter(0)
	f.pollAfter(time.Minute)
	g, name := f.Groups.Newest.Load(), groupName(groupCount-1)
	if !f.Freshness().Commits(g.Get(name)).Stale || f.Freshness().Commits(g.Get(groupName(0))).Stale {
		t.Error("exactly the group that was skipped must be stale")
	}
	s := f.CurrentGroups(t.Context(), g, name, name, "unknown").Get(name)
	at := clusterinfo.TopicPartition{Topic: "t", Partition: 0}
	if got := s.Commits[at].Offset; got != 2 {
		t.Errorf("the current offset is %d, want 2", got)
	}
	if f.Freshness().Commits(s).Stale {
		t.Error("the current commits are stale")
	}
	if got := g.Get(name).Commits[at].Offset; got != 1 {
		t.Errorf("the offset in the snapshot is %d, want 1", got)
	}
	for range 2 {
		if f.pollAfter(time.Second)[name] != 1 {
			t.Error("a poll skipped the viewed group")
		}
	}
	if f.pollAfter(time.Minute)[name] != 0 {
		t.Error("the group is still described after its page was closed")
	}
}

// Polls are a second apart while a page is open. Afterwards, one second of records must not be set against many seconds of commits.
func TestGrowthUsesCurrentEndOffsets(t *testing.T) {
	f := newManyGroups(t)
	f.Ends.manual = true
	setFetch(f.Ends, func(context.Context, *Ends) (*Ends, error) {
		end := f.Now().Unix() // one record per second
		return &Ends{at: f.Now(), meta: f.Meta.Newest.Load(), Topics: map[string][]PartitionEnds{"t": {{End: end}}}}, nil
	})
	f.Ends.poll(t.Context(), f.Now)
	f.pollAfter(0)

	f.pollAfter(9 * time.Second) // commits one record
	growth := f.Groups.Newest.Load().Get(groupName(0)).Progress.growth
	if got := growth.last() - growth[0].value; got != 8 {
		t.Errorf("the lag has grown by %d, want 8", got)
	}
}
