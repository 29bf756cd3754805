// Command bench compares brolga with a minimal Go broker (package baseline) and with Apache Kafka, interleaving the
// runs on one machine.
//
//	bench perf-test [-dir DIR] [-compression LIST]  compare under Kafka's Java perf tests (make bench NAME=perf-test)
//	bench durable [-pairs 7] [name …]               measure the cost of log.durability=fsync (make bench NAME=durable)
//	bench features [-scale 1] [name …]              look for slow features (make bench NAME=features)
//	bench workload [-cases LIST] [-report DIR]      compare clusters under real clients (make bench NAME=workload)
//	bench [-brolga bin/brolga] [-pairs 5] [name …]  compare with the baseline broker (make bench NAME=baseline)
//	bench kafka [-pairs 5] [-warm 1m] [name …]      compare with Apache Kafka (make bench NAME=kafka)
//	bench scale [-partitions 50000] [-replicas 3]   time a probe's writes during routine operations (make bench NAME=scale)
//	bench steady [-duration 30m] [-report DIR]      chart brolga and Kafka under a steady load (make bench NAME=steady)
//	bench guard [name …]                            check for regressions (make bench NAME=guard)
//	bench guard -record [-pairs 5] [name …]         print a new guard/baseline.json
//	bench baseline -addr HOST:PORT -dir DIR         run the baseline broker (a follower with -leader)
//
// # Method
//
// Each benchmark is a row of the results table and has a name such as fetch-catch-up. A prefix such as fetch selects
// all benchmarks that start with it.
//
// Every benchmark sets log.durability. It is os, which matches Kafka and the baseline broker, unless a row or a flag says otherwise.
//
// Three-broker rows run three processes of each kind and sum their CPU time. The first broker leads all partitions, and
// the others replicate them.
//
// # Directories
//
// Each comparison has a package, whose comment describes its method (for example, go doc ./bench/vskafka):
//
//	vsbaseline      bench without a subcommand
//	vskafka         bench kafka
//	perftools       bench perf-test
//	durable         bench durable
//	features        bench features
//	workload/suite  bench workload
//	scale           bench scale
//	steady          bench steady
//	guard           bench guard
//
// They are built from these:
//
//	operation  benchmarks of single operations, such as producing and fetching
//	scenario   benchmarks that require a specific setup, such as 10,000 partitions
//	load       a minimal client, which uses very little CPU
//	workload   an application-like load from real clients
//	baseline   the minimal broker
//	brokers    starts and stops brokers, and reads their resource usage
//	machine    describes the machine, measures its speed, assigns its CPUs and sets up a slow disk
//	figures    statistics, number formats and the chart style
//	options    the shared flags and the selection of rows
package main
