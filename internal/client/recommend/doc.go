// Package recommend finds risky settings, such as a single replica or a listener without authentication, for the console and for
// `brolga doctor`. A recommendation is a health.Finding too, but it does not mean that anything is failing, so it neither
// changes the verdict nor has a metric.
//
// [Inspect] reads the settings of a running cluster. That is costly, so it runs only when someone looks, with that user's sampler and
// therefore with their permissions. A [Checker] then applies the checks, and performs no I/O.
//
// A remedy never weakens a cluster that can be repaired. After its commands have run in order, the problem is gone, and no protection is
// lower unless the cluster has too few brokers for it. A command that could lower one is described, but not offered.
package recommend
