package history

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/jsontype"
)

// Size limits of the event log.
const (
	maxEvents        = 2000
	maxEventWeight   = 40_000 // details and per-topic counts of all events
	maxDetails       = 50     // per event
	maxEventTopics   = 2000   // per event
	maxBatchEvents   = 200
	maxSentenceBytes = 1000
)

const (
	// causeWindow is how long changes are attributed to a broker that went offline or came online. Replicas leave
	// the ISR after replica.lag.time.max.ms, and preferred leaders return up to five minutes later.
	causeWindow jsontype.Millis = 6 * 60 * 1000
	// similarWindow is how long similar partition changes without a known cause are merged.
	similarWindow jsontype.Millis = 30 * 1000
	// rebalanceWindow is how long the membership changes of a group are merged.
	rebalanceWindow jsontype.Millis = 60 * 1000
	// attributionWindow is the longest time between a change in the console and its observation.
	attributionWindow jsontype.Millis = 30 * 1000
)

// Change is a type of change that the collector observes.
type Change int

// The values are stored in the file: add new ones at the end.
const (
	TopicCreated Change = iota
	TopicDeleted
	TopicRecreated
	PartitionsAdded
	ControllerChanged
	LeaderChanged
	LeaderLost
	ISRShrunk
	ISRExpanded
	GroupCreated
	GroupDeleted
	MembersChanged
	BrokerOffline
	BrokerOnline
	// BrokerUnresponsive is a broker that has stopped responding but has not been fenced, for example for lack of a quorum.
	// It is stored as BrokerOffline.
	BrokerUnresponsive
)

// Effect is a change of one topic, of one partition or of the active controller. Effects with a common cause become
// one event, because a broker failure changes hundreds of partitions.
type Effect struct {
	Change    Change
	From, To  int32 // the brokers involved, if any
	Topic     string
	Partition *int32
	Sentence  string
}

// quorumSubject replaces the topic in a change of the active controller. It is not a legal topic name.
const quorumSubject = "*"

// event is a stored event. Its sentence lacks the summary of its effects, which depends on the viewer.
type event struct {
	Event
	Author     *Author            `json:"author,omitempty"`
	Restricted bool               `json:"restricted,omitempty"` // only for viewers who may describe everything
	Cause      *cause             `json:"cause,omitempty"`
	Counts     map[string]*counts `json:"counts,omitempty"` // effects by topic
	saved      bool               // its current state has been handed to the file writer
}

// counts holds the number of effects of each type.
type counts [ISRExpanded + 1]int32

// cause is what the effects of an event have in common: a broker that went offline or came online, or else their type.
type cause struct {
	Change Change `json:"change"`
	Broker int32  `json:"broker"`
}

func (c *cause) isBroker() bool {
	return c != nil && (c.Change == BrokerOffline || c.Change == BrokerOnline)
}

type eventLog struct {
	all     []*event // oldest first
	lastID  jsontype.Int64
	removed []jsontype.Int64        // merged into other events, but still in the file
	pending map[subject]attribution // the authors of changes that the collector has not observed yet
}

// subject is a change of a topic or group.
type subject struct {
	change Change
	name   string
}

type attribution struct {
	author Author
	at     jsontype.Millis
}

// Batch collects the differences between two snapshots of a cluster.
type Batch struct {
	At      time.Time
	events  []*event
	effects []Effect
	omitted int // the number of events beyond maxBatchEvents
}

// Add adds an event that is not merged with others.
func (b *Batch) Add(e Event) { b.add(&event{Event: e}) }

// AddBroker adds the event of a broker that went offline or came online. Later effects are attributed to it.
func (b *Batch) AddBroker(change Change, e Event) {
	b.add(&event{Event: e, Cause: &cause{change, *e.Broker}})
}

// AddGroup adds a change of a group.
func (b *Batch) AddGroup(change Change, group, sentence string) {
	e := Event{Kind: EventGroup, Status: LevelInfo, Group: group, Sentence: sentence}
	b.add(&event{Event: e, Cause: &cause{Change: change}})
}

// AddEffect adds an effect.
func (b *Batch) AddEffect(e Effect) {
	if e.Change == ControllerChanged {
		e.Topic = quorumSubject
	}
	b.effects = append(b.effects, e)
}

func (b *Batch) add(e *event) {
	if len(b.events) >= maxBatchEvents {
		b.omitted++
		return
	}
	b.events = append(b.events, e)
}

// AddBatch stores the events of a batch.
func (s *Store) AddBatch(batch *Batch) {
	if len(batch.events) == 0 && len(batch.effects) == 0 {
		return
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	log, now := &s.events, millis(batch.At)
	for _, e := range batch.events {
		e.At = now
		switch {
		case e.Cause == nil:
		case e.Cause.Change == MembersChanged:
			log.mergeRebalance(e)
		case e.Cause.Change == BrokerOffline || e.Cause.Change == BrokerUnresponsive:
			if log.mergeOutage(e) {
				continue
			}
		case e.Group != "":
			e.Author = log.takeAuthor(subject{e.Cause.Change, e.Group}, now)
		}
		log.add(e)
	}

	found := map[eventKey]*event{}
	for _, e := range batch.effects {
		log.eventOf(e, now, found).append(e)
	}

	if batch.omitted > 0 {
		log.add(&event{Restricted: true, Event: Event{
			At: now, Kind: EventGroup, Status: LevelInfo, Sentence: fmt.Sprintf("%d more changes were not recorded.", batch.omitted),
		}})
	}

	log.trim(now)
	s.notify()
}

// AddChange stores a change that a user made in the console and that the collector does not observe. The sentence can
// name any resource, so only its author and administrators see it.
func (s *Store) AddChange(at time.Time, author Author, e Event) {
	s.mu.Lock()
	defer s.mu.Unlock()
	e.At, e.Kind, e.Status = millis(at), EventChange, LevelInfo
	s.events.add(&event{Event: e, Author: &author})
	s.events.trim(e.At)
	s.notify()
}

// Attribute names the author of a change to topics or groups that the collector observes, before or after this call.
// It adds no event, so the change is listed once.
func (s *Store) Attribute(at time.Time, author Author, change Change, names []string) {
	s.mu.Lock()
	defer s.mu.Unlock()

	log, now := &s.events, millis(at)
	unobserved := map[string]bool{}
	for _, name := range names {
		unobserved[name] = true
	}

	kind := EventTopic
	if change == GroupDeleted {
		kind = EventGroup
	}

	// The collector may have observed the change already. An event gets the author only if all its subjects are among the names.
	superseded := map[string]bool{} // by a later event, so the earlier one was another change
	for _, e := range slices.Backward(log.all) {
		if e.At < now-attributionWindow {
			break
		}
		if e.Cause == nil || e.Kind != kind {
			continue
		}

		subjects := slices.Collect(maps.Keys(e.Counts))
		if e.Group != "" {
			subjects = []string{e.Group}
		}
		other := slices.ContainsFunc(subjects, func(name string) bool { return !unobserved[name] || superseded[name] })
		own := e.Cause.Change == change && e.Author == nil && !other
		if own {
			e.Author, e.saved = &author, false
		}

		for _, name := range subjects {
			superseded[name] = true
			if own {
				delete(unobserved, name)
			}
		}
	}

	// The remaining names wait for their events; see takeAuthor.
	maps.DeleteFunc(log.pending, func(_ subject, a attribution) bool { return a.at < now-attributionWindow })
	if log.pending == nil {
		log.pending = map[subject]attribution{}
	}
	for name := range unobserved {
		if len(log.pending) < maxEventTopics && len(name) <= maxNameBytes {
			log.pending[subject{change, name}] = attribution{author, now}
		}
	}

	s.notify()
}

// takeAuthor removes and returns the author that Attribute has left for a change, or nil if there is no recent one.
func (l *eventLog) takeAuthor(of subject, now jsontype.Millis) *Author {
	a, ok := l.pending[of]
	delete(l.pending, of)
	if !ok || a.at < now-attributionWindow {
		return nil
	}
	return &a.author
}

// add appends an event. Its ID is derived from the time, because a counter would reveal the number of hidden events.
func (l *eventLog) add(e *event) {
	if len(e.Group) > maxNameBytes {
		e.Group, e.Restricted = unnamed, true
	}
	e.Sentence = wording.Clip(e.Sentence, maxSentenceBytes)

	l.lastID = max(l.lastID+1, jsontype.Int64(e.At))
	e.ID = l.lastID
	l.all = append(l.all, e)
}

// remove removes an event that has been merged into another.
func (l *eventLog) remove(e *event) {
	l.all = slices.DeleteFunc(l.all, func(other *event) bool { return other == e })
	if len(l.removed) < maxEvents {
		l.removed = append(l.removed, e.ID)
	}
}

func (e *event) weight() int { return len(e.Counts) + len(e.Details) }

// trim enforces the retention and the size limits. Routine events are dropped first, so that they cannot displace an incident.
func (l *eventLog) trim(now jsontype.Millis) {
	l.all = slices.DeleteFunc(l.all, func(e *event) bool { return e.At < now-jsontype.Millis(Retention.Milliseconds()) })

	n, weight := len(l.all), 0
	for _, e := range l.all {
		weight += e.weight()
	}

	const keepNewest = maxEvents / 4 // so that incidents cannot displace all routine events either
	for _, routineOnly := range []bool{true, false} {
		left := len(l.all)
		l.all = slices.DeleteFunc(l.all, func(e *event) bool {
			left--
			routine := e.Kind == EventGroup || e.Kind == EventTopic || e.Kind == EventChange
			withinLimits := n <= maxEvents && weight <= maxEventWeight
			spared := routineOnly && (!routine || left < keepNewest)
			if withinLimits || spared {
				return false
			}
			n, weight = n-1, weight-e.weight()
			return true
		})
	}
}

// mergeRebalance turns the group's previous membership change into a detail of e: members that join one after
// another are one rebalance.
func (l *eventLog) mergeRebalance(e *event) {
	for _, old := range slices.Backward(l.all) {
		if old.At < e.At-rebalanceWindow {
			return
		}
		if old.Kind != EventGroup || old.Group != e.Group {
			continue
		}

		if old.Cause != nil && old.Cause.Change == MembersChanged {
			e.Details = append(slices.Clone(old.Details), EventDetail{Sentence: old.Sentence})
			e.Details = e.Details[max(0, len(e.Details)-maxDetails):]
			l.remove(old)
		}
		return
	}
}

// mergeOutage reports whether a broker's outage is already listed. A broker usually stops responding before it is fenced, and the
// fencing then replaces the listed sentence. An outage that is not listed takes over the effects of a controlled shutdown.
func (l *eventLog) mergeOutage(e *event) bool {
	fenced := e.Cause.Change == BrokerOffline
	e.Cause.Change = BrokerOffline
	listed := l.latest(*e.Cause, e.At)
	if listed == nil {
		l.mergeShutdown(e)
	} else if fenced {
		listed.Sentence, listed.saved = e.Sentence, false
	}
	return listed != nil
}

// mergeShutdown moves recent effects into the event of a broker that went offline: in a controlled shutdown, it hands
// over its partitions first.
func (l *eventLog) mergeShutdown(offline *event) {
	for _, change := range []Change{ControllerChanged, LeaderChanged, LeaderLost, ISRShrunk} {
		old := l.latest(cause{change, offline.Cause.Broker}, offline.At)
		if old == nil {
			continue
		}
		for topic, c := range old.Counts {
			offline.countsOf(topic)[change] += c[change]
		}
		for _, d := range old.Details {
			offline.addDetail(d)
		}
		l.remove(old)
	}
}

// eventKey identifies the event that effects are added to within one batch.
type eventKey struct {
	cause
	attributed bool
	author     Author
}

// eventOf returns the event that an effect belongs to, and creates it if necessary. found caches the lookups of a batch.
func (l *eventLog) eventOf(effect Effect, now jsontype.Millis, found map[eventKey]*event) *event {
	similar := eventKey{cause: cause{effect.Change, effect.From}}
	var author *Author
	var causes []cause
	// The possible causes are in order of preference: a broker's outage or return, and then earlier changes of the same type.
	switch effect.Change {
	case LeaderChanged, ControllerChanged:
		causes = []cause{{BrokerOffline, effect.From}, {BrokerOnline, effect.To}, similar.cause}
	case LeaderLost, ISRShrunk:
		causes = []cause{{BrokerOffline, effect.From}, similar.cause}
	case ISRExpanded:
		causes = []cause{{BrokerOnline, effect.To}, similar.cause}
	default: // topic changes are merged only within a batch, and only if they have the same author
		if author = l.takeAuthor(subject{effect.Change, effect.Topic}, now); author != nil {
			similar.attributed, similar.author = true, *author
		}
	}

	for _, c := range causes {
		key := eventKey{cause: c}
		if _, cached := found[key]; !cached {
			found[key] = l.latest(c, now)
		}
		if found[key] != nil {
			return found[key]
		}
	}

	if found[similar] == nil {
		found[similar] = &event{
			Event: Event{At: now, Kind: effect.Change.eventKind(), Status: LevelInfo}, Cause: &cause{effect.Change, effect.From}, Author: author,
		}
		l.add(found[similar])
	}
	return found[similar]
}

// latest returns the most recent event with a cause, or nil if further effects no longer belong to it.
func (l *eventLog) latest(c cause, now jsontype.Millis) *event {
	window := similarWindow
	if c.isBroker() {
		window = causeWindow
	}
	for _, e := range slices.Backward(l.all) {
		switch {
		case e.At < now-window:
			return nil
		case e.Cause != nil && *e.Cause == c:
			return e
		case c.isBroker() && e.Cause.isBroker() && e.Cause.Broker == c.Broker:
			return nil // the broker's state has changed again
		}
	}
	return nil
}

func (c Change) eventKind() EventKind {
	switch c {
	case ControllerChanged:
		return EventController
	case LeaderChanged, LeaderLost:
		return EventLeader
	case ISRShrunk, ISRExpanded:
		return EventISR
	default:
		return EventTopic
	}
}

// countsOf returns the counts of a topic, and creates them if necessary. Topics beyond maxEventTopics share the unnamed entry.
func (e *event) countsOf(topic string) *counts {
	if e.Counts == nil {
		e.Counts = map[string]*counts{}
	}
	if e.Counts[topic] == nil && len(e.Counts) >= maxEventTopics {
		topic = unnamed
	}
	if e.Counts[topic] == nil {
		e.Counts[topic] = &counts{}
	}
	return e.Counts[topic]
}

func (e *event) append(effect Effect) {
	e.saved = false
	e.countsOf(effect.Topic)[effect.Change]++
	e.addDetail(EventDetail{Topic: effect.Topic, Partition: effect.Partition, Sentence: wording.Clip(effect.Sentence, maxSentenceBytes)})
}

// addDetail keeps up to maxDetails. Internal topics come last, because __consumer_offsets alone has that many partitions.
func (e *event) addDetail(detail EventDetail) {
	isInternal := func(d EventDetail) bool { return strings.HasPrefix(d.Topic, "__") }
	at := slices.IndexFunc(e.Details, isInternal)
	if at < 0 || isInternal(detail) {
		at = len(e.Details)
	}

	if at < maxDetails {
		e.Details = slices.Insert(e.Details[:min(len(e.Details), maxDetails-1)], at, detail)
	}
}
