package health

import (
	"fmt"
	"slices"
	"time"
)

// StalledAfter is how long a group may go without a commit while records arrive. It is twice the
// default commit interval of Kafka Connect, the longest among common clients.
const StalledAfter = 2 * time.Minute

// Cause describes the transaction that blocks the group, in one sentence.
func (b BlockedGroup) Cause() string {
	transaction := "an open transaction"
	switch {
	case b.TransactionalID != "":
		transaction = fmt.Sprintf("transaction %s of producer %d", b.TransactionalID, b.Producer)
	case b.Producer >= 0:
		transaction = fmt.Sprintf("a transaction of producer %d", b.Producer)
	}
	if b.Open > 0 {
		transaction += ", which has been open for " + FormatDuration(b.Open)
	}
	return fmt.Sprintf("Group %s is blocked on %s by %s.", b.Group, list(b.Partitions), transaction)
}

// Remedy describes how to unblock the group.
func (b BlockedGroup) Remedy() string {
	const reason = "Consumers with isolation.level=read_committed cannot read past an open transaction. "
	if b.Hanging {
		return reason + "This one is hanging and will not time out: abort it with kafka-transactions."
	}
	return reason + "Commit or abort it in the producer, or terminate it with kafka-transactions."
}

// GroupTool returns the command-line tool for a group type, which is in lower case.
func GroupTool(groupType string) string {
	switch groupType {
	case "share":
		return "kafka-share-groups"
	case "streams":
		return "kafka-streams-groups"
	}
	return "kafka-consumer-groups"
}

func (e *evaluation) checkGroups(groups []Group, blocked []BlockedGroup) {
	add := func(f Finding, names []string, predicate string) {
		f.Count, f.Groups = len(names), names
		f.Summary = "group " + names[0] + " is " + predicate
		if len(names) > 1 {
			f.Summary = fmt.Sprintf("%d groups are %s", len(names), predicate)
		}
		if f.Command == nil {
			first := groups[slices.IndexFunc(groups, func(g Group) bool { return g.Name == names[0] })]
			f.Command = []string{GroupTool(first.Type), "--describe", "--group", first.Name}
		}
		e.add(f)
	}
	var waiting, causes, stalled, growing []string
	for _, b := range blocked {
		causes = append(causes, b.Cause())
		if !slices.Contains(waiting, b.Group) {
			waiting = append(waiting, b.Group)
		}
	}
	if len(blocked) > 0 {
		f := Finding{Name: GroupBlocked, Cause: sentences(causes), Remedy: blocked[0].Remedy(), Command: []string{"kafka-transactions", "list"}}
		if producer := blocked[0].Producer; producer >= 0 {
			f.Producer = &producer
		}
		add(f, waiting, "blocked by an open transaction")
	}
	for _, g := range groups {
		switch {
		case slices.Contains(waiting, g.Name):
		case g.Stalled >= StalledAfter:
			stalled = append(stalled, g.Name)
		case g.Growing:
			growing = append(growing, g.Name)
		}
	}
	if len(stalled) > 0 {
		add(Finding{Name: GroupStalled,
			Cause: fmt.Sprintf("Records are arriving, but the members of %s have not committed offsets for over %s.",
				list(stalled), FormatDuration(StalledAfter)),
			Remedy: "Check that the consumers are processing records and committing offsets."}, stalled, "stalled")
	}
	if len(growing) > 0 {
		add(Finding{Name: LagGrowing, Cause: "The lag of " + list(growing) + " has grown over several consecutive commits.",
			Remedy: "Add consumers, up to one per partition, or speed up record processing."}, growing, "falling behind")
	}
}

func (e *evaluation) checkConnect(clusters []ConnectCluster) {
	var failed, causes []string
	for _, c := range clusters {
		failed = append(failed, c.Failed...)
		if c.Error != "" {
			causes = append(causes, fmt.Sprintf("Failed to get the connector status from %s: %s.", c.Name, c.Error))
		}
	}
	if n := len(failed); n > 0 {
		f := Finding{Name: ConnectorFailed, Count: n, Summary: "connector " + failed[0] + " has failed",
			Cause:  "Kafka Connect reports a FAILED connector or task for " + list(failed) + ", and does not restart it automatically.",
			Remedy: "Read the stack trace in the connector's status, fix the cause and restart the failed tasks."}
		if n > 1 {
			f.Summary = fmt.Sprintf("%d connectors have failed", n)
		}
		e.add(f)
	}
	if len(causes) > 0 {
		e.add(Finding{Name: ConnectUnreachable, Count: len(causes), Summary: "Kafka Connect is unreachable", Cause: sentences(causes),
			Remedy: "Start the Connect workers, or correct the configured URL."})
	}
}
