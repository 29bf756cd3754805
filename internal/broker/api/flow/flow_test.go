package flow

import (
	"fmt"
	"net/netip"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func at(seconds int) time.Time { return time.Unix(1_000_000+int64(seconds), 0) }

func client(name, id string) *Client {
	return &Client{Principal: auth.User(name), Host: netip.MustParseAddr("10.0.0.1"), ID: id, SoftwareName: "lib", SoftwareVersion: "1.2"}
}

// send counts one record on a new connection.
func send(t *Tracker, c *Client, kind Kind, seconds int) {
	var s Session
	s.Begin(t, c, at(seconds))
	s.Counter(kind, wire.UUID{}).Add(1, 10)
}

func admin() *Viewer {
	return &Viewer{AllUsers: true, Topic: func(wire.UUID) string { return "t" }, End: func(wire.UUID, int32) (int64, int32) { return 100, 7 }}
}

func report(t *Tracker, v *Viewer, seconds int) []adminapi.Flow {
	return t.Clients(v, adminapi.FlowQuery{Topics: []string{"t"}}, at(seconds)).Topics["t"]
}

func total(flows []adminapi.Flow) (records int64) {
	for _, f := range flows {
		records += f.Records
	}
	return records
}

func hasClient(flows []adminapi.Flow, id string) bool {
	return slices.ContainsFunc(flows, func(f adminapi.Flow) bool { return f.ClientID == id })
}

func TestWindowAndExpiry(t *testing.T) {
	tr := NewTracker(DefaultMemory, at(0))
	var s Session
	for second := range 60 {
		s.Begin(tr, client("alice", "app"), at(second))
		s.Fetched(&Read{Partitions: 1, Records: 50, Bytes: 500})
		got := tr.Clients(admin(), adminapi.FlowQuery{Topics: []string{"t"}}, at(second+1))
		if f := got.Topics["t"][0]; f.Records*1000 != 50*min(got.WindowMs, f.AgeMs) || f.Bytes != 10*f.Records {
			t.Fatalf("second %d: got %+v, want 50 records per second", second, got)
		}
	}
	switch got := report(tr, admin(), 259); {
	case len(got) != 1:
		t.Errorf("an idle client: got the flows %+v, want one", got)
	case got[0].Records != 0:
		t.Errorf("an idle client: got %v records, want 0", got[0].Records)
	case got[0].IdleMs != 200_000:
		t.Errorf("an idle client: idle for %d ms, want 200000", got[0].IdleMs)
	}
	if got := report(tr, admin(), 400); len(got) != 0 || len(tr.budgets[perClient].byUser)+len(tr.positions.byUser) != 0 {
		t.Errorf("an expired client is listed or holds memory: %+v", got)
	}
	s.Begin(tr, client("alice", "app"), at(401))
	s.Counter(Fetch, wire.UUID{}).Add(3, 30)
	if got := total(report(tr, admin(), 402)); got != 3 {
		t.Errorf("a connection that outlived its counter has %d records, want 3", got)
	}
}

func TestLagCoversThePartitionsThatAreStillReadHere(t *testing.T) {
	tr := NewTracker(DefaultMemory, at(0))
	var s Session
	s.Begin(tr, client("alice", "app"), at(0))
	s.Fetched(&Read{Partition: 0, Partitions: 4, LeaderEpoch: 7, NextOffset: 90})
	s.Fetched(&Read{Partition: 1, Partitions: 4, LeaderEpoch: 7, NextOffset: 95})
	s.Fetched(&Read{Partition: 2, Partitions: 4, LeaderEpoch: 6, NextOffset: 0})
	var twin Session
	twin.Begin(tr, client("alice", "app"), at(1))
	twin.Fetched(&Read{Partition: 0, Partitions: 4, LeaderEpoch: 7, NextOffset: 100})
	if got := report(tr, admin(), 100)[0]; got.Lag != 15 || got.LagPartitions != 2 {
		t.Errorf("a stalled consumer: got %+v, want lag 15 in two partitions", got)
	}
	s.Begin(tr, client("alice", "app"), at(100))
	s.Fetched(&Read{Partition: 1, Partitions: 4, LeaderEpoch: 7, NextOffset: 98})
	if got := report(tr, admin(), 100)[0].Lag; got != 2 {
		t.Errorf("a consumer that gave up a partition has lag %d, want 2", got)
	}
}

func heapBytes() int {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	return int(m.HeapAlloc)
}

func TestFloodOfClientIDs(t *testing.T) {
	const memory, flood = 8 << 20, 10_000
	tr, before := NewTracker(memory, at(0)), heapBytes()
	send(tr, client("alice", "earlier"), Produce, 0)
	padding := strings.Repeat("x", 5000)
	for i := range flood {
		send(tr, client("mallory", fmt.Sprint(i, padding)), Produce, 1)
	}
	send(tr, client("bob", "later"), Produce, 2)
	if grown := heapBytes() - before; grown > memory*3/4 {
		t.Errorf("the heap grew by %d bytes", grown)
	}
	got := report(tr, admin(), 3)
	if len(got) > adminapi.MaxFlows {
		t.Errorf("got %d flows, want at most %d", len(got), adminapi.MaxFlows)
	}
	if total(got) != flood+2 {
		t.Errorf("got %d records, want %d", total(got), flood+2)
	}
	for _, id := range []string{"earlier", "later"} {
		if !hasClient(got, id) {
			t.Errorf("the client %q of another user is missing", id)
		}
	}
	if !slices.ContainsFunc(got, func(f adminapi.Flow) bool {
		return f.Combined == adminapi.FlowOverflow && f.Principal == "User:mallory"
	}) {
		t.Error("the overflow does not name its user")
	}
	if !tr.Topics(admin(), adminapi.FlowSearch{Search: "absent"}, at(3)).Overflow {
		t.Error("a search does not mention the overflow")
	}
	send(tr, client("mallory", "reformed"), Produce, 30)
	if got := report(tr, admin(), 30); !hasClient(got, "reformed") || !hasClient(got, "earlier") {
		t.Error("only the idle clients of the flooding user should make room")
	}
}

func TestConcurrentFloodOfUsersLosesNoRecords(t *testing.T) {
	tr := NewTracker(64<<10, at(0))
	var wg sync.WaitGroup
	for range 4 {
		wg.Go(func() {
			for i := range 1500 {
				send(tr, client(fmt.Sprint(i), "app"), Produce, i/100)
			}
		})
	}
	wg.Wait()
	if got := report(tr, admin(), 15); total(got) != 6000 || len(got) > 100 {
		t.Errorf("%d flows with %d records, want at most 100 with 6000", len(got), total(got))
	}
}

func TestRestrictedViewerLearnsNothingAboutOthers(t *testing.T) {
	tr := NewTracker(DefaultMemory, at(0))
	for _, c := range []*Client{client("alice", "own"), client("secret1", "secret"), client("secret2", "secret")} {
		for _, kind := range []Kind{Produce, Fetch, ShareFetch} {
			send(tr, c, kind, 0)
		}
	}
	v := admin()
	v.AllUsers, v.Client = false, *client("alice", "console")
	flows := report(tr, v, 1)
	if len(flows) != 4 {
		t.Errorf("got %+v, want three flows of alice and one sum of producers", flows)
	}
	if total(flows) != 5 {
		t.Errorf("got %d records, want 5", total(flows))
	}
	if strings.Contains(fmt.Sprint(flows), "secret") {
		t.Errorf("the flows name another user or client: %+v", flows)
	}
	for search, want := range map[string]int{"secret": 0, "OWN": 1, "lib 1.2": 1} {
		if got := tr.Topics(v, adminapi.FlowSearch{Search: search}, at(1)); len(got.Bytes) != want {
			t.Errorf("searching for %q: %+v", search, got)
		}
	}
}

func TestCountingNeitherAllocatesNorTakesTheLock(t *testing.T) {
	for _, memory := range []int{DefaultMemory, 0} {
		tr, c := NewTracker(memory, at(0)), client("alice", "app")
		var s Session
		request := func() {
			s.Begin(tr, c, at(1))
			for topic := range byte(100) {
				s.Fetched(&Read{Topic: wire.UUID{topic}, Partitions: 1, Records: 1, Bytes: 1})
			}
		}
		request()
		tr.mu.Lock()
		if n := testing.AllocsPerRun(10, request); n != 0 {
			t.Errorf("%v allocations with %d bytes of memory", n, memory)
		}
		tr.mu.Unlock()
	}
}

func BenchmarkCount(b *testing.B) {
	for _, topics := range []int{1, 200} {
		b.Run(fmt.Sprint(topics, " topics"), func(b *testing.B) {
			now := time.Now()
			tr, c := NewTracker(DefaultMemory, now), client("alice", "app")
			var s Session
			b.ReportAllocs()
			for i := 0; b.Loop(); i++ {
				s.Begin(tr, c, now)
				s.Counter(Produce, wire.UUID{byte(i % topics)}).Add(1, 100)
			}
		})
	}
}

func TestRestrictedViewerIsToldThatItsClientsMayBeMissing(t *testing.T) {
	v := admin()
	v.AllUsers, v.Client = false, *client("alice", "console")
	for memory, want := range map[int]bool{0: true, DefaultMemory: false} {
		tr := NewTracker(memory, at(0))
		send(tr, client("alice", "own"), Fetch, 0)
		if got := tr.Clients(v, adminapi.FlowQuery{Topics: []string{"t"}}, at(1)); got.Unattributed != want {
			t.Errorf("with %d bytes of memory: %+v", memory, got)
		}
		if got := tr.Topics(v, adminapi.FlowSearch{Search: "own"}, at(1)); got.Overflow != want {
			t.Errorf("a search with %d bytes of memory: %+v", memory, got)
		}
	}
}
