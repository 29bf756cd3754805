// Package workload generates an application-like load in the style of the OpenMessaging benchmark, using the franz-go
// client: one idempotent producer sends keyed, compressed 1 KB JSON records with acks=all, and a consumer group reads
// them and commits its offsets.
//
// # Latency
//
// The load is open-loop. Each record has a scheduled send time that depends only on the rate, and its end-to-end
// latency runs from that time until a consumer receives it. A stall of the producer therefore counts against every
// record that it delays, which avoids coordinated omission.
//
// # Invariants
//
// A trial succeeds only if every record that it sent has been consumed.
package workload
