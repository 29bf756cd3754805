// Package health is the health model behind the console, `brolga doctor` and the alert rules.
// Evaluate turns Observations of a cluster into a Report, whose findings each have a stable name,
// a severity, a cause and a remedy.
//
// The console and doctor observe the cluster over the Kafka protocol (package monitor/sampler). A
// node observes its own state and exports the findings as the metric brolga_health_finding, on which
// the rules in deploy/monitoring/alerts.yml fire.
//
// Invariants. Every observation is a Sample with a time and a maximum age. A missing or expired
// sample never contributes to a healthy result: it produces the finding StatusUnknown. A sample that
// the observer is not authorized to take, or that the cluster hides, is listed in Report.Unchecked.
//
// Concurrency. The package performs no I/O, reads no clock and has no mutable state.
package health
