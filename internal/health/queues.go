package health

import (
	"cmp"
	"fmt"
	"slices"
)

// QueueProblem is a problem of a share group in a topic, as reported by a partition leader.
type QueueProblem struct {
	Name  Name   `json:"name"`
	Group string `json:"group"`
	Topic string `json:"topic"`
}

// Compare orders problems by name, group and topic.
func (p QueueProblem) Compare(o QueueProblem) int {
	return cmp.Or(cmp.Compare(p.Name.rank(), o.Name.rank()), cmp.Compare(p.Group, o.Group), cmp.Compare(p.Topic, o.Topic))
}

// queueFindings has the wording of each QueueProblem. A cause is formatted with the group and the topic.
var queueFindings = map[Name]struct{ predicate, cause, remedy string }{
	QueueRetentionShort: {"may lose delayed records",
		"The delivery delay of group %s is at least the retention time of topic %s, so records can be deleted before they are due.",
		"Raise the topic's retention.ms well above the group's share.delivery.delay.ms, or shorten the delay."},
	QueueAttemptsExhausted: {"used up delivery attempts within seconds",
		"Group %s released consecutive records of topic %s until they reached the delivery limit, too quickly to outlast an outage.",
		"Set or raise the retry backoff, for example with brolga group alter GROUP --set share.retry.backoff.ms=1000."},
	QueueWindowFull: {"filled the in-flight window with waiting records",
		"Group %s receives no new records from a partition of topic %s until its released records have been retried.",
		"Find out why the members release records. If that is expected, raise share.partition.max.record.locks or shorten the backoff."},
}

func (e *evaluation) checkQueues(problems []QueueProblem) {
	problems = slices.SortedFunc(slices.Values(problems), QueueProblem.Compare)
	for name, text := range queueFindings {
		var groups, topics, causes []string
		for _, p := range problems {
			if p.Name == name {
				groups, topics = append(groups, p.Group), append(topics, p.Topic)
				causes = append(causes, fmt.Sprintf(text.cause, p.Group, p.Topic))
			}
		}
		if groups = distinct(groups); len(groups) == 0 {
			continue
		}
		e.add(Finding{Name: name, Count: len(groups), Groups: groups, Topics: distinct(topics), Cause: sentences(causes), Remedy: text.remedy,
			Summary: pick(len(groups), "share group "+groups[0], count(len(groups), "share group")) + " " + text.predicate,
			Command: []string{"kafka-configs", "--describe", "--group", groups[0]}})
	}
}
