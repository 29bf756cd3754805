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
	c := k.client.Value()
	d := adminapi.FlowClient{API: [...]string{adminapi.FlowProduce, adminapi.FlowFetch, adminapi.FlowShareFetch}[k.kind]}
	if !v.AllUsers && c.user() != v.Client.user() {
		d.Combined = adminapi.FlowHidden
		return d, k.kind == Produce
	}

	d.ClientID, d.SoftwareName, d.SoftwareVersion = c.ID, c.SoftwareName, c.SoftwareVersion
	if k.detail != perClient {
		d.Combined = adminapi.FlowOverflow
	}
	if k.detail != perTopic {
		d.Principal = adminapi.ClipFlowText(c.Principal.String())
	}
	if c.Host.IsValid() {
		d.Host = c.Host.String()
	}
	return d, true
}

// each visits the counters of the wanted topics that the viewer may see. It reports whether any traffic of those topics is
// counted without a user.
func (t *Tracker) each(
	v *Viewer, nowMs int64, wanted func(topic string) bool, visit func(string, *Counter, adminapi.FlowClient),
) (unattributed bool) {
	t.mu.Lock()
	t.sweepLocked(nowMs)
	t.mu.Unlock()

	names := map[wire.UUID]string{}
	for _, value := range t.counters.Range {
		c := value.(*Counter)
		name, known := names[c.key.topic]
		if !known {
			name = v.Topic(c.key.topic)
			names[c.key.topic] = name
		}
		if name == "" || !wanted(name) {
			continue
		}

		unattributed = unattributed || c.key.detail == perTopic
		if client, ok := v.describe(c.key); ok {
			visit(name, c, client)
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
func (t *Tracker) Topics(v *Viewer, q adminapi.FlowSearch, now time.Time) adminapi.FlowTopics {
	defer t.takeTurn(v)()
	nowMs, search := t.elapsedMs(now), strings.ToLower(q.Search)
	result := adminapi.FlowTopics{Bytes: map[string]int64{}}

	unattributed := t.each(v, nowMs, func(string) bool { return true }, func(topic string, c *Counter, client adminapi.FlowClient) {
		result.Overflow = result.Overflow || client.Combined == adminapi.FlowOverflow
		if client.Matches(search) {
			result.Bytes[topic] += c.advance(nowMs).bytes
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
func (t *Tracker) Clients(v *Viewer, q adminapi.FlowQuery, now time.Time) adminapi.Flows {
	defer t.takeTurn(v)()
	type side struct {
		topic     string
		producers bool
	}

	nowMs, sides := t.elapsedMs(now), map[side][]*candidate{}
	wanted := func(topic string) bool { return slices.Contains(q.Topics, topic) }
	unattributed := t.each(v, nowMs, wanted, func(topic string, c *Counter, client adminapi.FlowClient) {
		recent, s := c.advance(nowMs), side{topic, c.key.kind == Produce}
		sides[s] = append(sides[s], &candidate{counter: c, Flow: adminapi.Flow{
			FlowClient: client, Records: recent.records, Bytes: recent.bytes,
			AgeMs: max(0, nowMs-c.firstMs), IdleMs: max(0, nowMs-c.lastMs.Load()), Lag: -1,
		}})
	})

	result := adminapi.Flows{Topics: map[string][]adminapi.Flow{}, WindowMs: (slots-1)*slotMs + nowMs%slotMs, Restricted: !v.AllUsers}
	result.Unattributed = result.Restricted && unattributed
	for s, all := range sides {
		prioritize(all, strings.ToLower(q.Search))
		// The limit is divided among the topics, and between their producers and consumers.
		result.Topics[s.topic] = append(result.Topics[s.topic], v.list(all, adminapi.MaxFlows/2/len(q.Topics))...)
	}
	return result
}

// prioritize sorts the matches of a search first, and otherwise lets the users take turns, so that none can crowd out the others.
// A user's active clients are ordered by age instead of rate, so that the brokers tend to list the same ones.
func prioritize(all []*candidate, search string) {
	slices.SortFunc(all, func(a, b *candidate) int {
		return cmp.Or(cmp.Compare(b.Combined, a.Combined), cmp.Compare(a.IdleMs/shortRetentionMs, b.IdleMs/shortRetentionMs),
			cmp.Compare(b.AgeMs, a.AgeMs), cmp.Compare(a.ClientID, b.ClientID))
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
	for _, c := range all {
		if c.Principal != "" && len(listed) < limit { // hidden and per-topic counters have no principal
			c.Lag, c.LagPartitions = c.counter.lag(v)
			listed = append(listed, c.Flow)
			continue
		}

		c.FlowClient = adminapi.FlowClient{API: c.API, Combined: cmp.Or(c.Combined, adminapi.FlowOverflow)}
		i := slices.IndexFunc(sums, func(f adminapi.Flow) bool { return f.FlowClient == c.FlowClient })
		if i < 0 {
			sums = append(sums, c.Flow)
			continue
		}

		sum := &sums[i]
		sum.Records += c.Records
		sum.Bytes += c.Bytes
		sum.AgeMs, sum.IdleMs = max(sum.AgeMs, c.AgeMs), min(sum.IdleMs, c.IdleMs)
	}
	return append(listed, sums...)
}
