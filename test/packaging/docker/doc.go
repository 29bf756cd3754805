// Package docker runs the lab in containers. It covers parts A, C, D and E with this repository's Compose files,
// ZooKeeper-era Compose files, and other common ways to start Kafka images, such as Testcontainers.
//
// scripts/docker.sh finds or starts a container engine and builds the image from bin/brolga. The containers use the
// lab's ports: 9092 to 9094, 8080 and 2181. make ci PART=smoke runs one Compose file; make release-check PART=images runs all tests.
package docker
