// Package load generates load for any broker that speaks Kafka's protocol. It writes the protocol directly and sends the same batch
// again and again, so that it uses less CPU than the broker does. It is not a full client: it talks to one broker, which must lead all
// partitions, and it neither joins groups nor retries a write.
//
// # Invariants
//
// Every response is checked. An error code fails a run, and so does a gap in the offsets or an acknowledged record that is not read.
//
// # Concurrency
//
// A Fleet's consumers run until it is closed. Every other goroutine ends before the function that started it returns.
package load
