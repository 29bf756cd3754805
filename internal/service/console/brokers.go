package console

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

func (c *call) listBrokers() (view.BrokerList, error) {
	cluster := c.cluster
	cluster.AwaitSamples(c)
	m, err := cluster.Metadata(c)
	if err != nil {
		return view.BrokerList{}, err
	}

	return view.BrokerList{Brokers: cluster.brokerRows(m), Controller: cluster.Health().ActiveController(m), ClusterID: m.ClusterID,
		Version: cluster.VersionGuess(), AsOf: jsontype.Millis(m.At.UnixMilli())}, nil
}

// brokerRows returns a row for each broker, in the order of meta.Brokers.
func (k *cluster) brokerRows(meta *clusterinfo.Metadata) []view.BrokerRow {
	ends, dirs := k.Ends.Newest.Load(), k.LogDirs.Newest.Load()
	rows := make([]view.BrokerRow, 0, len(meta.Brokers))
	rowIndex, fresh := map[int32]int{}, k.Freshness()
	tiles := k.brokerTiles(meta, dirs)

	leaders := 0 // fewer than the partitions if some are offline
	for _, tile := range tiles {
		leaders += tile.Leaders
	}

	for i, tile := range tiles {
		row := view.BrokerRow{BrokerTile: tile, FreeBytes: -1, TotalBytes: -1, FollowerDelay: -1}
		if tile.State != view.BrokerState(health.StateDown) { // the leaders remember its delay from before it stopped
			row.FollowerDelay = jsontype.Millis(k.Health().FollowerDelayMs(tile.ID))
		}
		if leaders > 0 {
			row.LeaderShare = float64(tile.Leaders) / float64(leaders)
		}
		if dirs != nil {
			addDirs(&row, dirs.Brokers[tile.ID])
		}
		k.markBrokerRow(fresh, meta.Brokers[i], &row)
		rowIndex[tile.ID] = i
		rows = append(rows, row)
	}

	// A broker's rate is the sum over the partitions that it leads, so it is unknown if one of those is stale.
	for _, topic := range meta.Topics {
		for number, partition := range topic.Partitions {
			if i, ok := rowIndex[partition.Leader]; ok && rows[i].In != unknownRate {
				rows[i].In += ends.Get(topic.Name, int32(number)).In
				if fresh.Partition(topic, int32(number)).Stale {
					rows[i].In = unknownRate
				}
			}
			if len(partition.Replicas) > 0 {
				if i, ok := rowIndex[partition.Replicas[0]]; ok {
					rows[i].Preferred++
				}
			}
		}
	}
	return rows
}

// addDirs adds the capacity and the problems of a broker's log directories to its row. A size of -1 stays if no directory reports one.
func addDirs(row *view.BrokerRow, b sampler.BrokerDirs) {
	row.LogDirs = len(b.Dirs)
	if b.Err != nil && !failure.Hidden(b.Err) {
		row.Problem = failure.ExplainFrom("The broker", b.Err).Message
	}

	for _, dir := range b.Dirs {
		if dir.Err != nil {
			row.Problem = fmt.Sprintf("Log directory %s is offline.", dir.Path)
		}
		if dir.Total >= 0 && dir.Free >= 0 {
			row.FreeBytes = max(0, row.FreeBytes) + jsontype.Int64(dir.Free)
			row.TotalBytes = max(0, row.TotalBytes) + jsontype.Int64(dir.Total)
		}
	}
}

func (c *call) broker() (view.Broker, error) {
	cluster, meta, id, err := c.findBroker()
	if err != nil {
		return view.Broker{}, err
	}

	rows := cluster.brokerRows(meta)
	i := slices.IndexFunc(rows, func(r view.BrokerRow) bool { return r.ID == id })
	result := view.Broker{BrokerRow: rows[i], AsOf: jsontype.Millis(meta.At.UnixMilli())}

	dirs := cluster.LogDirs.Newest.Load()
	if dirs == nil || cluster.Freshness().Sizes(id).Stale {
		return result, nil
	}

	const largest = 50
	for _, dir := range dirs.Brokers[id].Dirs {
		row := view.LogDir{Path: dir.Path, FreeBytes: jsontype.Int64(dir.Free), TotalBytes: jsontype.Int64(dir.Total), Replicas: len(dir.Logs)}
		if dir.Err != nil {
			f, _ := failure.Explain(dir.Err)
			row.Problem = f.Message
		}
		for n, l := range dir.Logs {
			row.Bytes += jsontype.Int64(l.Bytes)
			if n < largest {
				row.Largest = append(row.Largest, view.LogDirLog{
					Topic: l.Topic, Partition: l.Partition, Bytes: jsontype.Int64(l.Bytes), Lag: jsontype.Int64(l.Lag), Future: l.Future,
				})
			}
		}
		result.LogDirList = append(result.LogDirList, row)
	}
	return result, nil
}

// findBroker looks up the broker named in the request path.
func (c *call) findBroker() (*cluster, *clusterinfo.Metadata, int32, error) {
	id, err := c.brokerID()
	if err != nil {
		return nil, nil, 0, err
	}
	m, err := c.cluster.Metadata(c)
	if err != nil {
		return nil, nil, 0, err
	}
	if _, ok := m.Broker(id); !ok {
		return nil, nil, 0, failure.NotFound(fmt.Sprintf("Broker %d does not exist.", id))
	}
	return c.cluster, m, id, nil
}

func (c *call) brokerPartitions(query view.BrokerPartitionQuery) (view.BrokerPartitions, error) {
	_, meta, id, err := c.findBroker()
	if err != nil {
		return view.BrokerPartitions{}, err
	}

	words := strings.Fields(strings.ToLower(query.Search))
	var all []view.BrokerPartition
	for _, name := range meta.Names {
		if !containsAll(name, words) {
			continue
		}
		for number, p := range meta.Topics[name].Partitions {
			if slices.Contains(p.Replicas, id) && inRole(p, id, query.Role) {
				all = append(all, view.BrokerPartition{Topic: name, Partition: int32(number), Leader: p.Leader, Replicas: p.Replicas, ISR: p.ISR})
			}
		}
	}
	return view.BrokerPartitions{Partitions: pageOf(all, query.Offset, query.Limit), Matched: len(all)}, nil
}

// inRole reports whether a broker that has a replica of p has the given role. Any other role, such as "", matches every replica.
func inRole(p clusterinfo.Partition, id int32, role string) bool {
	switch role {
	case "leader":
		return p.Leader == id
	case "follower":
		return p.Leader != id
	case "out-of-sync":
		return !slices.Contains(p.ISR, id)
	}
	return true
}

// brokerResource returns the config resource name for the broker in the request path. The path value "default" selects
// the cluster-wide defaults.
func (c *call) brokerResource() (*cluster, string, error) {
	if c.pathValue("broker") == "default" {
		return c.cluster, "", nil
	}
	cluster, _, id, err := c.findBroker()
	return cluster, fmt.Sprint(id), err
}

func (c *call) brokerConfigs() (manage.ConfigList, error) {
	cluster, name, err := c.brokerResource()
	if err != nil {
		return manage.ConfigList{}, err
	}
	return cluster.ResourceConfigs(c, kmsg.ConfigResourceTypeBroker, name)
}

func (c *call) changeBrokerConfigs(in manage.ConfigChange) (jsontype.Done, error) {
	cluster, name, err := c.brokerResource()
	if err != nil {
		return jsontype.Done{}, err
	}
	if err := manage.CheckConfigChange(in); err != nil {
		return jsontype.Done{}, err
	}

	risks, err := cluster.AlterConfigs(c, kmsg.ConfigResourceTypeBroker, name, in, c.DryRun)
	if err != nil {
		return jsontype.Done{}, err
	}

	who, entity := "broker "+name, []string{"--entity-type", "brokers", "--entity-name", name}
	if name == "" {
		who, entity = "all brokers", []string{"--entity-type", "brokers", "--entity-default"}
	}
	done := jsontype.Done{DryRun: c.DryRun, Risks: risks, Command: cluster.alterConfigsCommand(in, entity...).String(),
		Message: fmt.Sprintf("%s of %s will be changed.", wording.Count(len(in.Set)+len(in.Unset), "config"), who)}
	if !c.DryRun {
		done.Message = fmt.Sprintf("%s of %s changed.", wording.Count(len(in.Set)+len(in.Unset), "config"), who)
		c.LogChange(history.Event{Sentence: done.Message})
	}
	return done, nil
}

// alterConfigsCommand returns the kafka-configs command that makes the same change.
func (k *cluster) alterConfigsCommand(in manage.ConfigChange, entity ...string) *manage.Command {
	line := k.ToolCommand("kafka-configs", "--alter").Add(entity...)

	if len(in.Set) > 0 {
		var pairs []string
		for _, key := range slices.Sorted(maps.Keys(in.Set)) {
			value := in.Set[key]
			// kafka-configs would otherwise take the comma for the end of the entry.
			if strings.Contains(value, ",") {
				value = "[" + value + "]"
			}
			pairs = append(pairs, key+"="+value)
		}
		line.Add("--add-config", strings.Join(pairs, ","))
	}
	if len(in.Unset) > 0 {
		line.Add("--delete-config", strings.Join(in.Unset, ","))
	}
	return line
}
