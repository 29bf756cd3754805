package history

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

var epoch = time.Unix(1_800_000_000, 0)

func at(seconds int) time.Time { return epoch.Add(time.Duration(seconds) * time.Second) }

func admin() *Viewer {
	all := func(string) bool { return true }
	return &Viewer{Topic: all, Group: all, Everything: true, Describe: true, DescribeConfigs: true, Alter: true}
}

// alice may describe the topics and groups whose names begin with "a".
func alice() *Viewer {
	own := func(name string) bool { return strings.HasPrefix(name, "a") }
	return &Viewer{Author: Author{User: "alice"}, Topic: own, Group: own}
}

// sample returns a complete sample of the five seconds before a time.
func sample(second int, topics []TopicValues, groups ...GroupValues) Sample {
	return Sample{
		Since: at(second - 5), At: at(second), Known: Known{true, true, true}, Brokers: BrokerValues{1, 2, 3, 4}, Topics: topics, Groups: groups,
	}
}

func checkLine(t *testing.T, name string, got []float64, want ...float64) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("%s: got %v, want %v", name, got, want)
	}
}

func checkEvents(t *testing.T, s *Store, v *Viewer, want ...string) {
	t.Helper()
	var got []string
	for _, e := range s.Events(v, at(100), EventQuery{Limit: 100}).Events {
		got = append(got, strings.TrimSpace(e.Sentence+" "+e.User))
	}
	if !slices.Equal(got, want) {
		t.Errorf("got events %q, want %q", got, want)
	}
}

func addTopicChanges(s *Store, second int, change Change, topics ...string) {
	b := &Batch{At: at(second)}
	for _, topic := range topics {
		b.AddEffect(Effect{Change: change, Topic: topic, Sentence: topic})
	}
	s.AddBatch(b)
}

func TestTotalsExcludeHiddenTopicsAndGroups(t *testing.T) {
	s := New()
	s.AddSample(sample(5, []TopicValues{{"a1", 1, 10}, {"secret", 2, 20}},
		GroupValues{"ag", "a1", 100, 1, 3}, GroupValues{"ag", "secret", 200, 2, 3}, GroupValues{"hidden", "a1", 400, 4, 1}))
	h := s.Cluster(admin(), at(5), time.Hour)
	checkLine(t, "admin", slices.Concat(h.RecordsIn, h.LogGrowth, h.Lag, h.RecordsOut, h.BytesIn, h.FetchMs), 3, 30, 700, 7, 1, 4)
	h = s.Cluster(alice(), at(5), time.Hour)
	checkLine(t, "alice", slices.Concat(h.RecordsIn, h.LogGrowth, h.Lag, h.RecordsOut, h.BytesIn, h.FetchMs), 1, -1, 100, 1, -1, -1)

	operator := alice()
	operator.Describe, operator.DescribeConfigs = true, true
	h = s.Cluster(operator, at(5), time.Hour)
	checkLine(t, "operator", slices.Concat(h.LogGrowth, h.BytesIn, h.BytesOut, h.FetchMs), 10, -1, -1, 4)

	groups := s.Groups(alice(), at(5), time.Hour, "ag", "hidden")
	checkLine(t, "group", slices.Concat(groups["ag"].Lag.Values, groups["ag"].Members.Values, groups["hidden"].Lag.Values), 100, 3)
}

func TestTimesWithoutDataAreGaps(t *testing.T) {
	s := New()
	group := GroupValues{"g", "t", 7, 0, 1}
	s.AddSample(sample(5, []TopicValues{{"t", 1, 0}}, group))
	s.AddSample(Sample{Since: at(5), At: at(10)})                                                            // the requests failed
	s.AddSample(sample(15, []TopicValues{{"t", Unknown, 0}, {"u", 5, 0}}, GroupValues{"g", "t", -1, -1, 1})) // one leader failed
	s.AddSample(sample(20, nil, group))
	s.AddSample(sample(40, []TopicValues{{"t", 2, 0}}, group)) // the console was not running
	checkLine(t, "records", s.Cluster(admin(), at(40), time.Hour).RecordsIn, 1, -1, -1, 0, -1, 2)
	checkLine(t, "group lag", s.Groups(admin(), at(40), time.Hour, "g")["g"].Lag.Values, 7, -1, -1, 7, -1, 7)
	checkLine(t, "stalled collector", s.Cluster(admin(), at(400), time.Hour).Lag, 7, -1, -1, 7, -1, 7, -1)
}

func TestOldSamplesAreMergedPerMinute(t *testing.T) {
	s := New()
	for second := 0; second < 60; second += 5 {
		s.AddSample(sample(second, []TopicValues{{"t", float64(second), 0}}, GroupValues{"g", "t", float64(second * 100), 0, 1}))
	}
	s.AddSample(sample(7200, nil))
	h := s.Cluster(admin(), at(7200), Retention)
	checkLine(t, "mean rate", h.RecordsIn, 27.5, -1, 0)
	checkLine(t, "last lag", h.Lag, 5500, -1, 0)
}

func TestChartsAreBounded(t *testing.T) {
	s := New()
	const step, last = 5, 26 * 3600
	for second := step; second <= last; second += step {
		s.AddSample(sample(second, []TopicValues{{fmt.Sprint("t", second), 1, 0}}))
	}
	c := &s.charts
	if points := len(c.recent) + len(c.merged); points > 2200 || len(c.series) > maxSeries+1 {
		t.Errorf("%d points and %d series are stored", points, len(c.series))
	}
	h := s.Cluster(admin(), at(last), 2*Retention)
	if age := at(last).Sub(time.UnixMilli(int64(h.Times[0]))); age > Retention || age < Retention-2*time.Minute {
		t.Errorf("the oldest point is %s old", age)
	}
	if slices.Min(h.RecordsIn) != 1 || slices.Max(h.RecordsIn) != 1 {
		t.Errorf("the total of a constant rate ranges from %v to %v", slices.Min(h.RecordsIn), slices.Max(h.RecordsIn))
	}
}

func TestRowsBeyondTheLimitCountOnlyForAdministrators(t *testing.T) {
	s := New()
	var topics []TopicValues
	for i := range 2 * maxRows {
		topics = append(topics, TopicValues{fmt.Sprint("t", i), 1, 0})
	}
	s.AddSample(sample(5, topics))
	if n := len(s.charts.recent[0].topics); n != maxRows+1 {
		t.Errorf("%d rows are stored", n)
	}
	checkLine(t, "admin", s.Cluster(admin(), at(5), time.Hour).RecordsIn, 2*maxRows)
	checkLine(t, "alice", s.Cluster(alice(), at(5), time.Hour).RecordsIn, Unknown)
}

func TestEventsExcludeHiddenResources(t *testing.T) {
	s := New()
	addTopicChanges(s, 1, TopicCreated, "a1", "secret", "secret2")
	addTopicChanges(s, 2, TopicDeleted, "secret2")
	b := &Batch{At: at(3)}
	b.AddBroker(BrokerOffline, Event{Kind: EventBroker, Broker: new(int32(2)), Sentence: "Down."})
	b.AddEffect(Effect{Change: ISRShrunk, From: 2, Topic: "a1", Sentence: "a1"})
	b.AddEffect(Effect{Change: LeaderLost, From: 2, Topic: "secret", Sentence: "secret"})
	b.AddEffect(Effect{Change: ControllerChanged, From: 2, To: 1, Sentence: "secret controller"})
	b.AddGroup(GroupCreated, "hidden", "hidden")
	b.AddGroup(GroupCreated, "a"+strings.Repeat("x", maxNameBytes), "long")
	s.AddBatch(b)
	s.AddChange(at(4), Author{User: "root"}, Event{Topic: "a1", Sentence: "Copied from secret."})
	s.AddChange(at(5), Author{User: "alice"}, Event{Topic: "a1", Sentence: "Own."})
	s.AddChange(at(6), Author{User: "alice"}, Event{Topic: "secret", Sentence: "Revoked since."})

	checkEvents(t, s, admin(), "Revoked since. alice", "Own. alice", "Copied from secret. root", "long", "hidden",
		"Down: 1 partition went offline, 1 replica left the ISR, the active controller changed.", "secret2", "3 topics were created.")
	checkEvents(t, s, alice(), "Own. alice", "Down: 1 replica left the ISR.", "a1")
	page := s.Events(alice(), at(100), EventQuery{Limit: 3})
	if page.More {
		t.Error("the page announces more events, although the rest is hidden")
	}
	if text := fmt.Sprint(page); strings.Contains(text, "secret") {
		t.Errorf("the hidden topic shows in %s", text)
	}
	if n := page.Events[1].MoreDetails; n != 0 {
		t.Errorf("got %d more details, want 0 because the rest is hidden", n)
	}
	if page := s.Events(alice(), at(100), EventQuery{Limit: 9, Topic: "secret"}); len(page.Events) > 0 {
		t.Errorf("a query for a hidden topic found %v", page.Events)
	}
}

func TestChangeInTheConsoleIsListedOnce(t *testing.T) {
	s, bob := New(), Author{User: "bob"}
	addTopicChanges(s, 1, TopicCreated, "a1") // observed before the console's request returned
	s.Attribute(at(1), bob, TopicCreated, []string{"a1"})
	s.Attribute(at(2), bob, TopicDeleted, []string{"a2", "a3"})
	addTopicChanges(s, 3, TopicDeleted, "a1", "a2", "a3") // a1 was deleted by another client
	checkEvents(t, s, admin(), "2 topics were deleted. bob", "a1", "a1 bob")
	checkEvents(t, s, alice(), "2 topics were deleted.", "a1", "a1")
}

func TestRebalanceIsOneEvent(t *testing.T) {
	s := New()
	for i := range 3 {
		b := &Batch{At: at(i)}
		b.AddGroup(MembersChanged, "g", fmt.Sprint(i))
		s.AddBatch(b)
	}
	if events := s.Events(admin(), at(3), EventQuery{Limit: 9}).Events; len(events) != 1 || len(events[0].Details) != 2 {
		t.Errorf("got %+v", events)
	}
}

func TestRoutineEventsDoNotDisplaceIncidents(t *testing.T) {
	s := New()
	b := &Batch{At: at(0)}
	b.Add(Event{Kind: EventBroker, Sentence: "incident"})
	s.AddBatch(b)
	for range maxEvents + 100 {
		s.AddChange(at(1), Author{}, Event{Sentence: "routine"})
	}
	if all := s.events.all; len(all) != maxEvents || all[0].Sentence != "incident" {
		t.Errorf("%d events are stored, the oldest is %q", len(all), all[0].Sentence)
	}
	if page := s.Events(admin(), at(2).Add(Retention), EventQuery{Limit: 9}); len(page.Events) > 0 {
		t.Errorf("expired events are listed: %v", page.Events)
	}
}

func TestBrokerOutageIsListedOnce(t *testing.T) {
	s := New()
	for i, change := range []Change{BrokerUnresponsive, BrokerOffline, BrokerUnresponsive, BrokerOnline, BrokerUnresponsive} {
		b := &Batch{At: at(i)}
		b.AddBroker(change, Event{Kind: EventBroker, Broker: new(int32(2)), Sentence: fmt.Sprint(i)})
		s.AddBatch(b)
	}
	checkEvents(t, s, alice(), "4", "3", "1")
}
