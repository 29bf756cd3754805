package sampler

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/console/wording"
)

// EventLog stores the latest events. What has the same cause is one event with details: a broker
// that stops changes hundreds of partitions, and people want to read one line about it.
type EventLog struct {
	mu   sync.Mutex
	all  []*loggedEvent // oldest first
	last int64
}

func newEventLog() *EventLog { return &EventLog{} }

const (
	maxEvents  = 2000
	maxDetails = 50 // of each event
	// causeWindow is how long after a broker went or came changes are put down to it: replicas leave
	// the ISR after replica.lag.time.max.ms, and leaders return up to five minutes later.
	causeWindow view.Millis = 6 * 60 * 1000
	// sameWindow is how long similar changes without a known cause are one event.
	sameWindow view.Millis = 30 * 1000
	// groupWindow is how long the changes of a group's members are one event.
	groupWindow view.Millis = 60 * 1000
)

// loggedEvent is an event with what is needed to add to it.
type loggedEvent struct {
	view.Event
	cause cause
	begin string // the sentence without effects
	count [effectKinds]int
}

// cause is what several changes have in common: a broker that went or came or, if nothing of that
// kind has happened, only that the same happened to several partitions or topics.
type cause struct {
	kind   causeKind
	broker int32
	effect effectKind // of sameEffect
}

type causeKind int

const (
	noCause causeKind = iota
	brokerGone
	brokerHere
	sameEffect
)

// effect is a change that may have a cause.
type effect struct {
	kind      effectKind
	from, to  int32 // the brokers that it concerns
	topic     string
	partition *int32
	sentence  string
}

type effectKind int

const (
	created effectKind = iota
	deleted
	controllerMoved
	leaderMoved
	leaderLost
	leftISR
	joinedISR
	effectKinds
)

// Add appends an event and numbers it.
func (l *EventLog) Add(e view.Event) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.add(&loggedEvent{Event: e, begin: e.Sentence})
}

func (l *EventLog) add(e *loggedEvent) {
	l.last++
	e.ID = view.Int64(l.last)
	if len(l.all) >= maxEvents {
		l.all = slices.Delete(l.all, 0, maxEvents/10)
	}
	l.all = append(l.all, e)
}

// Page returns the latest matching events, newest first.
func (l *EventLog) Page(q view.EventQuery) view.EventPage {
	l.mu.Lock()
	defer l.mu.Unlock()
	var p view.EventPage
	for _, e := range slices.Backward(l.all) {
		if q.Before > 0 && e.ID >= q.Before || q.Kind != "" && e.Kind != q.Kind ||
			q.Topic != "" && !e.concerns(q.Topic) || q.Group != "" && e.Group != q.Group {
			continue
		}
		if len(p.Events) == q.Limit {
			p.More = true
			break
		}
		p.Events = append(p.Events, e.Event)
	}
	return p
}

func (e *loggedEvent) concerns(topic string) bool {
	return e.Topic == topic || slices.ContainsFunc(e.Details, func(d view.EventDetail) bool { return d.Topic == topic })
}

// maxEventsPerUpdate is the maximum number of events from one update of the cluster. If there
// are more, one event summarises them.
const maxEventsPerUpdate = 50

// eventBatch collects the events of an update.
type eventBatch struct {
	events  []*loggedEvent
	effects []effect
	omitted int
	atMilli view.Millis
}

func (n *eventBatch) add(e view.Event) { n.addCause(cause{}, e) }

// addCause adds an event that effects are put down to.
func (n *eventBatch) addCause(c cause, e view.Event) {
	if len(n.events) >= maxEventsPerUpdate {
		n.omitted++
		return
	}
	e.At = n.atMilli
	n.events = append(n.events, &loggedEvent{Event: e, cause: c, begin: e.Sentence})
}

func (n *eventBatch) effect(e effect) { n.effects = append(n.effects, e) }

func (l *EventLog) addAll(n *eventBatch) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, e := range n.events {
		if e.Group != "" {
			l.continueGroup(e)
		}
		if e.cause.kind == brokerGone {
			l.takeEarlier(e)
		}
		l.add(e)
	}
	found := map[cause]*loggedEvent{}
	for _, e := range n.effects {
		l.eventOf(e, n.atMilli, found).append(e)
	}
	for _, e := range found {
		if e != nil {
			e.summarise()
		}
	}
	if n.omitted > 0 {
		l.add(&loggedEvent{
			Event: view.Event{
				At: n.atMilli, Kind: view.EventTopic, Status: view.LevelInfo, Sentence: fmt.Sprintf("%d more changes at the same time.", n.omitted),
			},
		})
	}
}

// continueGroup makes the group's event of a moment ago a detail of a new one: members that join one
// after the other are one rebalance.
func (l *EventLog) continueGroup(e *loggedEvent) {
	for i, old := range slices.Backward(l.all) {
		if old.At < e.At-groupWindow {
			return
		}
		if old.Kind == e.Kind && old.Group == e.Group {
			e.Details = append(slices.Clone(old.Details), view.EventDetail{Sentence: old.Sentence})
			e.Details = e.Details[max(0, len(e.Details)-maxDetails):]
			l.all = slices.Delete(l.all, i, i+1)
			return
		}
	}
}

// takeEarlier adds to a broker's end what happened before it: a broker that stops in order hands over
// its partitions first.
func (l *EventLog) takeEarlier(gone *loggedEvent) {
	for _, kind := range []effectKind{controllerMoved, leaderMoved, leaderLost, leftISR} {
		old := l.latest(cause{sameEffect, gone.cause.broker, kind}, gone.At)
		if old == nil {
			continue
		}
		gone.count[kind] += old.count[kind]
		room := min(len(old.Details), maxDetails-len(gone.Details))
		gone.Details = append(gone.Details, old.Details[:room]...)
		gone.MoreDetails += old.MoreDetails + len(old.Details) - room
		l.all = slices.DeleteFunc(l.all, func(e *loggedEvent) bool { return e == old })
	}
	if len(gone.Details) > 0 {
		gone.summarise()
	}
}

// eventOf returns the event to which an effect belongs, a new one if there is none. found remembers
// what was looked for.
func (l *EventLog) eventOf(e effect, now view.Millis, found map[cause]*loggedEvent) *loggedEvent {
	var causes []cause
	switch e.kind {
	case leaderMoved, controllerMoved:
		causes = []cause{{kind: brokerGone, broker: e.from}, {kind: brokerHere, broker: e.to}}
	case leaderLost, leftISR:
		causes = []cause{{kind: brokerGone, broker: e.from}}
	case joinedISR:
		causes = []cause{{kind: brokerHere, broker: e.to}}
	}
	same := cause{sameEffect, e.from, e.kind}
	for _, c := range append(causes, same) {
		event, known := found[c]
		if !known {
			event = l.latest(c, now)
			found[c] = event
		}
		if event != nil {
			return event
		}
	}
	event := &loggedEvent{Event: view.Event{At: now, Kind: e.kind.eventKind(), Status: view.LevelInfo}, cause: same}
	l.add(event)
	found[same] = event
	return event
}

func (l *EventLog) latest(c cause, now view.Millis) *loggedEvent {
	window := causeWindow
	if c.kind == sameEffect {
		window = sameWindow
	}
	for _, e := range slices.Backward(l.all) {
		switch {
		case e.At < now-window:
			return nil
		case e.cause == c:
			return e
		case c.kind != sameEffect && e.cause.kind != sameEffect && e.cause.kind != noCause && e.cause.broker == c.broker:
			return nil // it came back since, or went again
		}
	}
	return nil
}

func (k effectKind) eventKind() view.EventKind {
	switch k {
	case created, deleted:
		return view.EventTopic
	case controllerMoved:
		return view.EventController
	case leaderMoved, leaderLost:
		return view.EventLeader
	}
	return view.EventISR
}

func (e *loggedEvent) append(what effect) {
	e.count[what.kind]++
	if len(e.Details) < maxDetails {
		e.Details = append(e.Details, view.EventDetail{Topic: what.topic, Partition: what.partition, Sentence: what.sentence})
	} else {
		e.MoreDetails++
	}
}

// summarise says in one sentence what has happened.
func (e *loggedEvent) summarise() {
	if e.begin == "" && len(e.Details) == 1 && e.MoreDetails == 0 {
		e.Sentence, e.Topic, e.Partition = e.Details[0].Sentence, e.Details[0].Topic, e.Details[0].Partition
	} else {
		e.Topic, e.Partition = "", nil
		e.Sentence = joinSentence(e.begin, e.effects())
	}
	if e.count[leaderLost] > 0 {
		e.Status = view.LevelBad
	} else if e.cause.kind == sameEffect && e.count[leftISR] > 0 {
		e.Status = view.LevelWarning
	}
}

func (e *loggedEvent) effects() []string {
	var all []string
	for _, part := range []struct {
		kind            effectKind
		noun, one, many string
	}{
		{created, "topic", "was created", "were created"},
		{deleted, "topic", "was deleted", "were deleted"},
		{leaderLost, "partition", "has no leader", "have no leader"},
		{leaderMoved, "partition", "has another leader", "have another leader"},
		{leftISR, "partition", "has a replica less", "have a replica less"},
		{joinedISR, "partition", "has a replica in sync again", "have a replica in sync again"},
	} {
		if n := e.count[part.kind]; n > 0 {
			all = append(all, wording.CountThat(n, part.noun, part.one, part.many))
		}
	}
	if e.count[controllerMoved] > 0 {
		all = append(all, "another controller is active")
	}
	return all
}

// joinSentence returns "Begin: one thing, another." or "One thing, another."
func joinSentence(begin string, parts []string) string {
	text := strings.Join(parts, ", ")
	switch {
	case text == "":
		return begin
	case begin == "":
		return strings.ToUpper(text[:1]) + text[1:] + "."
	}
	return strings.TrimSuffix(begin, ".") + ": " + text + "."
}
