package health

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func TestIdenticalErrorsAreMerged(t *testing.T) {
	o := healthy()
	o.ObjectStores.Value = nil
	for id := int32(1); id <= 3; id++ {
		o.ObjectStores.Value = append(o.ObjectStores.Value, ObjectStore{Broker: id, Error: "denied", FailingFor: time.Duration(id) * time.Second,
			Damaged: []PartitionProblem{{"a-b-0", "missing"}, {"a-b-1", "missing"}, {"c-0", "corrupt"}}})
	}
	o.Brokers.Value.List[1].Failure = &Failure{Kind: FailedRefused, Address: "b:1"}
	o.Brokers.Value.List[2].Failure = &Failure{Kind: FailedRefused, Address: "c:1"}
	r := Evaluate(o)
	for name, want := range map[Name]string{
		StorageUnavailable: "Brokers 1, 2, 3, for up to 3 seconds: denied. Producing",
		RemoteDataLost:     "Partitions a-b-0, a-b-1 on brokers 1, 2, 3: missing. Partition c-0 on brokers 1, 2, 3: corrupt.",
		BrokerDown:         "Each of brokers 2, 3 at b:1, c:1 refused the connection",
	} {
		if f := r.Find(name); f == nil || !strings.HasPrefix(f.Cause, want) {
			t.Fatalf("%s: got %+v, want %q", name, r.Findings, want)
		}
	}
	if f := r.Find(RemoteDataLost); f.Count != 9 || !slices.Equal(f.Topics, []string{"a-b", "c"}) {
		t.Errorf("got %+v, want 9 replicas of two topics", f)
	}
}

func TestErrorsThatDifferInTheirPathsAreMerged(t *testing.T) {
	var all errorSet
	all.add("", "", 1, "failed to write s3://b/x: denied")
	all.add("", "", 2, "failed to write s3://b/y: denied")
	all.add("", "", 3, "failed to write s3://b/z: timeout")
	want := "Brokers 1, 2 (the paths differ): failed to write s3://b/x: denied. Broker 3: failed to write s3://b/z: timeout."
	if got := all.String(); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestMergingImplicatesNoIntactReplica(t *testing.T) {
	var all errorSet
	all.add("partition", "a-0", 1, "corrupt")
	all.add("partition", "b-0", 2, "corrupt")
	if got, want := all.String(), "Partition a-0 on broker 1, partition b-0 on broker 2: corrupt."; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
