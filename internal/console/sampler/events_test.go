package sampler

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/console/view"
)

// A broker that goes and comes back is two events, however many partitions it has.
func TestOneEventPerCause(t *testing.T) {
	k := &Cluster{Events: newEventLog()}
	at := time.Unix(1000, 0)
	look := func(second int, leader int32, online bool, isr ...int32) *Metadata {
		m := &Metadata{
			Controller: 1, Topics: map[string]*Topic{}, Brokers: []Broker{{ID: 1, Online: true}, {ID: 2, Online: online}},
			At: at.Add(time.Duration(second) * time.Second),
		}
		m.addTopic(&Topic{Name: "t", Partitions: slices.Repeat([]Partition{{Leader: leader, ISR: isr, Replicas: []int32{2, 1}}}, 60)})
		return m
	}
	looks := []*Metadata{
		look(0, 2, true, 2, 1), look(1, 1, false, 2, 1), look(11, 1, false, 1), look(20, 1, true, 1), look(22, 1, true, 1, 2),
		look(320, 2, true, 1, 2),
	}
	for i, m := range looks[1:] {
		k.onMetadata(looks[i], m)
	}
	events := k.Events.Page(view.EventQuery{Limit: 100}).Events
	want := []string{"Broker 2 is here (:0): 60 partitions have another leader, 60 partitions have a replica in sync again.",
		"Broker 2 is gone: 60 partitions have another leader, 60 partitions have a replica less."}
	if got := sentences(events); strings.Join(got, "\n") != strings.Join(want, "\n") {
		t.Fatalf("noticed\n%s", strings.Join(got, "\n"))
	}
	if d := events[1].Details; len(d) != maxDetails || events[1].MoreDetails != 120-maxDetails ||
		d[0].Sentence != "t-0: broker 1 leads now; before it was 2." {
		t.Errorf("%d details, %d more, first %q", len(d), events[1].MoreDetails, d[0].Sentence)
	}
	if n := len(k.Events.Page(view.EventQuery{Limit: 100, Topic: "t"}).Events); n != 2 {
		t.Errorf("%d events of the topic", n)
	}
}

// A broker that stops in order hands over its partitions before it is gone.
func TestWhatABrokerDidBeforeItStopped(t *testing.T) {
	k := &Cluster{Events: newEventLog()}
	look := func(second int64, leader int32, online bool, isr ...int32) *Metadata {
		m := &Metadata{
			Controller: 1, Topics: map[string]*Topic{}, Brokers: []Broker{{ID: 1, Online: true}, {ID: 2, Online: online}}, At: time.Unix(second, 0),
		}
		m.addTopic(&Topic{Name: "t", Partitions: slices.Repeat([]Partition{{Leader: leader, ISR: isr, Replicas: []int32{2, 1}}}, 3)})
		return m
	}
	looks := []*Metadata{look(0, 2, true, 2, 1), look(1, 1, true, 2, 1), look(2, 1, true, 1), look(3, 1, false, 1)}
	for i, m := range looks[1:] {
		k.onMetadata(looks[i], m)
	}
	got := sentences(k.Events.Page(view.EventQuery{Limit: 100}).Events)
	if len(got) != 1 || got[0] != "Broker 2 is gone: 3 partitions have another leader, 3 partitions have a replica less." {
		t.Errorf("noticed\n%s", strings.Join(got, "\n"))
	}
}

func sentences(events []view.Event) (all []string) {
	for _, e := range events {
		all = append(all, e.Sentence)
	}
	return all
}

// Without a broker that went or came, the same change of several partitions is one event.
func TestSameChangesAreOneEvent(t *testing.T) {
	k := &Cluster{Events: newEventLog()}
	look := func(topics int, leader int32) *Metadata {
		m := &Metadata{
			Controller: 1, Topics: map[string]*Topic{}, Brokers: []Broker{{ID: 1, Online: true}, {ID: 2, Online: true}},
			At: time.Unix(int64(1000*leader), 0),
		}
		for i := range topics {
			m.addTopic(&Topic{Name: fmt.Sprint("t", i), Partitions: []Partition{{Leader: leader, ISR: []int32{1, 2}, Replicas: []int32{1, 2}}}})
		}
		return m
	}
	k.onMetadata(look(0, 1), look(1, 1))
	k.onMetadata(look(1, 1), look(1, 2))
	k.onMetadata(look(1, 2), look(4, 2))
	k.onMetadata(look(4, 1), look(4, 3))
	got := sentences(k.Events.Page(view.EventQuery{Limit: 100}).Events)
	want := []string{
		"4 partitions have another leader.", "3 topics were created.", "t0-0: broker 2 leads now; before it was 1.",
		"Topic t0 was created with 1 partition.",
	}
	if strings.Join(got, "\n") != strings.Join(want, "\n") {
		t.Errorf("noticed\n%s", strings.Join(got, "\n"))
	}
}

func TestMembersThatJoinAreOneEvent(t *testing.T) {
	l := newEventLog()
	for i := range 3 {
		n := &eventBatch{atMilli: view.Millis(1000 * i)}
		n.add(view.Event{Kind: view.EventGroup, Group: "g", Sentence: fmt.Sprint(i)})
		l.addAll(n)
	}
	events := l.Page(view.EventQuery{Limit: 100}).Events
	if len(events) != 1 || events[0].Sentence != "2" || len(events[0].Details) != 2 {
		t.Errorf("%+v", events)
	}
}

func TestEventsAreLimited(t *testing.T) {
	l := newEventLog()
	for range 3 * maxEvents {
		l.Add(view.Event{})
	}
	if n := len(l.all); n > maxEvents {
		t.Errorf("%d events are kept", n)
	}
}
