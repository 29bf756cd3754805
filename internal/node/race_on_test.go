//go:build race

package node

// detectorFactor is how much more memory a test needs under the race detector.
const detectorFactor = 3
