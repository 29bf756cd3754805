package sampler

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
)

// twoBrokers returns the metadata of a cluster with brokers 1 and 2, whose topic t has n equal partitions.
func twoBrokers(second int64, secondOnline bool, n int, leader int32, isr ...int32) *clusterinfo.Metadata {
	m := &clusterinfo.Metadata{
		At: time.Unix(1000+second, 0), Controller: 1, Topics: map[string]*clusterinfo.Topic{},
		Brokers: []clusterinfo.Broker{{ID: 1, Online: true}, {ID: 2, Online: secondOnline}},
	}
	addTopic(m, &clusterinfo.Topic{Name: "t", Partitions: slices.Repeat([]clusterinfo.Partition{{Leader: leader, ISR: isr,
		Replicas: []int32{2, 1}}}, n)})
	return m
}

// checkEvents replays metadata responses and compares the resulting events, newest first.
func checkEvents(t *testing.T, responses []*clusterinfo.Metadata, want ...string) []history.Event {
	t.Helper()
	s := &Sampler{Store: history.New(), Options: Options{Unrestricted: true}}
	for i, m := range responses[1:] {
		s.onMetadata(responses[i], m)
	}
	events := s.Store.Events(s.Viewer(t.Context()), time.Unix(2000, 0), history.EventQuery{Limit: 100}).Events
	var got []string
	for _, e := range events {
		got = append(got, e.Sentence)
	}
	if !slices.Equal(got, want) {
		t.Fatalf("got events\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	return events
}

func TestBrokerFailureAndRecoveryAreTwoEvents(t *testing.T) {
	events := checkEvents(t, []*clusterinfo.Metadata{
		twoBrokers(0, true, 60, 2, 2, 1), twoBrokers(1, false, 60, 1, 2, 1), twoBrokers(11, false, 60, 1, 1),
		twoBrokers(20, true, 60, 1, 1), twoBrokers(22, true, 60, 1, 1, 2), twoBrokers(320, true, 60, 2, 1, 2),
	}, "Broker 2 is back online: 60 partitions changed leader, 60 replicas joined the ISR.",
		"Broker 2 went offline: 60 partitions changed leader, 60 replicas left the ISR.")
	e := events[1]
	if len(e.Details) != 50 {
		t.Fatalf("got %d details, want 50", len(e.Details))
	}
	if e.MoreDetails != 70 {
		t.Errorf("got %d more details, want 70", e.MoreDetails)
	}
	if got, want := e.Details[0].Sentence, "t-0: leader changed from 2 to 1."; got != want {
		t.Errorf("the first detail is %q, want %q", got, want)
	}
}

func TestInternalTopicsDoNotDisplaceDetails(t *testing.T) {
	before, after := twoBrokers(0, true, 1, 1, 1, 2), twoBrokers(1, false, 1, 1, 1)
	for _, m := range []*clusterinfo.Metadata{before, after} {
		addTopic(m, &clusterinfo.Topic{Name: "__consumer_offsets", Partitions: slices.Repeat(m.Topics["t"].Partitions, 50)})
		slices.Sort(m.Names)
	}
	e := checkEvents(t, []*clusterinfo.Metadata{before, after}, "Broker 2 went offline: 51 replicas left the ISR.")[0]
	if len(e.Details) != 50 {
		t.Fatalf("got %d details, want 50", len(e.Details))
	}
	if e.MoreDetails != 1 {
		t.Errorf("got %d more details, want 1", e.MoreDetails)
	}
	if got := e.Details[0].Topic; got != "t" {
		t.Errorf("the first detail is about topic %q, want t", got)
	}
}

// In a controlled shutdown, a broker hands over its partitions before it goes offline.
func TestControlledShutdownIsOneEvent(t *testing.T) {
	checkEvents(t, []*clusterinfo.Metadata{
		twoBrokers(0, true, 3, 2, 2, 1), twoBrokers(1, true, 3, 1, 2, 1), twoBrokers(2, true, 3, 1, 1), twoBrokers(3, false, 3, 1, 1),
	}, "Broker 2 went offline: 3 partitions changed leader, 3 replicas left the ISR.")
}

func TestSimilarChangesAreOneEvent(t *testing.T) {
	more := twoBrokers(200, true, 1, 1, 1, 2)
	for i := range 3 {
		addTopic(more, &clusterinfo.Topic{Name: fmt.Sprint("u", i), Partitions: []clusterinfo.Partition{{Leader: 1}}})
	}
	checkEvents(t, []*clusterinfo.Metadata{twoBrokers(0, true, 1, 2, 1, 2), twoBrokers(1, true, 1, 1, 1, 2), more,
		twoBrokers(201, true, 2, 1, 1, 2)},
		"3 topics were deleted.", "Topic t was expanded from 1 to 2 partitions.", "3 topics were created.", "t-0: leader changed from 2 to 1.")
}

func TestControllerOutage(t *testing.T) {
	var responses []*clusterinfo.Metadata
	for i, controller := range []int32{1, 1, -1, 1, -1, -1, -1, 1} {
		responses = append(responses, twoBrokers(int64(5*i), true, 1, 1, 1, 2))
		responses[i].Controller = controller
	}
	checkEvents(t, responses, "Node 1 became the active controller.", "The controller quorum has no leader.")
}

// Without a quorum, nothing fences a failed broker, so only its silence shows the outage.
func TestUnresponsiveBroker(t *testing.T) {
	s := &Sampler{Store: history.New(), Options: Options{Unrestricted: true}}
	var failures map[int32]int
	for _, responds := range []bool{true, false, true, false, false, false, true} {
		b := &history.Batch{At: time.Unix(1000, 0)}
		failures = addOutageEvents(b, failures, map[int32]bool{1: true, 2: responds, 3: false})
		s.Store.AddBatch(b)
	}
	events := s.Store.Events(s.Viewer(t.Context()), time.Unix(1000, 0), history.EventQuery{Limit: 9}).Events
	if len(events) != 2 {
		t.Fatalf("got events %+v, want 2", events)
	}
	for i, want := range []string{"Broker 2 is responding again.", "Broker 2 is down or unreachable."} {
		if got := events[i].Sentence; got != want {
			t.Errorf("event %d is %q, want %q", i, got, want)
		}
	}
}
