//go:build race

package node

// detectorFactor is the factor by which the race detector increases a test's memory use.
const detectorFactor = 3
