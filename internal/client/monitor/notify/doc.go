// Package notify posts the findings of package health to a webhook: once when a finding has lasted as long as its alerting rule requires,
// and again when it has ended.
//
// # No queue
//
// With each sample, a Notifier compares the findings with the last message that was delivered about each, and posts the differences.
// A message that fails is simply still a difference at the next attempt, so nothing piles up while the receiver is down.
//
// # Timers
//
// Each subject of a finding, such as a broker or a group, has its own timer, both for being reported and for recovering. In a rolling
// restart some broker is always down, but none for long, and a group that stays late does not hide what happens to the others.
//
// # One sender
//
// Every built-in console runs the timers, and publishes its state in its broker's status, which the others read directly, without a
// quorum. The one that has been watching for the longest sends, unless its messages fail. All keep the newest record of each message,
// so a successor neither repeats a finding nor forgets to resolve it. A test message is recorded in the same way, so
// that it ends the failures of all consoles. Nothing is stored on disk.
//
// # Concurrency
//
// One goroutine calls Run. The other methods may be called from any.
package notify
