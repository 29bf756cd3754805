package health

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/wording"
)

// Group is what an observer knows about the records that wait for a group. The group is late if one of them has waited longer than Limit.
type Group struct {
	Name    string        `json:"name"`
	Type    string        `json:"type"`              // classic, consumer, share or streams; "" if unknown
	Limit   time.Duration `json:"limit"`             // lag.warning.ms; negative if there is none
	Waits   []Wait        `json:"waits,omitempty"`   // the longest first
	Members int           `json:"members"`           // the current number
	Clients []string      `json:"clients,omitempty"` // the client IDs and hosts of the first few members
	// Rebalances is how often members were seen to join during the longest wait.
	Rebalances int  `json:"rebalances"`
	Restarting bool `json:"restarting,omitempty"` // they have joined repeatedly, and recently

	// These describe the last half of the limit.
	Growth     int64 `json:"growth"` // how much further the end offsets advanced than the commits, in total
	Committing bool  `json:"committing"`
	CatchingUp bool  `json:"catchingUp"`

	// Workload is nil unless the leaders of a share group report it. Succeeding is set if a job has succeeded in the last half of the limit.
	Workload   *Workload `json:"workload,omitempty"`
	Succeeding bool      `json:"succeeding,omitempty"`

	Abandoned bool `json:"abandoned"` // it has had neither members nor commits for a day
}

// Wait describes the oldest record of a partition that a group has not committed.
type Wait struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Offset    int64  `json:"offset"`    // of the record; for a share group, the start offset
	Committed int64  `json:"committed"` // less than Offset if markers, aborted records or deleted records come first
	End       int64  `json:"end"`
	Deleted   int64  `json:"deleted,omitempty"` // how far the log start offset is beyond Committed; 0 for a share group

	Since    time.Time     `json:"since"`    // when the observer first saw the record, which may be well after it was written
	Duration time.Duration `json:"duration"` // from Since to the latest sample
	// Stopped is how long the committed offset has not advanced, or 0 if it has recently.
	Stopped time.Duration `json:"stopped"`
	// Unconfirmed is set if the observer could not read the partition and the backlog has not grown, so it may be only markers.
	Unconfirmed bool `json:"unconfirmed"`
	// Job is the zero value unless this is a share group.
	Job OldestJob `json:"job,omitzero"`
	// Unread is set if the group has members, but none of them subscribes to the topic.
	Unread bool `json:"unread,omitempty"`
}

// GroupWait is a Wait that a finding names.
type GroupWait struct {
	Wait
	Group, Type string
	Limit       time.Duration // see Group
}

func (w GroupWait) describe() string {
	limit := "the group has no limit"
	if w.Limit >= 0 {
		limit = "the limit is " + wording.FormatDuration(w.Limit)
	}
	verb := "commit"
	if w.Type == "share" {
		verb = "complete"
	}
	return fmt.Sprintf("Offset %d of %s-%d has waited at least %s for group %s to %s it; %s.%s",
		w.Offset, w.Topic, w.Partition, wording.FormatDuration(w.Duration), w.Group, verb, limit, w.Job.describe())
}

// Restrict returns the group without the topics that are not visible.
func (g Group) Restrict(visible func(topic string) bool) Group {
	g.Waits = slices.DeleteFunc(slices.Clone(g.Waits), func(w Wait) bool { return !visible(w.Topic) })
	return g
}

// Exceeds reports whether a wait is longer than the group's limit.
func (g Group) Exceeds(w Wait) bool { return g.Limit >= 0 && w.Duration > g.Limit }

// late returns the waits that exceed the limit. It leaves out the unconfirmed ones, unless there are no others.
func (g Group) late() []Wait {
	all := slices.DeleteFunc(slices.Clone(g.Waits), func(w Wait) bool { return !g.Exceeds(w) })
	if confirmed := slices.DeleteFunc(slices.Clone(all), func(w Wait) bool { return w.Unconfirmed }); len(confirmed) > 0 {
		return confirmed
	}
	return all
}

// groupFindings has the wording of the findings of groups. one and many complete "group g is" and "2 groups are".
var groupFindings = map[Name]struct{ one, many, remedy string }{
	GroupLate: {"late", "late", "Check the consumers' logs. If this wait is normal, raise the group's lag.warning.ms."},
	GroupLateWithoutMembers: {"late and has no members", "late and have no members",
		"Start the consumers, or check them if they assign partitions manually. " +
			"If a group runs on a schedule, raise its lag.warning.ms. If it is no longer needed, delete it."},
	GroupCatchingUp: {"late, but catching up", "late, but catching up", "No action is needed, unless the records are needed sooner."},
	GroupAbandoned: {"late, but has not been used for a day", "late, but have not been used for a day",
		"Delete the groups that are no longer needed, and start the consumers of the others."},
	GroupLagUnconfirmed: {"possibly late", "possibly late",
		"Read the partition from that offset with read_committed. If there are no records, the group is caught up."},
}

// Problem returns the group's finding and a phrase such as "late at orders-2, offset 1297". Both are empty if it is not late.
func (g Group) Problem() (Name, string) {
	late := g.late()
	name := GroupLate
	switch {
	case len(late) == 0:
		return "", ""
	case g.Abandoned:
		name = GroupAbandoned
	case g.CatchingUp:
		name = GroupCatchingUp
	case late[0].Unconfirmed:
		name = GroupLagUnconfirmed
	case g.Members == 0 && !g.Restarting: // a consumer that keeps crashing is absent most of the time
		name = GroupLateWithoutMembers
	case late[0].Stopped > 0:
		return name, fmt.Sprintf("late at %s-%d, offset %d", late[0].Topic, late[0].Partition, late[0].Offset)
	default:
		return name, "late in " + late[0].Topic
	}
	return name, groupFindings[name].one
}

// Finding returns the group's finding, or nil if it is not late.
func (g Group) Finding() *Finding {
	name, phrase := g.Problem()
	if name == "" {
		return nil
	}

	late := g.late()
	finding := &Finding{
		Name:     name,
		Severity: name.Severity(),
		Summary:  "group " + g.Name + " is " + phrase,
		Count:    1,
		Groups:   []string{g.Name},
		Since:    late[0].Since,
		Cause:    g.Explain(),
		Remedy:   OvertakenRemedy(g.overtaken()...) + g.advice(name) + groupFindings[name].remedy,
		Command:  []string{GroupTool(g.Type), "--describe", "--group", g.Name},
	}

	for i, w := range late {
		finding.Topics = append(finding.Topics, w.Topic)
		if i < maxListed {
			finding.Waits = append(finding.Waits, GroupWait{w, g.Name, g.Type, g.Limit})
		}
	}
	finding.Topics = distinct(finding.Topics)
	return finding
}

// advice returns the sentences that precede the remedy of a finding, if the group's behavior suggests a cause. The group must be late.
func (g Group) advice(name Name) string {
	late := g.late()
	switch {
	case name == GroupLateWithoutMembers && g.Type == "share":
		return "It has no workers. "
	case name != GroupLate:
		return ""
	case g.Restarting && (g.Members == 0 || (late[0].Stopped > 0 && g.Workload == nil)): // a queue's own facts say more
		return "Its members keep leaving and joining: look for crashes, and for processing that takes longer than max.poll.interval.ms. "
	case g.Type == "share":
		return g.queueAdvice(late[0])
	case late[0].Stopped > 0:
		return "If a consumer is stuck or fails on a record, fix it, or stop the group and skip the record. "
	case len(g.Waits) == 1:
		return "Only one partition is late, and consumers cannot share it: spread the keys over more partitions, or speed up its consumer. "
	}

	// A consumer that cannot keep up with one partition is late in its others too. Waits within the limit count, because the
	// partitions of a group that is too slow for all of them pass it one after another.
	var total int64
	for _, w := range g.Waits {
		total += w.End - w.Offset
	}
	for _, w := range late {
		if w.End-w.Offset > total*9/10 {
			return fmt.Sprintf("Over 90%% of the backlog is in %s-%d, and consumers cannot share a partition: "+
				"spread the keys over more partitions, or speed up its consumer. ", w.Topic, w.Partition)
		}
	}
	return "Speed up the consumers, or run more of them if there are fewer than partitions. "
}

// overtaken returns the group's name if one of its committed offsets is no longer in the log.
func (g Group) overtaken() []string {
	if slices.ContainsFunc(g.Waits, func(w Wait) bool { return w.Deleted > 0 }) {
		return []string{g.Name}
	}
	return nil
}

// OvertakenRemedy returns the sentences that must precede any advice to start groups whose committed offsets are no longer in the log,
// or "" for no groups. Unlike --to-earliest, a shift by 0 does not rewind their other partitions.
func OvertakenRemedy(groups ...string) string {
	if len(groups) == 0 {
		return ""
	}
	return "Records were deleted before " + shortList(groups) + " committed them, " +
		"so by default the consumers skip the retained records too. " +
		"Before they next start, set auto.offset.reset=earliest in them. If you cannot, raise the topic's retention, " +
		"and then run brolga group reset-offsets GROUP --shift-by 0. "
}

// Longest returns the wait that Explain describes. There must be at least one.
func (g Group) Longest() Wait {
	if late := g.late(); len(late) > 0 {
		return late[0]
	}
	return g.Waits[0]
}

// Explain states what is known about the longest wait, whether or not the group is late. It returns "" if no record waits.
func (g Group) Explain() string {
	if len(g.Waits) == 0 {
		return ""
	}

	longest := g.Longest()
	late := g.late()
	facts := []string{GroupWait{longest, g.Name, g.Type, g.Limit}.describe()}

	if longest.Deleted > 0 {
		facts = append(facts, fmt.Sprintf("It has lost up to %s to retention or deletion.", wording.Count(int(longest.Deleted), "record")))
	}
	if len(late) > 1 {
		facts = append(facts, fmt.Sprintf("It is also late in %s.", wording.Count(len(late)-1, "other partition")))
	}
	if longest.Unconfirmed {
		facts = append(facts, "The partition could not be read, and its backlog has not grown, so that may be only transaction markers.")
	}
	facts = append(facts, g.explainCommits(longest, len(late) > 0))

	if g.Members == 0 {
		facts = append(facts, "It has no members.")
	} else if g.Members > 0 { // -1 if they are hidden
		facts = append(facts, fmt.Sprintf("It has %s, %s %s.", wording.Count(g.Members, "member"),
			pluralize(g.Members, "client", "including"), strings.Join(distinct(slices.Clone(g.Clients)), ", ")))
	}
	if g.Rebalances > 1 {
		facts = append(facts, fmt.Sprintf("It has rebalanced at least %d times during the wait, as members joined.", g.Rebalances))
	}
	return strings.Join(facts, " ")
}

// explainCommits describes the group's commits in the partition of wait. late is set if the group is late in any partition.
func (g Group) explainCommits(wait Wait, late bool) string {
	switch {
	case g.Workload != nil:
		return g.explainWorkload()
	case g.CatchingUp:
		return "Its commits are advancing faster than records arrive."
	case wait.Stopped > 0 && late && g.Committing:
		return fmt.Sprintf("Its commits have stopped in that partition for %s, but continue in others.", wording.FormatDuration(wait.Stopped))
	case wait.Stopped > 0 && late:
		return fmt.Sprintf("Its commits have stopped for at least %s.", wording.FormatDuration(wait.Stopped))
	case wait.Stopped > 0:
		return fmt.Sprintf("It has not committed in that partition for %s.", wording.FormatDuration(wait.Stopped))
	case late:
		return "It is committing, but too slowly to catch up."
	}
	return "It is committing."
}

// maxGroupCards is the number of late groups with members up to which each has a card of its own.
const maxGroupCards = 10

// checkGroups merges the findings of all groups by name. truncated is set if more groups are late.
func (e *evaluation) checkGroups(groups []Group, truncated bool) {
	byName := map[Name][]Finding{}
	overtaken, advice := map[Name][]string{}, map[Name][]string{}
	for _, g := range groups {
		if f := g.Finding(); f != nil {
			byName[f.Name] = append(byName[f.Name], *f)
			overtaken[f.Name] = append(overtaken[f.Name], g.overtaken()...)
			if text := g.advice(f.Name); g.Type == "share" && text != "" && len(advice[f.Name]) < maxGroupCards {
				advice[f.Name] = append(advice[f.Name], "Group "+g.Name+": "+text)
			}
		}
	}

	for name, findings := range byName {
		if len(findings) == 1 {
			e.add(findings[0])
			continue
		}

		merged := Finding{
			Name:    name,
			Count:   len(findings),
			Summary: fmt.Sprintf("%d groups are %s", len(findings), groupFindings[name].many),
			Remedy:  OvertakenRemedy(overtaken[name]...) + strings.Join(advice[name], "") + groupFindings[name].remedy,
			Command: findings[0].Command,
			Since:   findings[0].Since,
		}
		if truncated {
			merged.Summary = "at least " + merged.Summary
		}

		var causes []string
		for _, f := range findings {
			causes = append(causes, f.Waits[0].describe())
			merged.Groups = append(merged.Groups, f.Groups...)
			merged.Topics = append(merged.Topics, f.Topics...)
			merged.Waits = append(merged.Waits, f.Waits[0])
			if f.Since.Before(merged.Since) {
				merged.Since = f.Since
			}
		}
		merged.Cause = joinSentences(causes)
		merged.Topics = distinct(merged.Topics)

		if name == GroupLate && len(findings) <= maxGroupCards {
			merged.parts = findings // Report.Cards can show them separately
		}
		e.add(merged)
	}
}
