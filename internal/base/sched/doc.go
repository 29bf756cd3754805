// Package sched provides clocks, waiting, retry delays and parallel calls.
//
// A component that runs in the deterministic simulator takes a Scheduler, and uses it to read the time, start goroutines and
// block. Other code calls Sleep or SleepUnless, and is tested with testing/synctest. Code that never waits needs only a
// func() time.Time.
package sched
