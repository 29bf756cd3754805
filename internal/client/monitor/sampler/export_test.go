package sampler

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/model/metrics"
)

func TestUnknownLagIsNotExportedAsANumber(t *testing.T) {
	f := newGroupFixture(t)
	now := f.Now()
	f.Groups.poll(t.Context(), f.Now)
	f.Ends.poll(t.Context(), f.Now)
	f.Ends.Newest.Store(&Ends{Topics: map[string][]PartitionEnds{
		"online": {{End: 10}, {End: 20}}, "partial": {{End: 10}, {End: 20, Err: kerr.LeaderNotAvailable}},
	}})
	commits := map[clusterinfo.TopicPartition]Commit{}
	for _, topic := range []string{"online", "partial"} {
		for p := range int32(2) {
			commits[clusterinfo.TopicPartition{Topic: topic, Partition: p}] = Commit{Offset: 5}
		}
	}
	f.Groups.Newest.Store(&Groups{Names: []string{"current", "failed", "stale"}, Groups: map[string]*Group{
		"current": {Commits: commits, At: now},
		"failed":  {Commits: commits, At: now, err: kerr.CoordinatorNotAvailable},
		"stale":   {Commits: commits, At: now.Add(-time.Hour)},
	}})
	all, ok := f.Lags()
	known := slices.DeleteFunc(slices.Clone(all), func(g metrics.GroupLag) bool { return g.Lag < 0 })
	if !ok {
		t.Error("no lags are reported for current samples")
	}
	if len(all) != 6 {
		t.Errorf("got lags %+v, want 6", all)
	}
	if want := []metrics.GroupLag{{Group: "current", Topic: "online", Lag: 20}}; !slices.Equal(known, want) {
		t.Errorf("got known lags %+v, want %+v", known, want)
	}
	f.Now = func() time.Time { return now.Add(time.Hour) }
	if _, ok := f.Lags(); ok {
		t.Error("an old sample is exported")
	}
}
