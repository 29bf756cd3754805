package health

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func facts(all ...BrokerFact) func(*Observations) {
	return func(o *Observations) { o.Facts = Current(all, now) }
}

// reassign makes broker 4 a new replica of a partition on brokers 1, 2 and 3.
func reassign(o *Observations, isr ...int32) {
	o.Partitions.Value.Degraded = []Partition{{Topic: "t", Leader: 1, Replicas: []int32{1, 2, 3, 4}, Adding: []int32{4}, ISR: isr, MinISR: 2}}
}

func TestOnlyNewReplicasAreANotice(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		isr  []int32
		want map[Name][]int32
	}{
		"only the new one is behind": {[]int32{1, 2, 3}, map[Name][]int32{ReplicasMoving: {4}}},
		"an old one is behind too":   {[]int32{1, 2}, map[Name][]int32{UnderReplicated: {3}, ReplicasMoving: {4}}},
		"only an old one is behind":  {[]int32{1, 2, 4}, map[Name][]int32{UnderReplicated: {3}}},
		"writes fail":                {[]int32{1}, map[Name][]int32{UnderMinISR: {2, 3, 4}, UnderReplicated: {2, 3}, ReplicasMoving: {4}}},
	} {
		o := healthy()
		reassign(&o, tc.isr...)
		got := map[Name][]int32{}
		for _, f := range Evaluate(o).Findings {
			got[f.Name] = f.Brokers
		}
		if diff := cmp.Diff(tc.want, got); diff != "" {
			t.Errorf("%s: brokers by finding (-want +got):\n%s", name, diff)
		}
	}
}

func TestThrottleExplainsOnlyTheBrokerThatItHoldsBack(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		isr                    []int32
		throttled              int32
		namesThrottle, onDisks bool
	}{
		"the missing broker": {[]int32{1, 2}, 3, true, false},
		"another broker":     {[]int32{1, 2}, 4, false, true},
		"one of two":         {[]int32{1}, 3, true, true},
	} {
		o := healthy()
		degrade(&o, 1, tc.isr...)
		facts(BrokerFact{Name: UnderReplicated, Broker: tc.throttled, Detail: "Throttled."})(&o)
		f := Evaluate(o).Find(UnderReplicated)
		if strings.Contains(f.Cause, "Throttled.") != tc.namesThrottle {
			t.Errorf("%s: got the cause %q", name, f.Cause)
		}
		if strings.Contains(f.Remedy, "disks") != tc.onDisks {
			t.Errorf("%s: got the remedy %q", name, f.Remedy)
		}
	}
}

func TestThrottledClientOffersTheCommandThatShowsItsQuota(t *testing.T) {
	t.Parallel()
	o := healthy()
	facts(BrokerFact{Name: ClientThrottled, Detail: "Why.", Quota: map[string]string{"user": "", "client-id": "--group"}})(&o)
	want := strings.Fields("kafka-configs --describe --entity-type clients --entity-name=--group --entity-type users --entity-default")
	if got := Evaluate(o).Find(ClientThrottled).Command; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestFactsExtendOnlyTheFindingsOfTheirBroker(t *testing.T) {
	t.Parallel()
	o := healthy()
	degrade(&o, 1, 1, 2)
	o.Brokers.Value.List[2] = Broker{ID: 3, Fenced: true}
	facts(
		BrokerFact{Name: FetchFailing, Broker: 3, Detail: "Timeout."}, BrokerFact{Name: FetchFailing, Broker: 2, Detail: "In sync."},
		BrokerFact{Name: StoppedCleanly, Broker: 3, Detail: "Clean."}, BrokerFact{Name: StoppedCleanly, Broker: 3, Detail: "Clean."},
	)(&o)

	report := Evaluate(o)
	for name, want := range map[Name]string{UnderReplicated: "-0. Timeout.", BrokerDown: "controller. Clean."} {
		if got := report.Find(name).Cause; !strings.HasSuffix(got, want) {
			t.Errorf("the cause of %s is %q, want it to end with %q", name, got, want)
		}
	}
}

func TestAdviceForABacklogInOnePartition(t *testing.T) {
	t.Parallel()
	for second, wantSkew := range map[int64]bool{80: true, 4000: false} {
		group := Group{Name: "g", Limit: time.Minute, Members: 3, Waits: []Wait{
			{Topic: "t", Partition: 4, End: second, Duration: time.Hour}, {Topic: "t", Partition: 5, End: 7500, Duration: time.Hour},
		}}
		if remedy := group.Finding().Remedy; strings.Contains(remedy, "backlog is in t-5") != wantSkew {
			t.Errorf("with backlogs of %d and 7500, the remedy is %q", second, remedy)
		}
	}
}

func TestOnlyTheStraysThatAreNamedAreRemoved(t *testing.T) {
	t.Parallel()
	var strays []BrokerFact
	for i, topic := range []string{"a", "b", "c", "d"} {
		strays = append(strays, BrokerFact{Name: StrayPartitions, Broker: int32(i), Detail: topic + ".", Paths: []string{"/my data/" + topic}})
	}
	o := healthy()
	facts(strays...)(&o)

	report := Evaluate(o)
	want := []string{
		"# On the host of broker 0:", "rm -r '/my data/a'", "# On the host of broker 1:", "rm -r '/my data/b'",
		"# On the host of broker 2:", "rm -r '/my data/c'",
	}
	if diff := cmp.Diff(want, report.Find(StrayPartitions).Steps); diff != "" {
		t.Errorf("steps (-want +got):\n%s", diff)
	}
}
