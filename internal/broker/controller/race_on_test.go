//go:build race

package controller

// raceEnabled reports whether the race detector is enabled, in which case its overhead dominates CPU time.
const raceEnabled = true
