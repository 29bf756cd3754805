package health

import (
	"fmt"
	"slices"
	"time"
)

// Group has the problems of a group. They leave out the partitions that an open transaction blocks.
type Group struct {
	Name   string           `json:"name"`
	Type   string           `json:"type"`             // classic, consumer, share or streams; "" if unknown
	Stuck  []StuckPartition `json:"stuck,omitempty"`  // the longest stuck first
	Behind []string         `json:"behind,omitempty"` // the topics whose backlog grows from commit to commit
	Loop   *RebalanceLoop   `json:"loop,omitempty"`

	BehindSince time.Time `json:"behindSince,omitzero"`
}

// StuckPartition is a partition whose committed offset does not advance; see Progress.Stuck.
type StuckPartition struct {
	Group     string    `json:"group"`
	Topic     string    `json:"topic"`
	Partition int32     `json:"partition"`
	Offset    int64     `json:"offset"` // the committed offset, at or before the record that the consumer fails on
	Since     time.Time `json:"since"`
	Client    string    `json:"client"` // client ID and host of its latest consumer
}

// RebalanceLoop is a series of members that each joined a group and left it again.
type RebalanceLoop struct {
	Departures int       `json:"departures"`
	Since      time.Time `json:"since"`
	Client     string    `json:"client"` // client ID and host of the latest to leave
}

// Restrict returns the group without the topics that are not visible.
func (g Group) Restrict(visible func(topic string) bool) Group {
	g.Stuck = slices.DeleteFunc(slices.Clone(g.Stuck), func(p StuckPartition) bool { return !visible(p.Topic) })
	g.Behind = slices.DeleteFunc(slices.Clone(g.Behind), func(topic string) bool { return !visible(topic) })
	if len(g.Behind) == 0 {
		g.BehindSince = time.Time{}
	}
	return g
}

// Problem returns the group's main finding and a phrase such as "stuck at orders-2, offset 1297". Both are empty if there is none.
func (g Group) Problem() (Name, string) {
	switch {
	case g.Loop != nil:
		return GroupRebalancing, "in a rebalance loop"
	case len(g.Stuck) > 0 && g.Type == "share":
		return GroupStalled, "stalled"
	case len(g.Stuck) > 0:
		return GroupStalled, g.stuckAt()
	case len(g.Behind) > 0:
		return LagGrowing, "falling behind"
	}
	return "", ""
}

func (g Group) stuckAt() string {
	first := g.Stuck[0]
	text := fmt.Sprintf("stuck at %s-%d, offset %d", first.Topic, first.Partition, first.Offset)
	if len(g.Stuck) > 1 {
		text += ", and in " + count(len(g.Stuck)-1, "more partition")
	}
	return text
}

// Finding returns the group's main finding, or nil.
func (g Group) Finding() *Finding {
	name, phrase := g.Problem()
	if name == "" {
		return nil
	}
	f := &Finding{Name: name, Summary: "group " + g.Name + " is " + phrase, Count: 1, Groups: []string{g.Name},
		Command: []string{GroupTool(g.Type), "--describe", "--group", g.Name}}
	for _, p := range g.Stuck {
		f.Topics = append(f.Topics, p.Topic)
	}
	f.Topics = distinct(append(f.Topics, g.Behind...))
	if g.Type != "share" {
		f.Stuck = g.Stuck[:min(len(g.Stuck), maxListed)]
	}
	switch name {
	case GroupRebalancing:
		f.Since = g.Loop.Since
		f.Cause = fmt.Sprintf("A member keeps joining and leaving %s: %d times so far, most recently client %s.",
			g.Name, g.Loop.Departures, g.Loop.Client)
		if len(g.Stuck) > 0 {
			f.Cause += " The group is also " + g.stuckAt() + ", so the member may be failing on a record."
		}
		f.Remedy = "Check that client's log for crashes, and for processing that takes longer than max.poll.interval.ms. " +
			"If it is started and stopped on purpose, as by an autoscaler, each change still interrupts the other members."
	case GroupStalled:
		first := g.Stuck[0]
		f.Since = first.Since
		f.Cause = fmt.Sprintf("Records are waiting in %s-%d, but group %s does not get past offset %d. Its client %s "+
			"is probably failing on that record or one soon after it, or it hangs.",
			first.Topic, first.Partition, g.Name, first.Offset, first.Client)
		if len(g.Stuck) > 1 && g.Stuck[1].Client == first.Client {
			f.Cause = fmt.Sprintf("Client %s of group %s has stopped committing in several partitions. It hangs, or fails on a record in any "+
				"one of them. Find that record in its log before you skip anything.", first.Client, g.Name)
		}
		f.Remedy = "Check that client's log. If it cannot process a record, fix the consumer, or stop the group and skip the record."
		if g.Type == "share" {
			f.Cause = "Records are arriving, but the members of " + g.Name + " do not acknowledge them."
			f.Remedy = "Check that the consumers are processing and acknowledging records."
		}
	default:
		f.Since = g.BehindSince
		f.Cause = fmt.Sprintf("The consumers of %s are too slow: they commit, but their lag in %s has grown over several consecutive commits.",
			g.Name, list(g.Behind))
		f.Remedy = "Add consumers, up to one per partition, or speed up record processing."
	}
	return f
}

// checkGroups merges the findings of all groups by name.
func (e *evaluation) checkGroups(groups []Group) {
	plural := map[Name]string{GroupRebalancing: "in a rebalance loop", GroupStalled: "stuck", LagGrowing: "falling behind"}
	causes := map[Name][]string{}
	for _, g := range groups {
		f := g.Finding()
		if f == nil {
			continue
		}
		causes[f.Name] = append(causes[f.Name], f.Cause)
		merged := e.Find(f.Name)
		if merged == nil {
			e.add(*f)
			continue
		}
		merged.Count++
		merged.Summary = fmt.Sprintf("%d groups are %s", merged.Count, plural[f.Name])
		merged.Groups = append(merged.Groups, g.Name)
		merged.Topics = append(merged.Topics, f.Topics...)
		merged.Stuck = append(slices.Clip(merged.Stuck), f.Stuck...)
		if f.Since.Before(merged.Since) {
			merged.Since = f.Since
		}
	}
	for name, all := range causes {
		f := e.Find(name)
		f.Cause, f.Topics = sentences(all), distinct(f.Topics)
	}
}
