// Package diskspeed judges the disk of a directory by how long the node's own operations on it take. It performs no I/O itself, so it
// works while the disk hangs, and an idle disk is never slow.
//
// A [Meter] samples one sync in each interval: the first to end. That is usually the one that was running when the interval began, so the
// samples show what a client waits for, even if many quick syncs lie between a few long ones.
//
// Two things make syncs long on a healthy disk, and are discounted:
//
//   - The process was paused or starved of CPU. The polls are then late, too.
//   - The node writes as much as the disk can take. A sync then waits for those bytes.
package diskspeed
