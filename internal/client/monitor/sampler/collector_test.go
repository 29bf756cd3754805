package sampler

import (
	"reflect"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
)

// snapshotOf returns a snapshot of topics with one partition each. A negative end offset stands for a failed request.
func snapshotOf(second int64, ends map[string]int64) snapshot {
	at := time.Unix(second, 0)
	e := &Ends{at: at, meta: &clusterinfo.Metadata{Topics: map[string]*clusterinfo.Topic{}}, Topics: map[string][]PartitionEnds{}}
	for name, end := range ends {
		addTopic(e.meta, &clusterinfo.Topic{Name: name, Partitions: []clusterinfo.Partition{{Leader: 1}}})
		e.Topics[name] = []PartitionEnds{{End: end}}
		if end < 0 {
			e.Topics[name][0] = PartitionEnds{End: 100, Err: kerr.RequestTimedOut}
		}
	}
	return snapshot{at: at, ends: e, groups: &Groups{}}
}

func TestRecordRateOfASample(t *testing.T) {
	type ends = map[string]int64
	for name, c := range map[string]struct {
		before, after ends
		want          []history.TopicValues
	}{
		"burst in a new topic": {ends{}, ends{"t": 50_000}, []history.TopicValues{{Topic: "t", Records: 5000}}},
		"existing topic":       {ends{"t": 100}, ends{"t": 150}, []history.TopicValues{{Topic: "t", Records: 5}}},
		"idle topic":           {ends{"t": 100}, ends{"t": 100}, nil},
		"internal topic":       {ends{"__consumer_offsets": 0}, ends{"__consumer_offsets": 9}, nil},
		"failed request":       {ends{"t": 100}, ends{"t": -1}, []history.TopicValues{{Topic: "t", Records: history.Unknown}}},
		"after a failure":      {ends{"t": -1}, ends{"t": 900}, []history.TopicValues{{Topic: "t", Records: history.Unknown}}},
	} {
		if got := snapshotOf(110, c.after).sampleSince(snapshotOf(100, c.before)); !got.Known.Records || !reflect.DeepEqual(got.Topics, c.want) {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
	for name, before := range map[string]snapshot{"first sample": {}, "long pause": snapshotOf(100, ends{"t": 0})} {
		if got := snapshotOf(1000, ends{"t": 500}).sampleSince(before); got.Known.Records || !got.Since.IsZero() {
			t.Errorf("%s: got %+v, want a gap", name, got)
		}
	}
}

func TestLagOfASample(t *testing.T) {
	s := snapshotOf(110, map[string]int64{"t": 50_000, "u": -1})
	commits := map[clusterinfo.TopicPartition]Commit{{Topic: "t", Partition: 0}: {Offset: 20_000}, {Topic: "u", Partition: 0}: {Offset: 1},
		{Topic: "deleted", Partition: 0}: {Offset: 1}}
	s.groups = &Groups{Names: []string{"g"}, Groups: map[string]*Group{"g": {Name: "g", At: s.at, Commits: commits}}}
	want := []history.GroupValues{{Group: "g", Topic: "t", Lag: 30_000}, {Group: "g", Topic: "u", Lag: -1, Committed: -1}}
	if got := s.sampleSince(snapshotOf(100, nil)); !got.Known.Groups || !reflect.DeepEqual(got.Groups, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	s.groups.Groups["g"] = &Group{Name: "g"}
	if s.sampleSince(snapshotOf(100, nil)).Known.Groups {
		t.Error("the total lag is known although the offsets of a group were never requested")
	}
	for err, want := range map[error]bool{kerr.CoordinatorNotAvailable: false, kerr.GroupAuthorizationFailed: true} {
		s.groups.Groups["g"] = &Group{Name: "g", err: err}
		if got := s.sampleSince(snapshotOf(100, nil)).Known.Groups; got != want {
			t.Errorf("%v: got known %t, want %t", err, got, want)
		}
	}
}
