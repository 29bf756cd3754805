// Package ops implements the commands for operating one node: brolga config, log, secure and health, and kafka-server-start
// and kafka-server-stop.
package ops
