// Package mirror tests `brolga mirror` with real processes: Apache Kafka as the source, real clients, and the commands of the
// migration guide and the failover drill. Its benchmarks run in `make bench NAME=mirror`.
package mirror
