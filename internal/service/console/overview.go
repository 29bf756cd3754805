package console

import (
	"cmp"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// overview returns the cluster's health and totals, mostly from cached samples.
func (c *call) overview() (view.Overview, error) {
	k := c.k
	report := c.evaluateHealth(k)
	m, err := k.Metadata(c)
	if err != nil {
		return view.Overview{}, explainOutage(report, err)
	}

	e, d, g := k.Ends.Newest.Load(), k.LogDirs.Newest.Load(), k.Groups.Newest.Load()
	v := view.Overview{ClusterID: m.ClusterID, Version: k.VersionGuess(),
		InternalTopics: m.Internal, Topics: len(m.Names) - m.Internal,
		InternalPartitions: m.InternalPartitions, Partitions: m.Partitions - m.InternalPartitions,
		Brokers: k.brokerTiles(m, d), Bytes: -1, AsOf: jsontype.Millis(m.At.UnixMilli())}

	var nonEmpty []manage.TopicRow
	for _, name := range m.Names {
		t := m.Topics[name]
		v.UnderReplicated += t.UnderReplicated
		v.Offline += t.Offline
		if t.IsInternal() {
			continue
		}
		records, in, _ := e.Records(name, len(t.Partitions))
		v.Records += jsontype.Int64(records)
		// One row more than a page is enough for allCountsExact to give up.
		if records > 0 && len(nonEmpty) <= pageSize {
			nonEmpty = append(nonEmpty, manage.TopicRow{Name: name, Records: jsontype.Int64(records)})
		}
		if in > 0 {
			v.TopTopics = append(v.TopTopics, view.TopicRate{Topic: name, In: in})
		}
	}
	v.RecordsExact = k.allCountsExact(c, nonEmpty)

	const top = 5
	slices.SortStableFunc(v.TopTopics, func(a, b view.TopicRate) int { return cmp.Compare(b.In, a.In) })
	v.TopTopics = v.TopTopics[:min(top, len(v.TopTopics))]

	if d != nil {
		for id := range d.Brokers {
			if n := d.BrokerBytes(id); n >= 0 {
				v.Bytes = max(0, v.Bytes) + jsontype.Int64(n)
			}
		}
	}

	if g != nil {
		v.Groups = countUserGroups(g)
		v.LaggingGroups = c.laggingGroups(k, g, e, top)
	}

	const newest = 20
	v.Events = k.Store.Events(c.viewer(k), k.Now(), history.EventQuery{Limit: newest}).Events
	v.FailingClients = k.ClientErrors(30 * time.Second).Failing

	v.FirstRun = v.Topics == 0
	v.Verdict, v.Controller = k.verdict(report), k.ActiveController(m)
	k.markOverview(m, report, &v)
	return v, nil
}

// laggingGroups returns the groups with the largest lag.
func (c *call) laggingGroups(k *cluster, g *sampler.Groups, e *sampler.Ends, top int) []view.GroupLag {
	var all []view.GroupLag
	for _, name := range g.Names {
		s := g.Groups[name]
		if lag := s.Lag(e, ""); lag > 0 && name != adminapi.TableGroup {
			all = append(all, view.GroupLag{Group: name, State: s.State, Lag: jsontype.Int64(lag), Trend: s.Trend(""),
				Finding: k.GroupFinding(s, "")})
		}
	}

	slices.SortStableFunc(all, func(a, b view.GroupLag) int { return cmp.Compare(b.Lag, a.Lag) })
	all = all[:min(top, len(all))]

	names := make([]string, len(all))
	for i, l := range all {
		names[i] = l.Group
	}
	times := c.timesBehind(k, g, names)
	for i, l := range all {
		if age, ok := times[l.Group]; ok {
			all[i].TimeBehind = &age
		}
	}
	return all
}

// brokerTiles counts the leaders and replicas of each broker.
func (k *cluster) brokerTiles(m *clusterinfo.Metadata, d *sampler.LogDirs) []view.BrokerTile {
	at := map[int32]*view.BrokerTile{}
	tiles := make([]view.BrokerTile, len(m.Brokers))
	for i, b := range m.Brokers {
		tiles[i] = view.BrokerTile{ID: b.ID, Host: b.Host, Port: b.Port, Published: k.PublishedAddresses()[b.ID], Rack: b.Rack, Online: b.Online,
			Bytes: jsontype.Int64(d.BrokerBytes(b.ID))}
		at[b.ID] = &tiles[i]
	}

	for _, t := range m.Topics {
		for _, p := range t.Partitions {
			if b := at[p.Leader]; b != nil {
				b.Leaders++
			}
			for _, id := range p.Replicas {
				if b := at[id]; b != nil {
					b.Replicas++
					if !slices.Contains(p.ISR, id) {
						b.OutOfSync++
					}
				}
			}
		}
	}
	return tiles
}
