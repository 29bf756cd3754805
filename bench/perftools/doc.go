// Package perftools runs Kafka's own Java tools, kafka-producer-perf-test and kafka-consumer-perf-test, against brolga and Apache Kafka
// (make bench NAME=perf-test). bench/README.md describes the method.
//
// The broker has one core to itself, and the tools get the others. A tool usually saturates its own core before the broker does, so
// the figure to compare is the broker's CPU time per record, and not the rate.
package perftools
