package flow

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Viewer is the recipient of a report.
type Viewer struct {
	Client Client
	// AllUsers allows the viewer to see the clients of other users. Without it, their consumers are omitted, and their producers
	// are combined, because a topic's end offsets show that it has some.
	AllUsers bool
	// Topic returns the name of a topic, or "" if it no longer exists or the viewer may not see it.
	Topic func(wire.UUID) string
	// End returns a partition's high watermark on this broker, or -1, and its leader epoch.
	End func(topic wire.UUID, partition int32) (offset int64, leaderEpoch int32)
}

// describe returns what the viewer may know about a counter's client, or false if nothing.
func (v *Viewer) describe(k key) (adminapi.FlowClient, bool) {
	client := k.client.Value()
	apis := [...]string{Produce: adminapi.FlowProduce, Fetch: adminapi.FlowFetch, ShareFetch: adminapi.FlowShareFetch}
	described := adminapi.FlowClient{API: apis[k.kind]}
	if !v.AllUsers && client.user() != v.Client.user() {
		described.Combined = adminapi.FlowHidden
		return described, k.kind == Produce
	}

	described.ClientID, described.SoftwareName, described.SoftwareVersion = client.ID, client.SoftwareName, client.SoftwareVersion
	if k.detail != perClient {
		described.Combined = adminapi.FlowOverflow
	}
	if k.detail != perTopic {
		described.Principal = adminapi.ClipFlowText(client.Principal.String())
	}
	if client.Host.IsValid() {
		described.Host = client.Host.String()
	}
	return described, true
}

// each visits the counters of the wanted topics that the viewer may see. It reports whether any traffic of those topics is
// counted without a user.
func (t *Tracker) each(
	viewer *Viewer, nowMs int64, wanted func(topic string) bool, visit func(string, *Counter, adminapi.FlowClient),
) (unattributed bool) {
	t.mu.Lock()
	t.sweepLocked(nowMs)
	t.mu.Unlock()

	names := map[wire.UUID]string{}
	for _, value := range t.counters.Range {
		counter := value.(*Counter)
		name, known := names[counter.key.topic]
		if !known {
			name = viewer.Topic(counter.key.topic)
			names[counter.key.topic] = name
		}
		if name == "" || !wanted(name) {
			continue
		}

		unattributed = unattributed || counter.key.detail == perTopic
		if client, ok := viewer.describe(counter.key); ok {
			visit(name, counter, client)
		}
	}
	return unattributed
}

// takeTurn waits behind at most one report of each other user.
func (t *Tracker) takeTurn(v *Viewer) (done func()) {
	u := v.Client.user()
	_ = t.reporting.Acquire(context.Background(), u, 1) // fails only if the context ends
	return func() { t.reporting.Release(u, 1) }
}

// Topics serves adminapi.FlowTopicsOperation.
func (t *Tracker) Topics(viewer *Viewer, query adminapi.FlowSearch, now time.Time) adminapi.FlowTopics {
	defer t.takeTurn(viewer)()
	nowMs := t.elapsedMs(now)
	search := strings.ToLower(query.Search)
	result := adminapi.FlowTopics{Bytes: map[string]int64{}}

	anyTopic := func(string) bool { return true }
	unattributed := t.each(viewer, nowMs, anyTopic, func(topic string, counter *Counter, client adminapi.FlowClient) {
		result.Overflow = result.Overflow || client.Combined == adminapi.FlowOverflow
		if client.Matches(search) {
			result.Bytes[topic] += counter.advance(nowMs).bytes
		}
	})
	result.Overflow = result.Overflow || unattributed
	return result
}

// candidate is a flow that competes for a place in a report.
type candidate struct {
	adminapi.Flow
	counter *Counter
	rank    int // lower ranks are listed first
}

// Clients serves adminapi.FlowClientsOperation.
func (t *Tracker) Clients(viewer *Viewer, query adminapi.FlowQuery, now time.Time) adminapi.Flows {
	defer t.takeTurn(viewer)()
	type side struct {
		topic     string
		producers bool
	}

	nowMs := t.elapsedMs(now)
	sides := map[side][]*candidate{}
	wanted := func(topic string) bool { return slices.Contains(query.Topics, topic) }
	unattributed := t.each(viewer, nowMs, wanted, func(topic string, counter *Counter, client adminapi.FlowClient) {
		recent := counter.advance(nowMs)
		s := side{topic: topic, producers: counter.key.kind == Produce}
		sides[s] = append(sides[s], &candidate{counter: counter, Flow: adminapi.Flow{
			FlowClient: client, Records: recent.records, Bytes: recent.bytes,
			AgeMs: max(0, nowMs-counter.firstMs), IdleMs: max(0, nowMs-counter.lastMs.Load()), Lag: -1,
		}})
	})

	result := adminapi.Flows{Topics: map[string][]adminapi.Flow{}, WindowMs: (slots-1)*slotMs + nowMs%slotMs, Restricted: !viewer.AllUsers}
	result.Unattributed = result.Restricted && unattributed
	for s, all := range sides {
		prioritize(all, strings.ToLower(query.Search))
		// The limit is divided among the topics, and between their producers and consumers.
		limit := adminapi.MaxFlows / 2 / len(query.Topics)
		result.Topics[s.topic] = append(result.Topics[s.topic], viewer.list(all, limit)...)
	}
	return result
}

// prioritize sorts the matches of a search first, and otherwise lets the users take turns, so that none can crowd out the others.
// A user's active clients are ordered by age instead of rate, so that the brokers tend to list the same ones.
func prioritize(all []*candidate, search string) {
	slices.SortFunc(all, func(a, b *candidate) int {
		return cmp.Or(
			cmp.Compare(b.Combined, a.Combined),                               // combined flows first
			cmp.Compare(a.IdleMs/shortRetentionMs, b.IdleMs/shortRetentionMs), // the clients that are active compare equal
			cmp.Compare(b.AgeMs, a.AgeMs),
			cmp.Compare(a.ClientID, b.ClientID),
		)
	})

	turns := map[user]int{}
	for _, c := range all {
		u := c.counter.key.client.Value().user()
		c.rank = turns[u]
		turns[u]++
		if !c.Matches(search) {
			c.rank += len(all) // after all matches
		}
	}
	slices.SortStableFunc(all, func(a, b *candidate) int { return cmp.Compare(a.rank, b.rank) })
}

// list returns the first flows up to a limit, followed by the sums of the hidden and the remaining ones.
func (v *Viewer) list(all []*candidate, limit int) []adminapi.Flow {
	var listed, sums []adminapi.Flow
	for _, entry := range all {
		if entry.Principal != "" && len(listed) < limit { // hidden and per-topic counters have no principal
			entry.Lag, entry.LagPartitions = entry.counter.lag(v)
			listed = append(listed, entry.Flow)
			continue
		}

		entry.FlowClient = adminapi.FlowClient{API: entry.API, Combined: cmp.Or(entry.Combined, adminapi.FlowOverflow)}
		i := slices.IndexFunc(sums, func(f adminapi.Flow) bool { return f.FlowClient == entry.FlowClient })
		if i < 0 {
			sums = append(sums, entry.Flow)
			continue
		}

		sum := &sums[i]
		sum.Records += entry.Records
		sum.Bytes += entry.Bytes
		sum.AgeMs, sum.IdleMs = max(sum.AgeMs, entry.AgeMs), min(sum.IdleMs, entry.IdleMs)
	}
	return append(listed, sums...)
}
