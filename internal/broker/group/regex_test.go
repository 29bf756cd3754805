package group

import (
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// A regular expression must match new topics even if it was last resolved by a coordinator whose clock was ahead.
func TestRegexFromACoordinatorWhoseClockWasAhead(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		a := w.newConsumer("g", "a")
		regex := "[tn].*"
		a.regex = &regex
		a.heartbeat()
		w.resign()
		w.epoch++
		w.log.Elect(w.epoch) // simulates another broker becoming the leader
		r := regexRecord("g", regex, &wire.ConsumerGroupRegularExpressionValue{
			Topics: []string{"t"}, Version: w.topics.Version(), Timestamp: time.Now().Add(time.Hour).UnixMilli(),
		})
		w.put(r.Key, r.Value)
		w.restart()
		w.topics.put("new", 9, 2)
		w.c.topicsChanged(w.topics.Version(), []string{"new"})
		for range 30 {
			w.advance(time.Second)
			a.heartbeat()
		}
		if got, want := a.has(), "t:0,1,2,3 new:0,1"; got != want {
			t.Errorf("the consumer has %s, want %s", got, want)
		}
	})
}

// A regular expression only matches topics that the consumer is authorized to describe.
func TestRegexMatchesOnlyAuthorizedTopics(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		c, regex := w.newConsumer("g", "a"), "t|u"
		c.topics, c.regex, c.hidden = nil, &regex, "u"
		wantCode(t, "join", c.heartbeat(), wire.None)
		if got := c.has(); got != "t:0,1,2,3" {
			t.Errorf("the consumer has %s", got)
		}
	})
}

// Named topics are assigned before those matched by a regular expression, even if the group has used the expression
// before. librdkafka's test resubscribe_with_regex expects two assignments.
func TestTopicNamesTakePrecedenceOverRegex(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		regex := "t"
		for range 2 {
			a := w.newConsumer("g", "a", "u")
			a.regex = &regex
			wantCode(t, "join", a.heartbeat(), wire.None)
			if got := a.has(); got != "u:0,1,2,3" {
				t.Errorf("the consumer starts with %s", got)
			}
			wantCode(t, "second heartbeat", a.heartbeat(), wire.None)
			if got := a.has(); got != "t:0,1,2,3 u:0,1,2,3" {
				t.Errorf("then the consumer has %s", got)
			}
			wantCode(t, "leave", a.leave(leaveEpoch), wire.None)
		}
	})
}

// A regular expression must pick up a topic that another consumer already subscribes to by name.
func TestRegexMatchesExplicitlySubscribedTopic(t *testing.T) {
	withEnv(t, nil, func(w *testEnv) {
		a, b := w.newConsumer("g", "a", "new"), w.newConsumer("g", "b")
		regex := "n.*"
		b.regex = &regex
		a.heartbeat()
		b.heartbeat()
		w.topics.put("new", 9, 2)
		w.c.topicsChanged(w.topics.Version(), []string{"new"})
		for range 30 {
			w.advance(time.Second)
			a.heartbeat()
			b.heartbeat()
		}
		if a, b := a.has(), b.has(); a != "new:0" || b != "new:1" {
			t.Errorf("one consumer has %s, the other %s", a, b)
		}
	})
}
