package history

import (
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/wording"
)

// Events returns up to query.Limit events that match a query, newest first, as the viewer may see them.
func (s *Store) Events(viewer *Viewer, now time.Time, query EventQuery) EventPage {
	var page EventPage
	if query.Topic != "" && (query.Topic == quorumSubject || !viewer.Topic(query.Topic)) {
		return page
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	oldest := millis(now.Add(-Retention))
	for _, e := range slices.Backward(s.events.all) {
		inRange := e.At >= oldest && (query.Before <= 0 || e.ID < query.Before)
		kindMatches := query.Kind == "" || e.Kind == query.Kind
		topicMatches := query.Topic == "" || e.Topic == query.Topic || e.Counts[query.Topic] != nil
		groupMatches := query.Group == "" || e.Group == query.Group
		if !inRange || !kindMatches || !topicMatches || !groupMatches {
			continue
		}

		shown, ok := e.render(viewer)
		if !ok {
			continue
		}
		if len(page.Events) == query.Limit {
			page.More = true
			break
		}
		page.Events = append(page.Events, shown)
	}
	return page
}

// seesSubject reports whether the viewer may see the effects that are stored under a key of event.Counts.
func (v *Viewer) seesSubject(topic string) bool {
	switch topic {
	case unnamed:
		return v.Everything
	case quorumSubject:
		return v.Describe
	}
	return v.Topic(topic)
}

// render returns the part of an event that a viewer may see, or false if there is none.
func (e *event) render(viewer *Viewer) (Event, bool) {
	if (e.Topic != "" && !viewer.Topic(e.Topic)) || (e.Group != "" && !viewer.Group(e.Group)) || (e.Restricted && !viewer.Everything) {
		return Event{}, false
	}
	if e.Kind == EventController && !viewer.Describe {
		return Event{}, false
	}

	shown := e.Event
	// Only the author and administrators see who made a change. A change that AddChange has stored is hidden from all others.
	switch {
	case e.Author == nil:
	case *e.Author == viewer.Author || (viewer.Alter && viewer.Everything):
		shown.User = e.Author.User
	case e.Kind == EventChange:
		return Event{}, false
	}
	if len(e.Counts) == 0 {
		return shown, true
	}

	// The summary and the details cover only the subjects that the viewer may see.
	var sum counts
	total := 0
	for topic, c := range e.Counts {
		if viewer.seesSubject(topic) {
			for change, n := range c {
				sum[change] += n
				total += int(n)
			}
		}
	}

	shown.Details = nil
	for _, d := range e.Details {
		if viewer.seesSubject(d.Topic) {
			d.Topic = strings.TrimPrefix(d.Topic, quorumSubject)
			shown.Details = append(shown.Details, d)
		}
	}
	shown.MoreDetails = max(0, total-len(shown.Details))

	// An event without a headline that has a single visible effect is shown as that effect.
	if e.Sentence == "" && total == 1 && len(shown.Details) == 1 {
		d := shown.Details[0]
		shown.Sentence = d.Sentence
		shown.Topic = d.Topic
		shown.Partition = d.Partition
		shown.Details = nil
	} else {
		shown.Sentence = joinSentence(e.Sentence, sum.summary())
	}

	if sum[LeaderLost] > 0 {
		shown.Status = LevelBad
	} else if sum[ISRShrunk] > 0 && !e.Cause.isBroker() {
		shown.Status = LevelWarning
	}
	return shown, shown.Sentence != ""
}

// summary returns a phrase for each type of effect that has occurred, such as "2 topics were created".
func (c *counts) summary() []string {
	var parts []string
	for _, p := range []struct {
		change                 Change
		noun, singular, plural string
	}{
		{TopicCreated, "topic", "was created", "were created"},
		{TopicDeleted, "topic", "was deleted", "were deleted"},
		{TopicRecreated, "topic", "was recreated", "were recreated"},
		{PartitionsAdded, "topic", "has new partitions", "have new partitions"},
		{LeaderLost, "partition", "went offline", "went offline"},
		{LeaderChanged, "partition", "changed leader", "changed leader"},
		{ISRShrunk, "replica", "left the ISR", "left the ISR"},
		{ISRExpanded, "replica", "joined the ISR", "joined the ISR"},
	} {
		if n := c[p.change]; n > 0 {
			parts = append(parts, wording.CountThat(int(n), p.noun, p.singular, p.plural))
		}
	}

	if c[ControllerChanged] > 0 {
		parts = append(parts, "the active controller changed")
	}
	return parts
}

// joinSentence returns "Headline: first, second." or, without a headline, "First, second."
func joinSentence(headline string, parts []string) string {
	text := strings.Join(parts, ", ")
	switch {
	case text == "":
		return headline
	case headline == "":
		return strings.ToUpper(text[:1]) + text[1:] + "."
	}
	return strings.TrimSuffix(headline, ".") + ": " + text + "."
}
