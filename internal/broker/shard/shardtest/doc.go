// Package shardtest provides utilities for testing state machines that run on a shard: an in-memory log whose commits,
// failures and epochs are controlled by the test, and a check that compares a live machine with one rebuilt from the
// log.
//
// By default, every append to a Log succeeds and is committed immediately. All methods are safe for concurrent use.
package shardtest
