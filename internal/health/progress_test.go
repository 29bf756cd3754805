package health

import (
	"math/rand/v2"
	"testing"
	"time"
)

// consumer simulates a partition and its consumer. Rates are in records per second.
type consumer struct {
	produce, consume float64
	commitEvery      time.Duration
	delay            time.Duration // age of the newest record that can be read
	sampleEvery      time.Duration // randomly up to twice as long

	elapsed, nextCommit, nextSample time.Duration
	end, position                   float64
	committed                       int64
	progress                        Progress
	rng                             *rand.Rand
}

// run advances the simulation and returns the time until the first warning, or -1.
func (c *consumer) run(length time.Duration) time.Duration {
	const step = 100 * time.Millisecond
	if c.rng == nil {
		c.rng = rand.New(rand.NewPCG(1, 2))
	}
	first := time.Duration(-1)
	for start := c.elapsed; c.elapsed < start+length; c.elapsed += step {
		c.end += c.produce * step.Seconds() * 2 * c.rng.Float64()
		c.position = max(c.position, min(c.position+c.consume*step.Seconds(), c.end-c.produce*c.delay.Seconds()))
		if c.elapsed >= c.nextCommit {
			c.committed, c.nextCommit = int64(c.position), c.elapsed+c.commitEvery
		}
		if c.elapsed >= c.nextSample {
			c.progress = c.progress.Observe(now.Add(c.elapsed), c.committed, int64(c.end))
			c.nextSample = c.elapsed + c.sampleEvery + time.Duration(c.rng.Int64N(int64(c.sampleEvery)))
			if c.warns() && first < 0 {
				first = c.elapsed - start
			}
		}
	}
	return first
}

func (c *consumer) warns() bool { return c.progress.Growing() || c.progress.Stuck() }

func TestConsumerThatKeepsUpIsNeverReported(t *testing.T) {
	for _, rate := range []float64{0.1, 20, 100_000} {
		for _, commitEvery := range []time.Duration{0, 5 * time.Second, time.Minute} {
			for _, sampleEvery := range []time.Duration{time.Second, 15 * time.Second} {
				for _, delay := range []time.Duration{0, 3 * time.Second} {
					c := consumer{produce: rate, consume: 3 * rate, commitEvery: commitEvery, sampleEvery: sampleEvery, delay: delay}
					if at := c.run(time.Hour); at >= 0 {
						t.Errorf("rate %v, commit every %v, sample every %v, delay %v: warning after %v", rate, commitEvery, sampleEvery, delay, at)
					}
				}
			}
		}
	}
}

func TestSlowConsumerIsReportedUntilItCatchesUp(t *testing.T) {
	for speed, limit := range map[float64]time.Duration{0.5: 30 * time.Second, 0.85: 2 * time.Minute} {
		c := consumer{produce: 20, consume: 20 * speed, commitEvery: 5 * time.Second, sampleEvery: time.Second}
		if at := c.run(3 * time.Minute); at < 15*time.Second || at > limit {
			t.Errorf("at %v of the produce rate: warning after %v", speed, at)
		}
		c.consume = 40
		if c.run(12 * time.Second); c.warns() {
			t.Errorf("at %v of the produce rate: still reported while catching up", speed)
		}
	}
}

func TestStallIsReportedUntilTheNextCommit(t *testing.T) {
	c := consumer{produce: 20, commitEvery: 5 * time.Second, sampleEvery: time.Second}
	if at := c.run(3 * time.Minute); at < StalledAfter || at > StalledAfter+5*time.Second {
		t.Errorf("warning after %v", at)
	}
	c.produce = 0
	if c.run(time.Hour); !c.warns() {
		t.Error("the stall ended with the traffic")
	}
	c.consume = 1
	if c.run(10 * time.Second); c.warns() {
		t.Error("still reported after a commit")
	}
}

func TestConstantLagIsNotAStall(t *testing.T) {
	c := consumer{end: 500, commitEvery: 5 * time.Second, sampleEvery: time.Second}
	if at := c.run(time.Hour); at >= 0 {
		t.Errorf("warning after %v", at)
	}
	c.produce = 100 // the idle hour must not count once records arrive
	if at := c.run(time.Minute); at >= 0 {
		t.Errorf("warning %v after the idle time", at)
	}
}

func TestRareCommitsAreLearned(t *testing.T) {
	c := consumer{produce: 20, consume: 60, commitEvery: 10 * time.Minute, sampleEvery: time.Second}
	c.run(11 * time.Minute)
	if at := c.run(2 * time.Hour); at >= 0 {
		t.Errorf("warning after %v", at)
	}
}

func TestOffsetResetIsNotGrowth(t *testing.T) {
	c := consumer{produce: 20, consume: 21, commitEvery: 5 * time.Second, sampleEvery: time.Second}
	c.run(10 * time.Minute)
	c.position = 0
	if at := c.run(10 * time.Minute); at >= 0 {
		t.Errorf("warning after %v", at)
	}
}

func TestLowestBacklogIsWhereTheGrowthBegan(t *testing.T) {
	var p Progress
	start := time.Unix(1000, 0)
	for i, end := range []int64{20, 120, 220, 320, 500, 700, 900} {
		p = p.Observe(start.Add(time.Duration(i)*10*time.Second), int64(i*5+min(i, 3)*95), end)
	}
	if got := p.LowestBacklog().Sub(start); got != 40*time.Second { // the first commit that left records unread
		t.Errorf("the backlog was lowest after %s, want 40s", got)
	}
}
