// Command bench compares brolga with a minimal Go broker (package baseline) and with Apache Kafka, interleaving the
// runs on one machine.
//
//	bench workload [-cases LIST] [-report DIR]      compare clusters under real clients (make bench NAME=workload)
//	bench [-brolga bin/brolga] [-pairs 5] [name …]  compare with the baseline broker (make bench NAME=baseline)
//	bench kafka [-pairs 5] [-warm 1m] [name …]      compare with Apache Kafka (make bench NAME=kafka)
//	bench scale [-partitions 50000] [-replicas 3]   time a probe's writes during routine operations (make bench NAME=scale)
//	bench steady [-duration 30m] [-report DIR]      chart brolga and Kafka under a steady load (make bench NAME=steady)
//	bench guard                                     check for regressions (make bench NAME=guard)
//	bench guard -record [-pairs 5]                  print a new baseline.json
//	bench baseline -addr HOST:PORT -dir DIR         run the baseline broker (a follower with -leader)
//
// # Method
//
// Each benchmark is a row of the results table and has a name such as fetch-catch-up. A prefix such as fetch selects
// all benchmarks that start with it.
//
// For each row of the results table, bench alternates between the two brokers, starting a new process in an empty
// directory each time, and compares their CPU time. It computes the ratio within each pair of runs and reports medians.
// A calibration (TCP echo and CRC) measures the machine's speed before, between and after the two runs. If the speed
// changes by more than calibrationTolerance, the pair is discarded and repeated.
//
// Three-broker rows run three processes of each kind and sum their CPU time. The first broker leads all partitions, and
// the others replicate them.
//
// Scenario rows require a specific setup, such as ten thousand partitions, a thousand group members, gigabytes of log
// after kill -9, a compaction or a leader failure. They have their own targets and, where possible, a baseline
// implementation of the same work.
//
// # Subcommands
//
// The workload subcommand runs the load of package workload against brolga, brolga with fsync and Kafka in turn, or
// against an existing cluster. docs/reference/benchmark-results.md describes its method.
//
// The kafka subcommand measures each row against brolga, Apache Kafka and, where possible, the baseline broker in turn.
// The brokers keep running across all single-broker rows, and the clusters across all three-broker rows. The JVMs are
// warmed up first, and each measurement uses a new topic. Startup and failure rows begin with empty directories.
//
// The guard subcommand compares selected rows with the ratios in baseline.json. It fails if a row is significantly
// worse in two of three rounds, or if log.durability=fsync multiplies the p99 latency of a topic with few partitions.
package main
