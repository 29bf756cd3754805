// Package suite runs the load of package workload against brolga with os and with fsync and Kafka in turn, or against an
// existing cluster, and reports the results (make bench NAME=workload). bench/README.md describes its method.
package suite
