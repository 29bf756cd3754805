// Package durable measures what log.durability=fsync costs, relative to os and to Apache Kafka (make bench NAME=durable).
// bench/README.md describes the method.
//
// Each row is one kind of work. Its brokers stay up while their runs alternate, and its targets are ratios of their medians. A row
// that cannot run, for example without root, does not stop the others.
package durable
