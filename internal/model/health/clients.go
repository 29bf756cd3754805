package health

import (
	"fmt"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/base/wording"
)

// BlockedPhrase describes a blocked group, like the phrases of Group.Problem.
const BlockedPhrase = "blocked by an open transaction"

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
		transaction += ", which has been open for " + wording.FormatDuration(b.Open)
	}
	return fmt.Sprintf("Group %s is blocked on %s by %s.", b.Group, shortList(b.Partitions), transaction)
}

// Remedy describes how to unblock the group.
func (b BlockedGroup) Remedy() string {
	const reason = "Consumers with isolation.level=read_committed cannot read past an open transaction. "
	if b.Hanging {
		return reason + "This one is hanging and will not time out: abort it with kafka-transactions."
	}
	if b.Producer >= 0 && b.TransactionalID == "" {
		return reason + "Either ACLs hide this one's ID or it is hanging: run kafka-transactions list as a super user. " +
			"It is hanging if its producer is missing there too."
	}
	return reason + "If this wait is normal, raise the group's lag.warning.ms. Otherwise, commit or abort it in the producer, " +
		"or terminate it with kafka-transactions if the producer is gone."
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

// checkBlocked reports the groups that wait for a transaction. The one with the oldest transaction must come first.
func (e *evaluation) checkBlocked(blocked []BlockedGroup) {
	if len(blocked) == 0 {
		return
	}

	oldest := blocked[0]
	finding := Finding{Name: GroupBlocked, Remedy: oldest.Remedy(), Command: []string{"kafka-transactions", "list"}}

	var causes []string
	for _, b := range blocked {
		causes = append(causes, b.Cause())
		finding.Groups = append(finding.Groups, b.Group)
	}
	finding.Cause = joinSentences(causes)
	finding.Groups = distinct(finding.Groups)
	finding.Count = len(finding.Groups)

	subject := "an open transaction is"
	switch {
	case slices.ContainsFunc(blocked, func(b BlockedGroup) bool { return b.Producer != oldest.Producer }):
		subject = "open transactions are"
	case oldest.Hanging:
		subject = "a hanging transaction is"
		finding.Command = describeProducers(oldest.Partitions[0]) // no coordinator lists it
	case oldest.TransactionalID != "":
		subject = "open transaction " + oldest.TransactionalID + " is"
	case oldest.Producer >= 0:
		finding.Command = describeProducers(oldest.Partitions[0]) // this user cannot list it
	}
	finding.Summary = subject + " blocking " + pluralize(finding.Count, "group "+oldest.Group, wording.Count(finding.Count, "group"))

	if oldest.Producer >= 0 {
		finding.Producer = &oldest.Producer
	}
	if oldest.Open > 0 {
		finding.Since = e.now.Add(-oldest.Open)
	}
	e.add(finding)
}

// describeProducers returns the command that shows where the open transactions of a partition such as orders-2 start.
func describeProducers(partition string) []string {
	i := strings.LastIndexByte(partition, '-')
	return []string{"kafka-transactions", "describe-producers", "--topic", partition[:i], "--partition", partition[i+1:]}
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
		finding := Finding{
			Name:       ConnectorFailed,
			Connectors: failed,
			Count:      n,
			Summary:    "connector " + failed[0] + " has failed",
			Cause:      "Kafka Connect reports a FAILED connector or task for " + shortList(failed) + ", and does not restart it automatically.",
			Remedy:     "Read the stack trace in the connector's status, fix the cause and restart the failed tasks.",
		}
		if n > 1 {
			finding.Summary = fmt.Sprintf("%d connectors have failed", n)
		}
		e.add(finding)
	}

	if len(causes) > 0 {
		e.add(Finding{
			Name:    ConnectUnreachable,
			Count:   len(causes),
			Summary: "Kafka Connect is unreachable",
			Cause:   joinSentences(causes),
			Remedy:  "Start the Connect workers, or correct the configured URL.",
		})
	}
}

// Rejection is an error that a failing client keeps getting.
type Rejection struct {
	Principal, ClientID, Host string // only Host is known for a client that has not sent a request
	Error                     string // such as TOPIC_AUTHORIZATION_FAILED
	Advice                    string // complete sentences
	Resource                  string // the name of the topic, group or listener, if any
	Write                     bool   // Resource is a topic that rejects the client's records
}

// CountClients returns the number of distinct clients among the rejections.
func CountClients(rejections []Rejection) int {
	clients := map[[3]string]bool{}
	for _, r := range rejections {
		clients[[3]string{r.Principal, r.Host, r.ClientID}] = true
	}
	return len(clients)
}

// checkFailingClients reports the clients with errors other than rejected writes. That is only a notice, because anyone who can connect
// can fail to log in.
func (e *evaluation) checkFailingClients(rejections []Rejection) {
	var causes []string
	for _, r := range rejections {
		if r.Write {
			continue
		}

		client, resource := "A client", ""
		if r.ClientID != "" {
			client = fmt.Sprintf("Client %q", r.ClientID)
		}
		if r.Resource != "" {
			resource = fmt.Sprintf(" on %q", r.Resource)
		}
		causes = append(causes, strings.TrimSpace(fmt.Sprintf("%s at %s gets %s%s. %s", client, r.Host, r.Error, resource, r.Advice)))
	}
	if len(causes) == 0 {
		return
	}

	slices.Sort(causes)
	count := CountClients(rejections) // all of them, as on the Overview
	e.add(Finding{
		Name:    ClientsFailing,
		Count:   count,
		Summary: wording.CountThat(count, "client", "is", "are") + " failing",
		Cause:   joinSentences(causes),
		Remedy:  "Correct the client or, if it is entitled to what it asks for, the cluster.",
	})
}

// checkRejectedWrites reports the topics that keep rejecting writes, with the first client of each as the example.
func (e *evaluation) checkRejectedWrites(rejections []Rejection) {
	var topics, causes []string
	for _, r := range rejections {
		if r.Write && !slices.Contains(topics, r.Resource) {
			topics = append(topics, r.Resource)
			causes = append(causes, fmt.Sprintf("Topic %s rejects client %q at %s with %s. %s", r.Resource, r.ClientID, r.Host, r.Error, r.Advice))
		}
	}
	if len(topics) == 0 {
		return
	}

	slices.Sort(topics)
	slices.Sort(causes)
	e.add(Finding{
		Name:    WritesRejected,
		Count:   len(topics),
		Topics:  topics,
		Cause:   joinSentences(causes),
		Summary: "writes to " + pluralize(len(topics), "topic ", "topics ") + shortList(topics) + " keep being rejected",
		Remedy:  "Fix the producer or the topic, and send the rejected records again. brolga client-errors lists all affected clients.",
	})
}
