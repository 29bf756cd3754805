package health

import (
	"fmt"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/base/wording"
)

// String describes the failure and its likely cause in a clause that starts with the address.
func (f *Failure) String() string { return f.Address + " " + f.reason() }

func (f *Failure) reason() string {
	switch f.Kind {
	case FailedRefused:
		return "refused the connection (nothing is listening on that port)"
	case FailedReset:
		return "reset the connection (the broker may be starting or stopping)"
	case FailedTimeout:
		return "does not respond (the process is frozen or overloaded, or the network is partitioned)"
	case FailedLookup:
		return "cannot be resolved (its container is stopped, or the name is wrong)"
	case FailedCertificate:
		return "presents an expired certificate"
	}
	return "failed the request (" + f.Detail + ")"
}

// checkUnreachable reports that nothing responds. It must be called only if Unreachable is set.
func (e *evaluation) checkUnreachable(brokers Brokers) {
	finding := Finding{
		Name:    ClusterUnreachable,
		Count:   1,
		Summary: "no broker is reachable",
		Remedy: "Start the brokers. If they are running, check the bootstrap address, the security settings and the network. " +
			"A broker exits if its only disk fails, and the end of its log then has the error.",
	}

	for _, broker := range brokers.List {
		if broker.Failure != nil {
			finding.Brokers = append(finding.Brokers, broker.ID)
		}
	}

	failure := brokers.Unreachable
	if causes := connectionFailures(brokers.List); len(causes) > 0 {
		finding.Cause = joinSentences(causes)
	} else {
		finding.Cause = fmt.Sprintf("Bootstrap server %s.", failure)
	}

	if failure.Kind == FailedCertificate {
		finding.Remedy = "Renew the expired certificate."
	}
	if failure.Kind == FailedRejected {
		finding.Summary = "the connection to " + failure.Address + " was rejected"
		finding.Cause = "The server " + failure.Detail + "."
		finding.Remedy = "Use the listener's security protocol and valid credentials: see the --tls, --sasl-user and --command-config flags. " +
			"If the address is a proxy or a container's port, also check that the broker behind it is running."
	}

	e.add(finding)
}

// checkBrokers reports the brokers that are not online and returns the IDs of all brokers by state.
func (e *evaluation) checkBrokers(brokers []Broker, hasController bool) map[BrokerState][]int32 {
	byState := map[BrokerState][]Broker{}
	ids := map[BrokerState][]int32{}
	ledPartitions := map[BrokerState]int{}
	var silent []int32 // fenced, and not contacted by the observer
	for _, broker := range brokers {
		state := broker.State(hasController)
		ids[state] = append(ids[state], broker.ID)
		ledPartitions[state] += broker.Leaders
		byState[state] = append(byState[state], broker)
		if broker.Failure == nil && state == StateDown {
			silent = append(silent, broker.ID)
		}
	}

	add := func(name Name, state BrokerState, predicate, cause, remedy string) {
		if len(ids[state]) > 0 {
			e.add(Finding{
				Name:    name,
				Brokers: ids[state],
				Count:   len(ids[state]),
				Summary: nodesAre("broker", ids[state]) + " " + predicate,
				Cause:   cause,
				Remedy:  remedy,
			})
		}
	}

	causes := connectionFailures(byState[StateDown])
	if len(silent) > 0 {
		causes = append(causes, capitalize(nodesAre("broker", silent))+" not sending heartbeats to the controller.")
	}
	downCause := joinSentences(causes)
	if n := ledPartitions[StateDown]; n > 0 {
		downCause += fmt.Sprintf(" %s unavailable until a new leader is elected.", wording.CountThat(n, "partition", "is", "are"))
	}
	add(BrokerDown, StateDown, "down", downCause,
		"Start or restart "+wording.Nodes("broker", ids[StateDown])+", or repair the network. "+diagnoseNode+" "+
			"To remove a broker permanently, run brolga cluster decommission. "+
			"With Apache Kafka, reassign its replicas and unregister it.")

	add(BrokerUnreachable, StateUnreachable, "running but unreachable",
		joinSentences(connectionFailures(byState[StateUnreachable])),
		"Check that the advertised address is correct, that its certificate is valid and that no firewall blocks it.")

	add(BrokerIsolated, StateIsolated, "cut off from the active controller",
		"Other brokers can reach the active controller, which indicates a network partition.",
		"Restore the network between "+wording.Nodes("broker", ids[StateIsolated])+" and the controller listeners. "+diagnoseNode)

	add(BrokerFenced, StateFenced, "fenced",
		"A fenced broker is running but leads no partitions: it is starting, shutting down or missing heartbeats.",
		"If this persists, check the broker's log and its connection to the controllers.")
	return ids
}

// diagnoseNode points to the check that has a node's credentials. A client cannot tell a stopped node from a rejected one.
const diagnoseNode = "If a brolga node is running but cannot join, its log and brolga doctor with its server.properties say why."

// maxVoterLag is how long a controller may be behind the leader before it is reported.
const maxVoterLag = 5 * time.Second

// Lagging reports whether a voter other than the leader has stopped replicating the metadata log.
func (v Voter) Lagging() bool { return v.Behind < 0 || v.Behind > maxVoterLag }

// serviceWithoutQuorum says whether clients are being served while no controller is active. The ISRs cannot change then, so a
// partition needs every broker in its own.
func serviceWithoutQuorum(brokers Brokers, degraded []Partition, partitionsKnown bool) string {
	var failed []int32
	for _, b := range brokers.List {
		if b.Failure != nil && !b.Fenced { // a fenced broker has left the ISRs
			failed = append(failed, b.ID)
		}
	}
	if len(failed) > 0 {
		return "Clients are not being served on partitions that have an in-sync replica on " + wording.Nodes("broker", failed) + "."
	}

	if !brokers.Probed || !partitionsKnown {
		return "Clients are still being served on partitions that have enough in-sync replicas, all of them running."
	}

	unavailable := 0
	for _, p := range degraded {
		// Without a controller, a broker serves a replicated partition only if the ISR has a follower, and even acks=1 needs
		// min.insync.replicas; see docs/reference/controllers.md.
		requiredISR := max(2, min(p.MinISR, len(p.Replicas)))
		if p.Leader < 0 || len(p.ISR) < requiredISR {
			unavailable++
		}
	}
	if unavailable > 0 {
		return "Clients are being served, except on " + wording.Count(unavailable, "partition") + " with too few in-sync replicas."
	}
	return "Clients are still being served."
}

// checkQuorum reports a missing active controller, or else the voters that are lagging. brokers is the result of checkBrokers, and
// service that of serviceWithoutQuorum.
func (e *evaluation) checkQuorum(quorum Quorum, brokers map[BrokerState][]int32, service string) {
	if quorum.Leader < 0 {
		if len(quorum.LastKnown) > 0 {
			service += " The quorum consists of " + joinAnd(quorum.LastKnown) + "."
		}
		e.add(Finding{
			Name:    NoQuorum,
			Count:   1,
			Summary: "no quorum of controllers",
			Cause: service + " There is no active controller that responds, " +
				"usually because a majority of the controllers is down or unreachable. " +
				"Partition leaders cannot be elected and metadata cannot be changed. " +
				"A new producer may have to wait, because producer IDs come from the controller.",
			Remedy: "Start the stopped controllers or repair the network between them, unless another finding names their disks. " +
				diagnoseNode,
		})
		return
	}

	var lagging []int32
	for _, voter := range quorum.Voters {
		// A combined node that is down or isolated has been reported as a broker.
		reported := slices.Contains(brokers[StateDown], voter.ID) || slices.Contains(brokers[StateIsolated], voter.ID)
		if voter.ID != quorum.Leader && voter.Lagging() && !reported {
			lagging = append(lagging, voter.ID)
		}
	}

	if len(lagging) > 0 {
		e.add(Finding{
			Name:        ControllerDown,
			Count:       len(lagging),
			Controllers: lagging,
			Summary:     nodesAre("controller", lagging) + " down or lagging",
			Command:     []string{"kafka-metadata-quorum", "describe", "--replication"},
			Cause: fmt.Sprintf("%s not replicating the metadata log. The quorum needs %d of its %d voters.",
				capitalize(nodesAre("controller", lagging)), len(quorum.Voters)/2+1, len(quorum.Voters)),
			Remedy: fmt.Sprintf("Start %s, or repair the network to controller %d. "+
				"A controller with a new disk runs without a vote until you run the commands that its log gives.",
				wording.Nodes("controller", lagging), quorum.Leader),
		})
	}
}

// certificateNotice is how long before its expiry a certificate is reported.
const certificateNotice = 14 * 24 * time.Hour

func (e *evaluation) checkCertificates(certificates []Certificate) {
	// add reports the certificates that match. The summary uses singular or plural, and each cause uses verb.
	add := func(name Name, singular, plural, verb string, matches func(Certificate) bool) {
		finding := Finding{
			Name:   name,
			Remedy: "Replace the certificate in the key store, or run brolga secure again. A brolga node reloads it without a restart.",
		}
		var causes []string
		for _, cert := range certificates {
			if !matches(cert) {
				continue
			}

			where := cert.Listener
			if cert.Authority {
				where = "the authority for " + where
				finding.Remedy = "Replace the certificate authority as described in docs/operate/credentials.md. " +
					"Renewing the nodes' certificates is not enough."
			}
			if cert.Broker >= 0 {
				where += fmt.Sprintf(" (broker %d)", cert.Broker)
				if !slices.Contains(finding.Brokers, cert.Broker) {
					finding.Brokers = append(finding.Brokers, cert.Broker)
				}
			}
			causes = append(causes, fmt.Sprintf("The certificate of %s %s at %s UTC.", where, verb, cert.NotAfter.UTC().Format(time.DateTime)))
		}
		if len(causes) == 0 {
			return
		}

		finding.Count = len(causes)
		finding.Summary = wording.CountThat(finding.Count, "TLS certificate", singular, plural)
		finding.Cause = joinSentences(causes)
		if name == CertificateExpired {
			finding.Cause += " New connections fail the TLS handshake."
		}
		e.add(finding)
	}

	add(CertificateExpired, "has expired", "have expired", "expired", func(cert Certificate) bool { return e.now.After(cert.NotAfter) })
	add(CertificateExpiring, "expires soon", "expire soon", "expires", func(cert Certificate) bool {
		return !e.now.After(cert.NotAfter) && cert.NotAfter.Sub(e.now) < certificateNotice
	})
}
