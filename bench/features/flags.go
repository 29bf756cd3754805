package features

import "fmt"

// The limits beyond which a row is flagged.
const (
	maxGrowth    = 1.5 * sizeRatio // of CPU time; one run of a linear cost can be half as much again
	maxWait      = 1.0             // seconds
	maxPeerRatio = 2.0             // of CPU time
	// minCPU is the CPU time, in seconds, below which a ratio is noise.
	minCPU = 0.1
)

// result holds the costs of a row. A peer has no small one.
type result struct {
	row
	small, large cost
	failed       bool
}

// measured reports whether the row has passed its check at each of its sizes.
func (r result) measured() bool {
	return !r.failed && r.large != (cost{}) && (r.via.isPeer() || r.small != (cost{}))
}

// growth returns how many times more CPU time the large input has taken, apart from the start of a command. Other fixed costs lower
// it, so a cost that grows faster than the input may show only with -scale.
func (r result) growth() float64 {
	resolution := max(0.001, r.small.startup/4) // in seconds; the cost of a start varies by about that much
	return (r.large.cpu() - r.large.startup) / max(r.small.cpu()-r.small.startup, resolution)
}

// wait returns the seconds for which the client and the servers were all idle, at least, at the size where that is longer.
func (r result) wait() float64 { return max(r.small.wall-r.small.cpu(), r.large.wall-r.large.cpu()) }

// peerOf returns the other program that has done the same job with the least CPU time.
func peerOf(r result, results []result) (peer result, ok bool) {
	for _, other := range results {
		sameJob := other.feature == r.feature && other.via.isPeer() && other.measured()
		if sameJob && (!ok || other.large.cpu() < peer.large.cpu()) {
			peer, ok = other, true
		}
	}
	return peer, ok
}

// flags returns what is suspicious about one of the results.
func flags(r result, results []result) []string {
	if !r.measured() {
		return []string{"FAILED"}
	}
	if r.via.isPeer() {
		return nil
	}

	var found []string
	significant := r.large.cpu() >= minCPU
	if significant && r.growth() > maxGrowth {
		found = append(found, "GROWS faster than the input")
	}
	if r.wait() > maxWait {
		found = append(found, fmt.Sprintf("WAITS %.1f s", r.wait()))
	}
	if peer, ok := peerOf(r, results); ok && significant && r.large.cpu() > maxPeerRatio*peer.large.cpu() {
		found = append(found, "SLOWER than "+string(peer.via))
	}
	return found
}
