package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/wording"
)

// DropReason is a clause that says why a share group dropped records.
type DropReason string

// Reasons for QueueRecordsDropped. A record that a member rejects in a group without a dead-letter topic is dropped on purpose.
const (
	AttemptsExhausted DropReason = "their delivery attempts ran out"
	DeadLetterFailed  DropReason = "their dead letters could not be written"
	Expired           DropReason = "retention deleted them before they were complete"
)

// DroppedPhrase describes a group with QueueRecordsDropped, like the phrases of Group.Problem.
const DroppedPhrase = "dropping records"

// QueueProblem is a problem of a share group in a topic, as reported by a partition leader.
type QueueProblem struct {
	Name  Name   `json:"name"`
	Group string `json:"group"`
	Topic string `json:"topic"`
	// Reason is set only for QueueRecordsDropped.
	Reason DropReason `json:"reason,omitempty"`
	// DeadLetterTopic is set for the problems about dead letters. Detail has further sentences for them: when the originals of the
	// letters expire, which ACL prevents copies, or what is wrong with the topic and how to repair it.
	DeadLetterTopic string `json:"deadLetterTopic,omitempty"`
	Detail          string `json:"detail,omitempty"`
	// At is set only for a group that keeps keys in order. For QueueWindowFull and QueueKeyBacklog, it is the record that blocks the most
	// others, and for QueueKeysUnreadable the last one of the batch.
	At Record `json:"at,omitzero"`
	// UntilMs and Others are set only for QueueAttemptsUsed. They are the Unix time at which the retries of the record At end, and the number
	// of other such records in its partition.
	UntilMs int64 `json:"untilMs,omitempty"`
	Others  int   `json:"others,omitempty"`
	// Failure is why the last delivery of the record At has failed, or for QueueDeadLetters, that of the latest letter's record. It may be "".
	Failure string `json:"failure,omitempty"`
}

// Record is the position of a record. The zero value stands for none.
type Record struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Offset    int64  `json:"offset"`
}

// String returns a phrase such as "offset 7 of partition 0".
func (r Record) String() string {
	return fmt.Sprintf("offset %d of partition %d", r.Offset, r.Partition)
}

// Compare orders problems by name, group, topic, reason, detail, time and partition.
func (p QueueProblem) Compare(o QueueProblem) int {
	return cmp.Or(cmp.Compare(p.Name.rank(), o.Name.rank()), cmp.Compare(p.Group, o.Group), cmp.Compare(p.Topic, o.Topic),
		cmp.Compare(p.Reason, o.Reason), cmp.Compare(p.Detail, o.Detail), cmp.Compare(p.UntilMs, o.UntilMs),
		cmp.Compare(p.At.Partition, o.At.Partition))
}

// queueFindings has the wording of each QueueProblem. A cause is formatted with the group, the topic, the reason, the record, the
// dead-letter topic and the time. It needs explicit argument indexes, or package fmt would complain about those that it omits.
var queueFindings = map[Name]struct{ predicate, cause, remedy string }{
	QueueRetentionShort: {"may lose delayed records",
		"The delivery delay of group %[1]s is at least the retention time of topic %[2]s, so records can be deleted before they are due.",
		"Raise the topic's retention.ms well above the group's share.delivery.delay.ms, or shorten the delay."},
	QueueRecordsDropped: {"dropped records", "Group %[1]s dropped records of topic %[2]s, because %[3]s.",
		"A group keeps failed records if share.failed.records is keep, the feature share.version is 2, and its dead-letter topic works. " +
			"To receive the dropped records again, stop the group and reset its offsets."},
	QueueDeadLettersWaiting: {"cannot store dead letters", "Failed records of group %[1]s in topic %[2]s wait for dead-letter topic %[5]s.",
		"Repair that topic, or choose another with brolga group alter GROUP --dead-letter-topic TOPIC. " +
			"Other records are delivered until the waiting ones fill the in-flight window."},
	QueueDeadLettersUncopied: {"stored dead letters without copies of their records",
		"The letters of group %[1]s in topic %[5]s have no copies, because somebody might read them who may not read topic %[2]s.",
		"Change the ACLs so that every reader of the letters may also read the original topic. To copy the records regardless, " +
			"choose a topic with brolga group alter GROUP --dead-letter-topic TOPIC."},
	QueueDeadLetters: {"dead-lettered records that ran out of attempts",
		"Records of topic %[2]s ran out of attempts in group %[1]s. Their dead letters are in topic %[5]s.",
		"Find out why the members fail. Then send the records back with brolga redrive and the dead-letter topic, or from the console."},
	QueueAttemptsUsed: {"kept retrying records that have used their attempts",
		"In group %[1]s, %[4]s of topic %[2]s has used its attempts, and holds up its key. " +
			"It is retried until %[6]s at the latest, and dead-lettered if it still fails then.",
		"Find out why the members fail; brolga job list shows the records. To give them up, use brolga job skip, or lower the group's " +
			"share.retry.duration.ms."},
	QueueKeyBacklog: {"built up a large backlog behind a key",
		"In group %[1]s, so many records of topic %[2]s wait for an earlier one with their key that other keys may have to wait too. " +
			"The most wait for %[4]s.",
		backlogRemedy},
	QueueWindowFull: {"filled the in-flight window with waiting records",
		"Group %[1]s receives no new records from a partition of topic %[2]s until its released records have been retried.",
		"Find out why the members release records. If that is expected, raise share.partition.max.record.locks or shorten the backoff."},
	QueueKeysUnreadable: {"stopped at a batch whose keys cannot be read",
		"Group %[1]s keeps each key in order, so it cannot pass the corrupt or oversized batch of topic %[2]s that ends at %[4]s.",
		"To skip the batch, stop the group and reset that partition to the next offset. To deliver it without order, " +
			"unset share.delivery.order until the group has passed it."},
}

// The wording of QueueWindowFull if blocked records fill the window.
const (
	blockedCause = "Group %[1]s receives no new records from a partition of topic %[2]s, because too many wait for an earlier record " +
		"with their key. The most wait for %[4]s."
	backlogRemedy = "Find out why that record is not accepted, or why its key has so many records. " +
		"brolga job list shows the key, and brolga job skip dead-letters its records."
	blockedRemedy = backlogRemedy + " If many keys are failing, a higher share.partition.max.record.locks lets the others continue."
)

// expiredRemedy is the remedy of QueueRecordsDropped for the reason Expired.
const expiredRemedy = "Start the group's members or add more, or raise the topic's retention.ms and retention.bytes. " +
	"brolga group describe counts the lost records. If the group is no longer needed, delete it."

func (e *evaluation) checkQueues(problems []QueueProblem) {
	problems = slices.SortedFunc(slices.Values(problems), QueueProblem.Compare)
	for name, text := range queueFindings {
		var groups, topics, letters, causes, remedies []string
		var blockers []Record
		for _, p := range problems {
			if p.Name != name {
				continue
			}

			cause, remedy := text.cause, text.remedy
			if p.Reason == Expired {
				remedy = expiredRemedy
			}
			if name == QueueWindowFull && p.At != (Record{}) {
				cause, remedy = blockedCause, blockedRemedy
			}
			if p.At != (Record{}) && name != QueueKeysUnreadable {
				blockers = append(blockers, p.At)
			}
			if name == QueueDeadLetters {
				letters = append(letters, p.DeadLetterTopic)
			}
			until := time.UnixMilli(p.UntilMs).UTC().Format("2006-01-02 15:04 UTC")
			groups = append(groups, p.Group)
			topics = append(topics, p.Topic)
			remedies = append(remedies, remedy)
			cause = fmt.Sprintf(cause, p.Group, p.Topic, p.Reason, p.At, p.DeadLetterTopic, until)
			if p.Failure != "" {
				cause += " The last failure: " + p.Failure + "."
			}
			if p.Others > 0 {
				cause += fmt.Sprintf(" That partition has %d more like it.", p.Others)
			}
			causes = append(causes, strings.TrimSpace(cause+" "+p.Detail))
		}
		groups = distinct(groups)
		if len(groups) == 0 {
			continue
		}

		e.add(Finding{
			Name:    name,
			Count:   len(groups),
			Groups:  groups,
			Topics:  distinct(topics),
			Records: blockers,
			Letters: distinct(letters),
			Cause:   joinSentences(causes),
			Remedy:  strings.Join(distinct(remedies), " "),
			Summary: pluralize(len(groups), "share group "+groups[0], wording.Count(len(groups), "share group")) + " " + text.predicate,
			Command: []string{"kafka-configs", "--describe", "--group", groups[0]},
		})
	}
}
