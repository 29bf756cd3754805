package main

import (
	"fmt"
	"math"
	"slices"
	"time"
)

// point is one value of a series, with its time in hours since the workload started.
type point struct{ hours, value float64 }

// bound is the allowed growth of a series between the warm-up and the end of the run: a fraction of its initial level
// or an absolute amount, whichever is larger. Bounds match the noise of a flat series. They do not depend on the run's
// length, so a longer run detects slower growth.
type bound struct{ share, amount float64 }

func (b bound) of(level float64) float64 { return max(b.share*level, b.amount) }

// finding is the result for one series.
type finding struct {
	name, unit         string
	begin, end         float64 // medians of the first and the last quarter
	slope              float64 // per hour
	growth, allowed    float64
	points             int
	tooShort, exceeded bool
}

// minPoints is the minimum number of points needed to evaluate a series.
const minPoints = 8

// evaluate evaluates a series, excluding its warm-up. Growth is the larger of two estimates, because each has a blind
// spot: the median slope times the duration misses occasional steps, and the difference between the last and first
// quarters misses a leak if one quarter is unusually low or high. Isolated spikes affect neither.
func evaluate(name, unit string, series []point, b bound) finding {
	series = slices.DeleteFunc(slices.Clone(series), func(p point) bool { return math.IsNaN(p.value) })
	f := finding{name: name, unit: unit, points: len(series)}
	if len(series) < minPoints {
		f.tooShort = true
		return f
	}
	quarter := len(series) / 4
	f.begin, f.end = medianOf(series[:quarter]), medianOf(series[len(series)-quarter:])
	f.slope = slope(series)
	span := series[len(series)-1].hours - series[0].hours
	f.growth = max(f.slope*span, f.end-f.begin)
	f.allowed = b.of(f.begin)
	f.exceeded = f.growth > f.allowed
	return f
}

// slope returns the median of the slopes between all pairs of points (the Theil-Sen estimator).
func slope(series []point) float64 {
	const maxPoints = 600 // longer series are downsampled, because the number of pairs is quadratic
	step := (len(series) + maxPoints - 1) / maxPoints
	var slopes []float64
	for i := 0; i < len(series); i += step {
		for j := i + step; j < len(series); j += step {
			if d := series[j].hours - series[i].hours; d > 0 {
				slopes = append(slopes, (series[j].value-series[i].value)/d)
			}
		}
	}
	return median(slopes)
}

func medianOf(series []point) float64 {
	var values []float64
	for _, p := range series {
		values = append(values, p.value)
	}
	return median(values)
}

func median(values []float64) float64 {
	if len(values) == 0 {
		return math.NaN()
	}
	slices.Sort(values)
	n := len(values)
	return (values[(n-1)/2] + values[n/2]) / 2
}

// warmUp returns the duration to ignore at the start of a run. It lasts until shortly after the first records expire,
// and is at most half of the run.
func warmUp(duration time.Duration) time.Duration { return min(duration/2, keptFor+2*time.Minute) }

// minGenerationsRun is the minimum run duration that gives the restarted nodes enough complete process lifetimes to
// evaluate.
const minGenerationsRun = 55 * time.Minute

// evaluateAll evaluates every series in the samples.
func evaluateAll(samples []sample, duration time.Duration) []finding {
	warm := slices.Clone(samples)
	warm = slices.DeleteFunc(warm, func(s sample) bool { return s.at < warmUp(duration) })
	series := func(of func(*sample) float64) (points []point) {
		for i := range warm {
			points = append(points, point{warm[i].at.Hours(), of(&warm[i])})
		}
		return points
	}
	one := func(of func(nodeSample) float64) []point {
		return series(func(s *sample) float64 { return of(s.nodes[0]) })
	}
	findings := []finding{
		evaluate("resident memory", "MB", one(func(n nodeSample) float64 { return n.rssMB }), bound{0.10, 8}),
		evaluate("heap in use", "MB", one(func(n nodeSample) float64 { return n.heapMB }), bound{0.20, 6}),
		evaluate("goroutines", "", one(func(n nodeSample) float64 { return n.goroutines }), bound{0.10, 8}),
		evaluate("descriptors", "", one(func(n nodeSample) float64 { return n.fds }), bound{0.10, 12}),
		evaluate("disk", "MB", one(func(n nodeSample) float64 { return n.diskMB }), bound{0.25, 15}),
		evaluate("produce p50 / echo p50", "×", series(func(s *sample) float64 { return s.produce50 / s.echo50 }), bound{0.25, 0.5}),
		evaluate("produce p99 / echo p99", "×", series(func(s *sample) float64 { return s.produce99 / s.echo99 }), bound{0.50, 1.5}),
		evaluate("end to end p50 / echo p50", "×", series(func(s *sample) float64 { return s.endToEnd50 / s.echo50 }), bound{0.25, 0.5}),
		evaluate("end to end p99 / echo p99", "×", series(func(s *sample) float64 { return s.endToEnd99 / s.echo99 }), bound{0.50, 1.5}),
	}
	if duration < minGenerationsRun {
		return findings
	}
	for i := 1; i < nodeCount; i++ {
		lives := func(of func(nodeSample) float64) []point { return byGeneration(warm, i, of) }
		name := func(what string) string { return fmt.Sprintf("node %d per process: %s", i+1, what) }
		findings = append(findings,
			evaluate(name("resident memory"), "MB", lives(func(n nodeSample) float64 { return n.rssMB }), bound{0.15, 10}),
			evaluate(name("goroutines"), "", lives(func(n nodeSample) float64 { return n.goroutines }), bound{0.15, 10}),
			evaluate(name("descriptors"), "", lives(func(n nodeSample) float64 { return n.fds }), bound{0.15, 15}),
			evaluate(name("disk"), "MB", lives(func(n nodeSample) float64 { return n.diskMB }), bound{0.20, 10}))
	}
	return findings
}

// byGeneration returns a point for each complete lifetime of a node's process: the median of its
// second half. The first and the last lifetime are left out because they may be incomplete.
func byGeneration(samples []sample, node int, of func(nodeSample) float64) (points []point) {
	var lives [][]point
	generation := 0
	for _, s := range samples {
		n := s.nodes[node]
		if math.IsNaN(n.rssMB) {
			continue
		}
		if n.generation != generation {
			lives, generation = append(lives, nil), n.generation
		}
		lives[len(lives)-1] = append(lives[len(lives)-1], point{s.at.Hours(), of(n)})
	}
	if len(lives) < 3 {
		return nil
	}
	for _, l := range lives[1 : len(lives)-1] {
		half := l[len(l)/2:]
		points = append(points, point{half[0].hours, medianOf(half)})
	}
	return points
}
