// Package quota enforces client quotas (KIP-13, KIP-55, KIP-124, KIP-599, KIP-612). It selects the quota that applies to a
// client, measures the client's usage and computes throttle times. It never blocks a request: package api reports
// the throttle time and package server mutes the connection.
//
// A Manager follows the metadata and publishes the configured quotas as an immutable Table, which is nil if there are
// none. Table.Limit selects a quota without locking. Only clients that have a quota use a bucket (bucket.go), under the
// lock of that kind of quota.
//
// As in Kafka, each node enforces quotas independently, and usage is not persisted.
package quota
