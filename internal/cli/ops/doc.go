// Package ops implements the commands for operating a node: brolga config, doctor, secure and
// health, and kafka-server-start and kafka-server-stop.
package ops
