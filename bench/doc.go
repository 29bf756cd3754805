// Command bench compares brolga with Apache Kafka and with earlier versions of itself, alternating the runs on one machine.
// make bench NAME=… builds and runs it, and bench/README.md describes the methods.
//
//	bench fleet [row …]      saturate one core of a broker with many clients
//	bench network [row …]    measure three replicas with a round trip of 1 to 2 ms
//	bench catch-up [row …]   measure writers beside a consumer that reads from the disk
//	bench durable [row …]    measure fsync with real clients and on slow disks
//	bench kafka [row …]      measure the startup time and idle memory
//	bench guard [row …]      check for regressions
//	bench perf-test          compare under Kafka's Java perf tests
//	bench workload           compare clusters under real clients
//	bench features [row …]   look for slow features
//
// Flags precede the rows, and -h lists them. A row is also selected by a prefix of its name that ends before a hyphen.
//
// # Directories
//
// These packages implement the subcommands:
//
//	compare         the first six
//	perftools       bench perf-test
//	workload/suite  bench workload
//	features        bench features
//
// They are built from these:
//
//	load      a minimal client, which uses less CPU than a broker
//	workload  an application-like load from real clients
//	brokers   starts and stops brokers, and reads their resource usage
//	machine   describes the machine, measures its speed, assigns its CPUs, and sets up a slow disk or network
//	figures   statistics, number formats and the chart style
//	options   the shared flags and the selection of rows
package main
