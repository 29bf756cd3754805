// Package telemetry is the broker side of client telemetry (KIP-714). It matches clients to the subscriptions in the
// metadata, enforces their push intervals, decodes the OpenTelemetry metrics that they push, and holds the latest values
// for /metrics and the console.
//
// # Invariants
//
// Series belong to one client instance, which is identified by its principal, its address and its instance ID. All three
// are labels that the broker assigns, and all names have a prefix that the broker's own metrics never use, so a client
// can write only its own series.
//
// Only metrics that a subscription requests are stored. The state of a client without a subscription is kept on its
// connection, and its pushes are not decoded.
//
// The stored instances and series never exceed telemetry.max.series. When that limit is reached, the principal that uses
// the most gives way.
//
// # Concurrency
//
// A Manager is safe for concurrent use. It has one mutex, which is not held while a payload is decoded. It has no
// goroutines or timers: expired state is removed during requests and scrapes.
package telemetry
