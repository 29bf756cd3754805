// Package broker contains everything behind a Kafka listener: request handling, replication, the coordinators, the controller and its
// quorum, and background work such as tiering, backup and mirroring. Package node connects them. They import neither service nor client,
// and each other only in the order that ARCHITECTURE.md shows.
package broker
