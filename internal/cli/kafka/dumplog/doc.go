// Package dumplog implements kafka-dump-log. It prints the segments, indexes and snapshots of
// a log, even if they are damaged or in an old message format.
package dumplog
