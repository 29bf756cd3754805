package console

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

func (c *call) listGroups(query view.GroupQuery) (view.GroupPage, error) {
	cluster := c.cluster
	groups, ends, err := c.LatestGroups()
	if err != nil {
		return view.GroupPage{}, err
	}

	rows, states := cluster.groupRows(groups, ends, query)
	// Time lags are expensive. They are computed before the page is selected only if the order depends on them.
	if query.Sort == "timeBehind" {
		c.addTimesBehind(cluster, groups, rows)
	}
	sortGroups(rows, query.Sort, query.Desc)

	page := view.GroupPage{Total: countUserGroups(groups), Matched: len(rows), States: states, AsOf: jsontype.Millis(groups.At.UnixMilli())}
	page.Groups = pageOf(rows, query.Offset, query.Limit)
	shown := c.refreshRows(cluster, groups, ends, page.Groups)
	if query.Sort != "timeBehind" {
		c.addTimesBehind(cluster, shown, page.Groups)
	}
	c.addSparklines(cluster, page.Groups)
	return page, nil
}

// countUserGroups leaves out the internal group of the table writers.
func countUserGroups(g *sampler.Groups) int {
	if g.Get(adminapi.TableGroup) != nil {
		return len(g.Names) - 1
	}
	return len(g.Names)
}

// refreshRows brings the rows of one page up to date, and returns their groups.
func (c *call) refreshRows(cluster *cluster, groups *sampler.Groups, ends *sampler.Ends, rows []manage.GroupRow) *sampler.Groups {
	var names []string
	for _, row := range rows {
		names = append(names, row.Name)
	}

	shown, fresh := cluster.CurrentGroups(c, groups, names...), cluster.Freshness()
	for i, name := range names {
		if s := shown.Get(name); s != groups.Get(name) {
			rows[i] = cluster.GroupRow(s, ends)
			markGroupRow(fresh, s, &rows[i])
		}
	}
	return shown
}

// topicGroups returns the groups that use a topic, with their lag in it.
func (c *call) topicGroups(query view.GroupQuery) (view.GroupPage, error) {
	cluster, _, topic, err := c.findTopic()
	if err != nil {
		return view.GroupPage{}, err
	}

	groups, ends, err := c.LatestGroups()
	if err != nil {
		return view.GroupPage{}, err
	}

	query.Topic = topic.Name
	rows, states := cluster.groupRows(groups, ends, query)
	first := rows[:min(len(rows), pageSize)]
	shown := c.refreshRows(cluster, groups, ends, first)

	for i, row := range rows {
		if row.Lag >= 0 {
			rows[i].Lag = jsontype.Int64(cmp.Or(shown.Get(row.Name), groups.Get(row.Name)).Lag(ends, sampler.Scope{Topic: topic.Name}))
		}
	}

	c.addTimesBehind(cluster, shown, first)
	sortGroups(rows, query.Sort, query.Desc)
	return view.GroupPage{Total: len(rows), Matched: len(rows), States: states, AsOf: jsontype.Millis(groups.At.UnixMilli()),
		Groups: pageOf(rows, query.Offset, query.Limit)}, nil
}

// groupRows returns the groups that match, sorted by name, and the states of all groups.
func (k *cluster) groupRows(groups *sampler.Groups, ends *sampler.Ends, query view.GroupQuery) (rows []manage.GroupRow, states []string) {
	words, fresh := strings.Fields(strings.ToLower(query.Search)), k.Freshness()
	for _, name := range groups.Names {
		group := groups.Groups[name]
		if name == adminapi.TableGroup && query.Search == "" && query.Topic == "" {
			continue
		}

		if group.State != "" && !slices.Contains(states, group.State) {
			states = append(states, group.State)
		}

		topics := group.Topics()
		late := query.State == "late" && strings.HasPrefix(k.GroupFinding(group, sampler.AllTopics), "late")
		inState := query.State == "" || strings.EqualFold(query.State, group.State) || late
		ofType := query.Type == "" || query.Type == group.Kind
		usesTopic := query.Topic == "" || slices.Contains(topics, query.Topic)
		if !containsAll(name, words) || !inState || !ofType || !usesTopic {
			continue
		}

		row := k.GroupRow(group, ends)
		row.Topics = len(topics)
		markGroupRow(fresh, group, &row)
		rows = append(rows, row)
	}
	slices.Sort(states)
	return rows, states
}

func sortGroups(rows []manage.GroupRow, by view.GroupSort, desc bool) {
	millis := func(ms *jsontype.Millis) jsontype.Millis { return *cmp.Or(ms, new(jsontype.Millis(-1))) }
	column := func(a, b manage.GroupRow) int {
		switch by {
		case "state":
			return cmp.Compare(a.State, b.State)
		case "type":
			return cmp.Compare(cmp.Or(a.Type, a.Protocol), cmp.Or(b.Type, b.Protocol))
		case "members":
			return cmp.Compare(a.Members, b.Members)
		case "topics":
			return cmp.Compare(a.Topics, b.Topics)
		case "lag":
			return cmp.Compare(a.Lag, b.Lag)
		case "timeBehind":
			return cmp.Compare(millis(a.TimeBehind), millis(b.TimeBehind))
		}
		return cmp.Compare(a.Name, b.Name)
	}

	slices.SortStableFunc(rows, func(a, b manage.GroupRow) int {
		if desc {
			return column(b, a)
		}
		return column(a, b)
	})
}

// maxTimedGroups is the maximum number of listed groups for which the time lag is computed. Each one requires fetching
// a record.
const maxTimedGroups = 100

// addTimesBehind sets the time lag of each row: the age of the next record in the partition with the largest lag.
func (c *call) addTimesBehind(cluster *cluster, g *sampler.Groups, rows []manage.GroupRow) {
	var behind []string
	for _, r := range rows {
		if r.Lag > 0 && r.StaleSince == nil && len(behind) < maxTimedGroups {
			behind = append(behind, r.Name)
		}
	}

	ages := c.timesBehind(cluster, g, behind)
	for i, r := range rows {
		if age, ok := ages[r.Name]; ok {
			rows[i].TimeBehind = &age
		} else if r.Lag == 0 && r.StaleSince == nil {
			zero := jsontype.Millis(0)
			rows[i].TimeBehind = &zero
		}
	}
}

// timesBehind returns the age of the next record that each group will read, in the partition
// with the largest lag.
func (c *call) timesBehind(cluster *cluster, groups *sampler.Groups, names []string) map[string]jsontype.Millis {
	ends := cluster.Ends.Newest.Load()

	worst := map[string]clusterinfo.TopicPartition{}
	for _, name := range names {
		s := groups.Groups[name]
		most := int64(0)
		for p, commit := range s.Commits {
			if l, ok := commit.Lag(ends.Get(p.Topic, p.Partition)); ok && l > most {
				most = l
				worst[name] = p
			}
		}
	}

	ctx, cancel := context.WithTimeout(c, time.Second)
	defer cancel()
	times := map[string]jsontype.Millis{}
	for len(worst) > 0 { // a round reads one offset per partition, but groups can be at different ones
		want := map[clusterinfo.TopicPartition]int64{}
		for name, p := range worst {
			want[p] = groups.Groups[name].Commits[p].Offset
		}

		ages := cluster.RecordAges(ctx, want)
		for name, p := range worst {
			if want[p] != groups.Groups[name].Commits[p].Offset { // its offset is read in a later round
				continue
			}
			delete(worst, name)
			if age, ok := ages[p]; ok {
				times[name] = age
			}
		}
	}
	return times
}

func (c *call) exportGroups(query view.GroupQuery) error {
	g, e, err := c.LatestGroups()
	if err != nil {
		return err
	}

	rows, _ := c.cluster.groupRows(g, e, query)
	sortGroups(rows, query.Sort, query.Desc)

	w := c.newCSV("groups")
	// Errors of the writer are sticky, and are discarded below.
	_ = w.Write([]string{"group", "type", "state", "protocol", "coordinator", "members", "topics", "lag"})
	for _, r := range rows {
		_ = w.Write([]string{
			safeCell(r.Name), r.Type, r.State, safeCell(r.Protocol), text(r.Coordinator), text(r.Members), text(r.Topics), text(r.Lag),
		})
	}
	w.Flush()
	return ignoreDisconnect(w.Error())
}
