package console

import (
	"slices"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// The functions in this file mark the stale values of a response. Offsets and counts keep their last
// known value and get a timestamp. Rates and trends describe the present, so they become unknown.

const unknownRate = -1

// staleSince returns nil for current values, and 0 for values that have never been sampled.
func staleSince(s sampler.Staleness) *jsontype.Millis {
	switch {
	case !s.Stale:
		return nil
	case s.Since.IsZero():
		return new(jsontype.Millis(0))
	}
	return new(jsontype.Millis(s.Since.UnixMilli()))
}

func markTopicRow(f *sampler.Freshness, t *clusterinfo.Topic, row *manage.TopicRow) {
	if row.StaleSince = staleSince(f.Topic(t)); row.StaleSince != nil || row.Records < 0 {
		row.In = unknownRate
	}
	if row.StaleSince != nil && row.Lag == 0 {
		row.Lag = -1 // 0 would claim that its groups are caught up
	}
}

func markTopic(f *sampler.Freshness, t *clusterinfo.Topic, v *manage.Topic) {
	markTopicRow(f, t, &v.TopicRow)
	for i := range v.PartitionList {
		p := &v.PartitionList[i]
		if p.StaleSince = staleSince(f.Partition(t, p.Partition)); p.StaleSince != nil || p.End < 0 {
			p.In = unknownRate
		}
	}
}

func markGroupRow(f *sampler.Freshness, s *sampler.Group, row *manage.GroupRow) {
	if row.StaleSince = staleSince(f.Lag(s)); row.StaleSince == nil {
		return
	}
	row.Trend, row.TimeBehind, row.Wait = sampler.TrendUnknown, nil, nil
	if row.Lag == 0 {
		row.Lag = -1 // it would claim that the group is caught up
	}
}

func markGroup(fresh *sampler.Freshness, group *sampler.Group, page *manage.Group) {
	markGroupRow(fresh, group, &page.GroupRow)
	if page.StaleSince == nil {
		return
	}

	page.In, page.Out = unknownRate, unknownRate
	for i := range page.Offsets {
		o := &page.Offsets[i]
		stale := fresh.Commits(group).With(fresh.End(clusterinfo.TopicPartition{Topic: o.Topic, Partition: o.Partition}))
		o.StaleSince = staleSince(stale)
		if stale.Stale {
			o.In, o.Out = unknownRate, unknownRate
			o.TimeBehind, o.Wait = nil, nil
		}
	}
}

// markHistory ends the charts in a gap while the collector waits for an unresponsive broker, so that
// their last values are not shown as the current ones.
func (k *cluster) markHistory(h *history.ClusterHistory) {
	now := jsontype.Millis(k.Now().UnixMilli())
	if n := len(h.Times); n == 0 || h.Times[n-1] >= now || !k.Freshness().Interrupted() {
		return
	}

	h.Times = append(h.Times, now)
	for _, line := range []*[]float64{&h.RecordsIn, &h.RecordsOut, &h.Lag, &h.LogGrowth, &h.BytesIn, &h.BytesOut, &h.ProduceMs, &h.FetchMs} {
		*line = append(*line, unknownRate)
	}
}

// markBroker replaces the state in the metadata by the observed one.
func (k *cluster) markBroker(f *sampler.Freshness, b clusterinfo.Broker, tile *view.BrokerTile) {
	state := k.Health().BrokerState(b)
	tile.State, tile.Online = view.BrokerState(state), state == health.StateOnline
	tile.Controller = b.ID == k.Health().ActiveController(k.Meta.Newest.Load())
	if f.Sizes(b.ID).Stale {
		tile.Bytes = -1
	}
}

func (k *cluster) markBrokerRow(f *sampler.Freshness, b clusterinfo.Broker, row *view.BrokerRow) {
	k.markBroker(f, b, &row.BrokerTile)
	if f.Sizes(b.ID).Stale {
		row.FreeBytes, row.TotalBytes = -1, -1
	}
	if !row.Online {
		row.In, row.Problem = unknownRate, "The broker is "+string(row.State)+"."
	}
}

// markOverview marks the stale totals of the overview. A total of 0 that rests on stale or incomplete samples becomes -1 (unknown).
func (k *cluster) markOverview(meta *clusterinfo.Metadata, report health.Report, overview *view.Overview) {
	fresh := k.Freshness()
	records, bytes := fresh.UserTopics(), sampler.Staleness{}
	for i, b := range meta.Brokers {
		k.markBroker(fresh, b, &overview.Brokers[i])
		bytes = bytes.With(fresh.Sizes(b.ID))
		if !b.Online {
			bytes = bytes.With(sampler.Staleness{Stale: true})
		}
	}

	overview.Stale = view.OverviewStaleness{Records: staleSince(records), Groups: staleSince(fresh.GroupList())}
	if records.Stale && overview.Records == 0 {
		overview.Records = -1
	}
	if g := k.Groups.Newest.Load(); g == nil || (g.Incomplete && overview.Groups == 0) {
		overview.Groups = -1
	}

	overview.BytesIncomplete = bytes.Stale
	if bytes.Stale && overview.Bytes == 0 {
		overview.Bytes = -1
	}

	overview.TopTopics = slices.DeleteFunc(overview.TopTopics, func(t view.TopicRate) bool { return fresh.Topic(meta.Topics[t.Topic]).Stale })
	for i := range overview.LaggingGroups {
		l := &overview.LaggingGroups[i]
		if s := k.Groups.Newest.Load().Get(l.Group); s != nil {
			if l.StaleSince = staleSince(fresh.Lag(s)); l.StaleSince != nil {
				l.Trend, l.TimeBehind = sampler.TrendUnknown, nil
			}
		}
	}

	overview.Verdict.StaleSince = staleSince(fresh.Metadata(report))
}
