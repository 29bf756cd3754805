// Command soak runs a mixed workload on a three-node brolga cluster for hours and checks that resource usage does not
// grow (make soak).
//
//	soak [-brolga bin/brolga] [-hours 1] [-dir DIR] [-report FILE]
//
// The workload includes idempotent and non-idempotent producers with every codec and with acks=all and acks=1; a
// compacted topic; a topic with small segments that expire after a minute; groups that are created and deleted; topics
// that are created, reconfigured, expanded and deleted; and clients of the console's API and live stream. Two of the
// nodes are restarted periodically, alternating between SIGTERM and SIGKILL. Node 1 is never restarted, so that one
// process can be observed for the whole run.
//
// Every sampleEvery, soak records each node's resident memory, heap, goroutines, file descriptors, disk usage and CPU
// time. It also measures produce latency, end-to-end latency and, for comparison, TCP echo latency.
//
// A run passes if no series grows by more than its bound after the warm-up, no acknowledged record is missing, every
// key of the compacted topic has its last acknowledged value, the replicas of both checked topics are in sync at the
// end, and no process exits unexpectedly or logs a bug or a panic.
//
// The command does not measure throughput. The workload needs only a fifth of a CPU, so it can share a machine with
// other work.
package main
