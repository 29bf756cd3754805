package main

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"
)

// hour returns a series of 300 points over an hour.
func hour(of func(minute float64) float64) (series []point) {
	for i := range 300 {
		h := float64(i) / 300
		series = append(series, point{h, of(h * 60)})
	}
	return series
}

func TestEvaluate(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	noise := func(width float64) float64 { return width * (random.Float64() - 0.5) }
	b := bound{0.10, 8}
	for name, test := range map[string]struct {
		series   []point
		exceeded bool
	}{
		"flat":                        {hour(func(float64) float64 { return 100 }), false},
		"noise":                       {hour(func(float64) float64 { return 100 + noise(40) }), false},
		"falls":                       {hour(func(m float64) float64 { return 200 - m }), false},
		"a few peaks":                 {hour(func(m float64) float64 { return 100 + 1000*math.Floor(math.Mod(m, 10)/9.5) }), false},
		"GC sawtooth":                 {hour(func(m float64) float64 { return 50 + 50*math.Mod(m, 3)/3 }), false},
		"grows within the bound":      {hour(func(m float64) float64 { return 100 + 5*m/60 }), false},
		"a steady leak":               {hour(func(m float64) float64 { return 100 + 15*m/60 }), true},
		"a leak in noise":             {hour(func(m float64) float64 { return 100 + 15*m/60 + noise(40) }), true},
		"leak with a sawtooth":        {hour(func(m float64) float64 { return 50 + 50*math.Mod(m, 3)/3 + 20*m/60 }), true},
		"one step near the end":       {hour(func(m float64) float64 { return 100 + 30*math.Floor(m/50) }), true},
		"steps with each restart":     {hour(func(m float64) float64 { return 100 + 5*math.Floor(m/12) }), true},
		"late growth":                 {hour(func(m float64) float64 { return 100 + max(0, m-30) }), true},
		"grows fast, from a low base": {hour(func(m float64) float64 { return 1 + 20*m/60 }), true},
		"missing points, flat":        {hour(func(m float64) float64 { return 100 + 0*math.Log(math.Mod(m, 5)-1) }), false},
	} {
		if f := evaluate(name, "", test.series, b); f.exceeded != test.exceeded {
			t.Errorf("%s: %+v", name, f)
		}
	}
}

// TestEvaluateTooShort verifies that a series with too few points does not pass.
func TestEvaluateTooShort(t *testing.T) {
	if f := evaluate("", "", hour(func(float64) float64 { return math.NaN() }), bound{1, 1}); !f.tooShort || f.exceeded {
		t.Errorf("%+v", f)
	}
}

func TestSlope(t *testing.T) {
	if got := slope(hour(func(m float64) float64 { return 7 + 3*m/60 })); math.Abs(got-3) > 1e-6 {
		t.Errorf("slope %v", got)
	}
	// Downsampling preserves the slope.
	var long []point
	for i := range 5000 {
		long = append(long, point{float64(i) / 300, 2 * float64(i) / 300})
	}
	if got := slope(long); math.Abs(got-2) > 1e-6 {
		t.Errorf("slope %v", got)
	}
}

// samplesOf returns a sample for every ten seconds of an hour. Node 2 restarts every four
// minutes and is stopped during one sample.
func samplesOf(memory func(node int, minute float64, generation int) float64) (samples []sample) {
	for i := range 360 {
		s := sample{at: time.Duration(i) * 10 * time.Second}
		s.latency = latency{100, 300, 150, 400, 20, 80}
		for n := range s.nodes {
			generation := 1
			if n > 0 {
				generation += i / 24
			}
			v := memory(n, s.at.Minutes(), generation)
			if n > 0 && i%24 == 0 {
				v = math.NaN()
			}
			s.nodes[n] = nodeSample{generation, v, 10, 50, 100, 200, 1}
		}
		samples = append(samples, s)
	}
	return samples
}

func TestEvaluateAll(t *testing.T) {
	bad := func(samples []sample) (names []string) {
		for _, f := range evaluateAll(samples, time.Hour) {
			if f.exceeded || f.tooShort {
				names = append(names, f.name)
			}
		}
		return names
	}
	for name, test := range map[string]struct {
		samples []sample
		want    string
	}{
		"no growth":        {samplesOf(func(int, float64, int) float64 { return 60 }), ""},
		"only the warm-up": {samplesOf(func(_ int, m float64, _ int) float64 { return 30 + 3*min(m, 9) }), ""},
		"node 1 leaks":     {samplesOf(func(n int, m float64, _ int) float64 { return 60 + float64(1-min(n, 1))*m }), "resident memory"},
		"node 2 grows with each restart": {samplesOf(func(n int, _ float64, generation int) float64 {
			if n == 1 {
				return 60 + 5*float64(generation)
			}
			return 60
		}), "node 2 per process: resident memory"},
		"growth within one process is allowed": {samplesOf(func(n int, m float64, _ int) float64 {
			if n == 0 {
				return 60
			}
			return 40 + 10*math.Mod(m, 4)
		}), ""},
	} {
		got := bad(test.samples)
		if test.want == "" && len(got) > 0 {
			t.Errorf("%s: got the findings %q, want none", name, got)
		}
		if test.want != "" && (len(got) != 1 || got[0] != test.want) {
			t.Errorf("%s: got the findings %q, want only %q", name, got, test.want)
		}
	}
	slower := samplesOf(func(int, float64, int) float64 { return 60 })
	for i := range slower {
		slower[i].produce50 *= 1 + float64(i)/360
	}
	if got := bad(slower); len(got) != 1 || got[0] != "produce p50 / echo p50" {
		t.Errorf("produce gets slower: %q", got)
	}
	// When the whole machine slows down, so does the echo, and the ratio is unchanged.
	for i := range slower {
		slower[i].echo50 *= 1 + float64(i)/360
	}
	if got := bad(slower); len(got) != 0 {
		t.Errorf("the machine gets slower: %q", got)
	}
}
