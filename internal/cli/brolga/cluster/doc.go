// Package cluster implements the balancing subcommands of brolga cluster: rebalance, decommission, maintenance,
// replication-factor, recommission, status, throttle and cancel.
package cluster
