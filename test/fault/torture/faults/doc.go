// Package faults injects faults into a running broker: a skewed wall clock, or a disk that hangs, is slow or returns
// errors. The broker must be built with -tags faults and started with BROLGA_FAULTS=SOCKET in its environment. The
// machine's own clock and disks are not touched, so other processes are unaffected.
//
// # Invariants
//
// A command has taken effect when the call returns. It applies to the whole process, including in-process restarts of
// the node, and lasts until it is cleared or the process exits. As when a machine's date is changed, timers and
// durations are not affected.
//
// # Concurrency
//
// A Control is safe for concurrent use, because every command uses its own connection.
package faults
