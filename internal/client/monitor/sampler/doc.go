// Package sampler polls a cluster over the Kafka protocol and caches its metadata, offsets, groups, transactions and log
// directories. It computes each group's lag, and runs the probes of package healthcheck. It needs no console: Open and Start are enough.
//
// # Polling
//
// A Sampler has one Poller for each type of data. Pollers run more often while someone is watching (see Sampler.Touch), and
// less often if the cluster is large or responds slowly.
//
// # History
//
// One Sampler per Kafka cluster is the collector. It turns successive responses into the events and chart samples of a
// history.Store, whether or not anyone is watching. If users have their own connections, the collector is a separate
// Sampler with a privileged principal (see Options.CollectAs). Its data may reach a user only through the filter that
// Sampler.Viewer returns.
//
// # Concurrency
//
// Each poller runs in its own goroutine and publishes immutable snapshots, so readers need no lock. All caches are
// bounded.
package sampler
