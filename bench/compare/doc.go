// Package compare measures brolga's default settings beside log.durability=os, Apache Kafka and an earlier binary. It implements the
// benchmarks fleet, network, catch-up, durable, kafka and guard, whose methods bench/README.md describes.
//
// Each row of a benchmark is one kind of work. Its brokers stay up while their runs alternate, and its targets are ratios of their
// medians. A row that cannot run, for example without root, does not stop the others.
package compare
