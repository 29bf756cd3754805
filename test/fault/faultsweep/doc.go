// Package faultsweep damages one file of one node at a time, and checks what clients see afterwards. It provides a known history
// (history.go), discovers the kinds of file in a data directory (files.go), and applies faults to them (faults.go).
//
// It uses only the Kafka protocol and the file system, so it works with any broker. TestFileFaults in package inprocess runs the
// sweep against brolga, and TestKafka in this package runs the segment, index and checkpoint rows against Apache Kafka.
package faultsweep
