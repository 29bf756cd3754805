// Package upgrade upgrades clusters of earlier releases to the built executable and back, node by node and under load.
// Afterwards every acknowledged record must exist exactly once and in order. It also enables brolga's formats after a
// takeover from Apache Kafka, and starts an earlier release or Kafka after a power failure, which needs root.
// Finally, it opens the data directories, backups and tables of every format version.
//
// releases.txt lists the earlier releases, which scripts/build-commit.sh builds once. The tests use them only as an
// operator would.
package upgrade
