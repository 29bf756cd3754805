package quota

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"unicode/utf8"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// fixture is a manager with Kafka's default windows and the image that it follows.
type fixture struct {
	*Manager
	t     testing.TB
	image *metadata.Image
}

func newFixture(t testing.TB) *fixture {
	return &fixture{New(Options{Samples: 11, Sample: time.Second, MutationSamples: 11, MutationSample: time.Second}), t, metadata.Empty()}
}

func inBubble(t *testing.T, test func(t *testing.T, f *fixture)) {
	synctest.Test(t, func(t *testing.T) { test(t, newFixture(t)) })
}

// set sets the quota of an entity such as "user=alice client-id", in which a type without a name is the default. A rate of 0
// deletes the quota.
func (f *fixture) set(entity string, kind Kind, rate float64) {
	r := &wire.ClientQuotaRecord{Key: kind.Key(), Value: rate, Remove: rate == 0}
	for part := range strings.FieldsSeq(entity) {
		entityType, name, named := strings.Cut(part, "=")
		e := wire.ClientQuotaRecordEntityData{EntityType: entityType}
		if named {
			e.EntityName = &name
		}
		r.Entity = append(r.Entity, e)
	}
	image, delta, err := f.image.Apply([]wire.Record{r}, f.image.EndOffset()+1, 1)
	if err != nil {
		f.t.Fatal(err)
	}
	f.image = image
	f.Apply(image, delta)
}

func (f *fixture) limit(kind Kind, user, clientID string) *Limit {
	return new(f.Table().Limit(kind, user, clientID))
}

func want[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %v, want %v", what, got, want)
	}
}

func TestPrecedenceAndSharing(t *testing.T) {
	f := newFixture(t)
	levels := []struct {
		entity string
		key    bucketKey
	}{
		{"user=u client-id=c", bucketKey{"u", "c"}}, {"user=u client-id", bucketKey{"u", "c"}}, {"user=u", bucketKey{"u", ""}},
		{"user client-id=c", bucketKey{"u", "c"}}, {"user client-id", bucketKey{"u", "c"}}, {"user", bucketKey{"u", ""}},
		{"client-id=c", bucketKey{"", "c"}}, {"client-id", bucketKey{"", "c"}},
	}
	for i, level := range levels {
		f.set(level.entity, Produce, float64(i+1))
	}
	want(t, "a quota of another kind applies", f.limit(Fetch, "u", "c").Applies(), false)
	want(t, "rate of other clients", f.limit(Produce, "v", "d").rate, 5)
	for i, level := range levels {
		l := f.limit(Produce, "u", "c")
		want(t, level.entity+": rate", l.rate, float64(i+1))
		want(t, level.entity+": bucket", l.key, level.key)
		f.set(level.entity, Produce, 0)
	}
	want(t, "table without quotas", f.Table(), nil)
}

func TestThrottleTimeIsTheExcessOverTheBurst(t *testing.T) {
	inBubble(t, func(t *testing.T, f *fixture) {
		f.set("client-id", Produce, 1000)
		l := f.limit(Produce, "u", "c")
		want(t, "within the burst", l.Charge(10_000), 0)
		want(t, "beyond it", l.Charge(2500), 2500*time.Millisecond)
		want(t, "another client", f.limit(Produce, "u", "d").Charge(1), 0)
		time.Sleep(13 * time.Second)
		want(t, "after the debt is paid", l.Charge(10_000), 0)
		want(t, "largest throttle time", l.Charge(math.MaxInt).Milliseconds() <= math.MaxInt32, true)
	})
}

// TestAchievedRate verifies that the average rate matches the quota both from the start and in a later period.
func TestAchievedRate(t *testing.T) {
	const rate = 1_000_000
	for _, size := range []int{1000, 16_000, 1_000_000} {
		for _, withhold := range []bool{false, true} {
			inBubble(t, func(t *testing.T, f *fixture) {
				f.set("user", Produce, rate)
				l := f.limit(Produce, "u", "c")
				for _, period := range []string{"first", "second"} {
					total := 0
					for begin := time.Now(); time.Since(begin) < 30*time.Second; total += size {
						time.Sleep(100 * time.Microsecond)
						if !withhold {
							time.Sleep(l.Charge(size))
						} else {
							fetch(l, size)
						}
					}
					if ratio := float64(total) / 30 / rate; math.Abs(ratio-1) > 0.04 {
						t.Errorf("size %d, withhold %v: the rate of the %s 30 s is %.3f of the quota", size, withhold, period, ratio)
					}
				}
			})
		}
	}
}

func TestBurstsWithinTheQuotaAreNotThrottled(t *testing.T) {
	inBubble(t, func(t *testing.T, f *fixture) {
		f.set("user", Produce, 1000)
		for range 20 {
			want(t, "throttle time", f.limit(Produce, "u", "c").Charge(4900), 0)
			time.Sleep(5 * time.Second)
		}
	})
}

func TestChangesTakeEffectAtOnce(t *testing.T) {
	inBubble(t, func(t *testing.T, f *fixture) {
		f.set("user=u", Produce, 100)
		old := f.Table()
		want(t, "before", f.limit(Produce, "u", "c").Charge(101_000), 1000*time.Second)
		f.set("user=u", Produce, 1_000_000)
		<-old.Replaced()
		want(t, "after an increase", f.limit(Produce, "u", "c").Charge(5_000_000), 0)
		f.set("user=u", Produce, 1000)
		want(t, "after a decrease", f.limit(Produce, "u", "c").Charge(5899), time.Second)
		f.set("user", Produce, 1)
		f.set("user=u", Produce, math.Inf(1))
		want(t, "an infinite quota applies", f.limit(Produce, "u", "c").Applies(), false)
		want(t, "buckets", len(f.pools[Produce].buckets), 0)
	})
}

func TestRequestThrottleIsAtMostOneSample(t *testing.T) {
	inBubble(t, func(t *testing.T, f *fixture) {
		f.set("user", Request, 1) // 10 ms per second
		l := f.limit(Request, "u", "c")
		want(t, "slightly over", l.ChargeTime(105*time.Millisecond, true), 500*time.Millisecond)
		want(t, "far over", l.ChargeTime(time.Hour, true), time.Second)
		time.Sleep(12 * time.Second)
		want(t, "after the window", l.ChargeTime(time.Millisecond, true), 0)
	})
}

func TestMutations(t *testing.T) {
	inBubble(t, func(t *testing.T, f *fixture) {
		f.set("client-id", Mutation, 2)
		strict := f.Table().Mutations("u", "strict", true)
		want(t, "strict, beyond the burst", strict.Admit(30), true)
		want(t, "its throttle time", strict.Throttle(), 0)
		want(t, "strict, in debt", strict.Admit(1), false)
		want(t, "its throttle time", strict.Throttle(), 4*time.Second)
		permissive := f.Table().Mutations("u", "permissive", false)
		want(t, "permissive", permissive.Admit(30) && permissive.Admit(2), true)
		time.Sleep(4 * time.Second)
		want(t, "its remaining throttle time", permissive.Throttle(), time.Second)
		want(t, "strict, after the throttle time", f.Table().Mutations("u", "strict", true).Admit(1), true)
	})
}

func TestConnectionRate(t *testing.T) {
	inBubble(t, func(t *testing.T, f *fixture) {
		f.opts.LookupHost = func(_ context.Context, host string) ([]netip.Addr, error) {
			if host != "app" {
				return nil, errors.New("no such host")
			}
			return []netip.Addr{netip.MustParseAddr("::2"), netip.MustParseAddr("10.0.0.3")}, nil
		}
		f.set("ip", Connection, 1)
		f.set("ip=10.0.0.2", Connection, 2)
		f.set("ip=gone", Connection, 9)
		f.set("ip=app", Connection, 3)
		f.set("ip=0:0:0:0:0:0:0:1", Connection, 4)
		synctest.Wait()
		admitted := func(ip string, interBroker bool) (n int) {
			for range 100 {
				switch wait := f.AdmitConnection(netip.MustParseAddr(ip), interBroker); {
				case wait == 0:
					n++
				case wait > time.Second:
					t.Fatalf("delay %v", wait)
				}
			}
			return n
		}
		want(t, "default", admitted("10.0.0.1", false), 10)
		want(t, "default, for brokers", admitted("10.0.0.1", true), 100)
		want(t, "own quota", admitted("::ffff:10.0.0.2", true), 20)
		want(t, "host name", admitted("10.0.0.3", false), 30)
		want(t, "IPv6", admitted("::1", false), 40)
		time.Sleep(11 * time.Second)
		want(t, "rejected connections are not charged", admitted("10.0.0.1", false), 10)
		want(t, "valid hosts", f.IsValidHost(t.Context(), "app") && f.IsValidHost(t.Context(), "[::1]"), true)
		want(t, "unknown host", f.IsValidHost(t.Context(), "gone"), false)
	})
}

func TestInventedClientIDsAreBounded(t *testing.T) {
	inBubble(t, func(t *testing.T, f *fixture) {
		f.set("client-id", Produce, 1000)
		f.set("client-id=known", Produce, 1000)
		f.limit(Produce, "u", "debtor").Charge(1_000_000)
		for i := range maxBuckets + 1000 {
			f.limit(Produce, "u", fmt.Sprint(i)).Charge(100)
		}
		want(t, "buckets", len(f.pools[Produce].buckets), maxBuckets+1)
		want(t, "new clients share a quota", f.limit(Produce, "u", "new").Charge(1) > 0, true)
		want(t, "a client with its own quota", f.limit(Produce, "u", "known").Charge(1), 0)
		top, omitted := f.Usage()
		want(t, "reported", len(top), MaxReported)
		want(t, "omitted", omitted, maxBuckets+2-MaxReported)
		want(t, "first", top[0].ClientID+" "+top[1].ClientID, "debtor "+Overflow)
		time.Sleep(2 * time.Second)
		want(t, "once buckets have drained", f.limit(Produce, "u", "newer").Charge(1), 0)
		want(t, "the debt is kept", f.limit(Produce, "u", "debtor").Charge(1) > 0, true)
	})
}

func TestMetrics(t *testing.T) {
	inBubble(t, func(t *testing.T, f *fixture) {
		for kind := range Connection {
			f.set("user client-id", kind, 100)
			for _, id := range []string{"c", "\xff", "\xfe", strings.Repeat("é", 10_000)} {
				f.limit(kind, "u", id).Charge(1200)
			}
		}
		f.set("ip", Connection, 1)
		f.AdmitConnection(netip.MustParseAddr("10.0.0.1"), false)
		r := metrics.New(time.Now)
		r.Quotas.Set(f.Metrics)
		families, err := r.Gatherer().Gather()
		if err != nil {
			t.Fatal(err)
		}
		got := map[string]float64{}
		for _, family := range families {
			for _, m := range family.Metric {
				name := family.GetName()
				for _, l := range m.Label {
					name += " " + l.GetValue()
				}
				got[name] = m.GetGauge().GetValue() + m.GetCounter().GetValue()
			}
		}
		for name, value := range map[string]float64{
			"kafka_server_quota_byte_rate c Produce u": 120, "kafka_server_quota_throttle_time c Fetch u": 2000,
			"kafka_server_quota_request_time c Request u": 120, "kafka_server_quota_tokens c ControllerMutation u": -100,
			"brolga_quota_limit c Produce u": 100, "brolga_quota_throttled_total Produce": 4, "brolga_quota_buckets Fetch": 4,
			"kafka_server_socket_server_metrics_connection_accept_rate 10.0.0.1": 0.1,
		} {
			want(t, name, got[name], value)
		}
		time.Sleep(keepIdle * time.Second)
		top, _ := f.Usage()
		want(t, "idle buckets", len(top), 0)
	})
}

func FuzzShorten(f *testing.F) {
	f.Add("client")
	f.Add(strings.Repeat("é\xff", 200))
	f.Fuzz(func(t *testing.T, name string) {
		short := shorten(name)
		if len(short) > maxNameBytes {
			t.Errorf("shorten(%q) has %d bytes, want at most %d", name, len(short), maxNameBytes)
		}
		if !utf8.ValidString(short) {
			t.Errorf("shorten(%q) = %q, want valid UTF-8", name, short)
		}
		if short == shorten(name+"x") {
			t.Errorf("%q and %q are both shortened to %q", name, name+"x", short)
		}
	})
}

func BenchmarkCharge(b *testing.B) {
	f := newFixture(b)
	f.set("user client-id", Produce, 1e18)
	for b.Loop() {
		l := f.Table().Limit(Produce, "alice", "orders")
		l.Charge(1000)
	}
}

func TestMostlyThrottled(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, f *fixture) {
		f.set("client-id=c", Produce, 1000)
		// send sends at the given rate on three connections, and waits out the throttle times.
		send := func(length time.Duration, rate int) (mostly bool) {
			for end := time.Now().Add(length); time.Now().Before(end); {
				wait := time.Second
				for range 3 {
					wait = max(wait, f.limit(Produce, "", "c").Charge(rate/3))
				}
				<-time.After(wait)
			}
			top, _ := f.Usage()
			return top[0].MostlyThrottled
		}

		want(t, "within the quota", send(3*time.Minute, 900), false)
		want(t, "after a burst", send(40*time.Second, 3000), false)
		want(t, "after two minutes above the quota", send(80*time.Second, 3000), true)
		f.set("client-id=c", Produce, 100_000)
		want(t, "after the quota was raised", send(15*time.Second, 3000), false)
	})
}
