// Package balance implements the balancing subcommands of brolga cluster: rebalance, decommission, maintenance,
// recommission, status, throttle and cancel.
package balance
