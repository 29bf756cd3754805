//go:build integration

package monitoring

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/test/framework/harness"
)

// scaledMinute shortens all times, so that the default limit of ten minutes becomes 30 seconds.
const scaledMinute = 3 * time.Second

// application is a group that reads the topic of the same name, from offset 0.
type application struct {
	*site
	name     string
	producer *kgo.Client
}

func (a application) write(n int, template kgo.Record) {
	for range n {
		r := template
		r.Topic = a.name
		a.producer.Produce(a.Context(), &r, nil)
	}
}

// feed writes ten records per second.
func (a application) feed() { a.every(100*time.Millisecond, func() { a.write(1, kgo.Record{}) }) }

func (a application) join(options ...kgo.Opt) *kgo.Client {
	return a.Client(a, append([]kgo.Opt{kgo.ConsumerGroup(a.name), kgo.ConsumeTopics(a.name), kgo.DisableAutoCommit(),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.HeartbeatInterval(300 * time.Millisecond)}, options...)...)
}

// poll returns up to n records, or all that have arrived if n is 0.
func (a application) poll(c *kgo.Client, n int) []*kgo.Record {
	ctx, cancel := context.WithTimeout(a.Context(), 500*time.Millisecond)
	defer cancel()
	return c.PollRecords(ctx, n).Records()
}

// process commits up to n records. A commit that fails during a rebalance is made up for by the next one.
func (a application) process(c *kgo.Client, n int) { _ = c.CommitRecords(a.Context(), a.poll(c, n)...) }

// work processes records for a while.
func (a application) work(c *kgo.Client, length time.Duration) {
	for end := time.Now().Add(length); time.Now().Before(end) && a.Context().Err() == nil; {
		a.process(c, 0)
	}
}

func (a application) pause(length time.Duration) {
	select {
	case <-a.Context().Done():
	case <-time.After(length):
	}
}

// consume starts a member that processes up to n records per second.
func (a application) consume(n int) {
	c := a.join()
	a.every(time.Second, func() { a.process(c, n) })
}

// processUntil commits the records before an offset, and rewinds to it.
func (a application) processUntil(c *kgo.Client, offset int64) {
	records := slices.DeleteFunc(a.poll(c, 0), func(r *kgo.Record) bool { return r.Offset >= offset })
	_ = c.CommitRecords(a.Context(), records...)
	if len(records) > 0 {
		c.SetOffsets(map[string]map[int32]kgo.EpochOffset{a.name: {0: {Epoch: -1, Offset: records[len(records)-1].Offset + 1}}})
	}
}

func brokenApplications() map[string]func(application) {
	return map[string]func(application){
		"exited": func(a application) {
			a.feed()
			c := a.join()
			a.work(c, scaledMinute)
			c.Close()
		},
		"hung": func(a application) { a.feed(); a.work(a.join(), scaledMinute) },
		"crashing": func(a application) {
			a.feed()
			a.every(2*scaledMinute, func() {
				c := a.join()
				defer c.Close()
				for range 4 {
					a.processUntil(c, 3)
					a.pause(time.Second / 2)
				}
			})
		},
		"retrying": func(a application) {
			a.write(50, kgo.Record{})
			c := a.join()
			a.every(time.Second, func() { a.processUntil(c, 3) })
		},
		"slow": func(a application) { a.feed(); a.consume(2) },
	}
}

func healthyApplications() map[string]func(application) {
	return map[string]func(application){
		"sink": func(a application) {
			a.feed()
			c := a.join()
			a.every(5*scaledMinute, func() { a.work(c, time.Second) })
		},
		"retry-topic": func(a application) {
			a.feed()
			c := a.join()
			a.every(time.Millisecond, func() {
				for _, r := range a.poll(c, 1) {
					a.pause(time.Until(r.Timestamp.Add(3 * scaledMinute)))
					_ = c.CommitRecords(a.Context(), r)
				}
			})
		},
		"long-batches": func(a application) {
			a.feed()
			c := a.join()
			a.every(10*scaledMinute, func() { a.work(c, 4*scaledMinute) })
		},
		"burst": func(a application) { a.feed(); a.write(2000, kgo.Record{}); a.consume(50) },
		"autoscaler": func(a application) {
			a.feed()
			for _, period := range []time.Duration{4 * scaledMinute, 3 * scaledMinute} {
				a.every(period, func() {
					c := a.join()
					defer c.Close()
					a.work(c, period/2)
				})
			}
		},
		"manual": func(a application) {
			a.feed()
			c := a.Client(a, kgo.ConsumeTopics(a.name))
			a.every(time.Second, func() {
				_, _ = kadm.NewClient(c).CommitOffsets(a.Context(), a.name, kadm.OffsetsFromRecords(values(a.poll(c, 0))...))
			})
		},
		"aborted": func(a application) {
			a.producer = a.Client(a, kgo.TransactionalID(a.name))
			outcome := kgo.TryCommit
			a.every(time.Second, func() {
				_ = a.producer.BeginTransaction()
				a.write(100, kgo.Record{})
				_ = a.producer.Flush(a.Context())
				_ = a.producer.EndTransaction(a.Context(), outcome)
				outcome = kgo.TryAbort
			})
			a.consume(0)
		},
		"compacted": func(a application) {
			a.brolga("topic alter compacted --set cleanup.policy=compact --set segment.ms=1000 --set min.cleanable.dirty.ratio=0 --yes")
			a.every(scaledMinute, func() { a.write(50, kgo.Record{Key: []byte("k"), Value: []byte("v")}) })
			c := a.join()
			a.every(3*scaledMinute, func() { a.work(c, time.Second) })
		},
		"backfill": func(a application) {
			a.every(time.Second, func() { a.write(50, kgo.Record{Timestamp: time.Now().Add(-48 * time.Hour)}) })
			c := a.join()
			a.every(4*scaledMinute, func() { a.work(c, time.Second) })
		},
		"resubscribed": func(a application) {
			a.feed()
			c := a.join(kgo.ConsumeTopics("sink"))
			a.every(time.Second, func() { a.process(c, 0) })
		},
		"hourly": func(a application) {
			a.brolga("group alter hourly --set lag.warning.ms=270s")
			a.feed()
			a.every(60*scaledMinute, func() {
				c := a.join()
				defer c.Close()
				a.work(c, scaledMinute)
			})
		},
	}
}

func values(records []*kgo.Record) (all []kgo.Record) {
	for _, r := range records {
		all = append(all, *r)
	}
	return all
}

// warnedGroups returns the groups that the warnings on the console's overview name.
func (s *site) warnedGroups() (groups []string) {
	resp, err := http.Get(s.Node(1).Get("console.listener") + "/api/v1/clusters/brolga/overview")
	s.must(err)
	defer resp.Body.Close()
	var overview struct {
		Verdict struct {
			Findings []struct {
				Status  string
				Affects []struct{ Kind, Name string }
			}
		}
	}
	s.must(json.NewDecoder(resp.Body).Decode(&overview))
	for _, f := range overview.Verdict.Findings {
		for _, a := range f.Affects {
			if f.Status == "warning" && a.Kind == "group" {
				groups = append(groups, a.Name)
			}
		}
	}
	slices.Sort(groups)
	return groups
}

func TestOnlyBrokenGroupsGetAWarning(t *testing.T) {
	harness.FullOnly(t)
	s := newSite(t, 1)
	s.start("console.listener="+s.newURL(), fmt.Sprint("group.lag.warning.ms=", (10*scaledMinute).Milliseconds()),
		"group.initial.rebalance.delay.ms=0", "log.cleaner.backoff.ms=1000")
	all, producer := healthyApplications(), s.Client(t)
	maps.Copy(all, brokenApplications())
	for name := range all {
		s.brolga("topic create " + name)
		s.brolga("consumer-groups --reset-offsets --to-earliest --execute --group " + name + " --topic " + name)
	}
	for name, start := range all {
		start(application{s, name, producer})
	}
	broken := slices.Sorted(maps.Keys(brokenApplications()))
	var warned []string
	for end, tick := time.Now().Add(30*scaledMinute), time.Tick(time.Second); time.Now().Before(end); <-tick {
		warned = s.warnedGroups()
		if slices.ContainsFunc(warned, func(name string) bool { return !slices.Contains(broken, name) }) {
			t.Fatalf("a healthy group has a warning: %v", warned)
		}
	}
	if !slices.Equal(warned, broken) {
		t.Errorf("got warnings for %v, want %v", warned, broken)
	}
	for name, facts := range map[string][]string{
		"exited": {"It has no members."}, "hung": {"commits have stopped"}, "crashing": {"It has rebalanced"}, "slow": {"too slowly"},
		"retrying": {"Offset 3 of retrying-0", "brolga consume retrying --partition 0 --offset 3", "--skip-through 3"},
		"hourly":   {"the limit is 4 minutes", "--skip-through"},
	} {
		out := harness.BrolgaTools().Run(s, "", "brolga", "group", "describe", name, "-b", s.Node(1).Address).Stdout
		if slices.ContainsFunc(facts, func(fact string) bool { return !strings.Contains(out, fact) }) {
			t.Errorf("want %q in:\n%s", facts, out)
		}
	}
}
