// Package healthcheck collects what package health needs to know about a cluster, apart from its groups.
//
// A [Prober] contacts every broker directly, and returns a [Probe]. A [Snapshot] pairs the latest Probe with the latest metadata, and
// turns them into the observations of the health model without sending a request. [Incidents] remembers when the findings began.
//
// The package has no goroutine that outlives a call, and no schedule: package sampler decides when to probe, and takes the snapshots.
package healthcheck
