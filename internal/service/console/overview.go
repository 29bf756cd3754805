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
	cluster := c.cluster
	report := c.evaluateHealth(cluster)
	meta, err := cluster.Metadata(c)
	if err != nil {
		return view.Overview{}, explainOutage(report, err)
	}

	ends, dirs, groups := cluster.Ends.Newest.Load(), cluster.LogDirs.Newest.Load(), cluster.Groups.Newest.Load()
	result := view.Overview{ClusterID: meta.ClusterID, Version: cluster.VersionGuess(),
		InternalTopics: meta.Internal, Topics: len(meta.Names) - meta.Internal,
		InternalPartitions: meta.InternalPartitions, Partitions: meta.Partitions - meta.InternalPartitions,
		Brokers: cluster.brokerTiles(meta, dirs), Bytes: -1, AsOf: jsontype.Millis(meta.At.UnixMilli())}

	var nonEmpty []manage.TopicRow
	for _, name := range meta.Names {
		topic := meta.Topics[name]
		result.UnderReplicated += topic.UnderReplicated
		result.Offline += topic.Offline
		if topic.IsInternal() {
			continue
		}
		records, in, _ := ends.Records(name, len(topic.Partitions))
		result.Records += jsontype.Int64(records)
		// One row more than a page is enough for allCountsExact to give up.
		if records > 0 && len(nonEmpty) <= pageSize {
			nonEmpty = append(nonEmpty, manage.TopicRow{Name: name, Records: jsontype.Int64(records)})
		}
		if in > 0 {
			result.TopTopics = append(result.TopTopics, view.TopicRate{Topic: name, In: in})
		}
	}
	result.RecordsExact = cluster.allCountsExact(c, nonEmpty)

	const top = 5
	slices.SortStableFunc(result.TopTopics, func(a, b view.TopicRate) int { return cmp.Compare(b.In, a.In) })
	result.TopTopics = result.TopTopics[:min(top, len(result.TopTopics))]

	if dirs != nil {
		for id := range dirs.Brokers {
			if n := dirs.BrokerBytes(id); n >= 0 {
				result.Bytes = max(0, result.Bytes) + jsontype.Int64(n)
			}
		}
	}

	if groups != nil {
		result.Groups = countUserGroups(groups)
		result.LaggingGroups = c.laggingGroups(cluster, groups, ends, top)
	}

	const newest = 20
	result.Events = cluster.Store.Events(c.viewer(cluster), cluster.Now(), history.EventQuery{Limit: newest}).Events
	result.FailingClients = cluster.Health().ClientErrors(30 * time.Second).Failing

	result.FirstRun = result.Topics == 0
	result.Verdict, result.Controller = cluster.verdict(report), cluster.Health().ActiveController(meta)
	cluster.markOverview(meta, report, &result)
	return result, nil
}

// laggingGroups returns the groups with the largest lag.
func (c *call) laggingGroups(cluster *cluster, groups *sampler.Groups, ends *sampler.Ends, top int) []view.GroupLag {
	var all []view.GroupLag
	for _, name := range groups.Names {
		s := groups.Groups[name]
		if lag := s.Lag(ends, sampler.AllTopics); lag > 0 && name != adminapi.TableGroup {
			all = append(all, view.GroupLag{Group: name, State: s.State, Lag: jsontype.Int64(lag), Trend: s.Trend(sampler.AllTopics),
				Finding: cluster.GroupFinding(s, sampler.AllTopics)})
		}
	}

	slices.SortStableFunc(all, func(a, b view.GroupLag) int { return cmp.Compare(b.Lag, a.Lag) })
	all = all[:min(top, len(all))]

	names := make([]string, len(all))
	for i, l := range all {
		names[i] = l.Group
	}
	times := c.timesBehind(cluster, groups, names)
	for i, l := range all {
		if age, ok := times[l.Group]; ok {
			all[i].TimeBehind = &age
		}
	}
	return all
}

// brokerTiles counts the leaders and replicas of each broker.
func (k *cluster) brokerTiles(meta *clusterinfo.Metadata, dirs *sampler.LogDirs) []view.BrokerTile {
	byID := map[int32]*view.BrokerTile{}
	tiles := make([]view.BrokerTile, len(meta.Brokers))
	for i, b := range meta.Brokers {
		tiles[i] = view.BrokerTile{ID: b.ID, Host: b.Host, Port: b.Port, Published: k.PublishedAddresses()[b.ID], Rack: b.Rack, Online: b.Online,
			Bytes: jsontype.Int64(dirs.BrokerBytes(b.ID))}
		byID[b.ID] = &tiles[i]
	}

	for _, t := range meta.Topics {
		for _, p := range t.Partitions {
			if b := byID[p.Leader]; b != nil {
				b.Leaders++
			}
			for _, id := range p.Replicas {
				if b := byID[id]; b != nil {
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
