package console

import (
	"cmp"
	"context"
	"encoding/csv"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// listTopics returns a page of topics from cached data. The cleanup policies of the listed topics, and the check of whether their
// record counts are exact, may require requests to the cluster.
func (c *call) listTopics(query view.TopicQuery) (view.TopicPage, error) {
	cluster := c.cluster
	meta, err := cluster.Metadata(c)
	if err != nil {
		return view.TopicPage{}, err
	}

	cluster.AwaitSamples(c)
	topics, total := matchingTopics(meta, query)
	page := view.TopicPage{Total: total, Matched: len(topics), AsOf: jsontype.Millis(meta.At.UnixMilli())}

	if query.Sort == "" || query.Sort == "name" { // only the rows of the page are needed
		if query.Desc {
			slices.Reverse(topics)
		}
		page.Topics = cluster.describeTopics(pageOf(topics, query.Offset, query.Limit))
	} else {
		rows := cluster.describeTopics(topics)
		sortTopics(rows, query.Sort, query.Desc)
		page.Topics = pageOf(rows, query.Offset, query.Limit)
	}

	cluster.addPolicies(c, page.Topics)
	return page, nil
}

// pageOf returns a page of a list.
func pageOf[T any](list []T, offset, limit int) []T {
	if limit <= 0 || limit > pageSize {
		limit = min(100, pageSize)
	}
	offset = min(max(0, offset), len(list))
	return list[offset:min(len(list), offset+limit)]
}

// matchingTopics returns the topics that match a query, sorted by name, and their number without the search and health filters.
func matchingTopics(m *clusterinfo.Metadata, q view.TopicQuery) (topics []*clusterinfo.Topic, total int) {
	words := strings.Fields(strings.ToLower(q.Search))
	for _, name := range m.Names {
		t := m.Topics[name]
		if t.IsInternal() && !q.Internal {
			continue
		}
		total++
		if containsAll(name, words) && (q.Health != "problem" || t.UnderReplicated > 0 || t.Offline > 0) {
			topics = append(topics, t)
		}
	}
	return topics, total
}

// topicRows returns the rows of all topics that match a query, in its order, and the total from matchingTopics.
func (k *cluster) topicRows(m *clusterinfo.Metadata, q view.TopicQuery) (rows []manage.TopicRow, total int) {
	topics, total := matchingTopics(m, q)
	rows = k.describeTopics(topics)
	sortTopics(rows, q.Sort, q.Desc)
	return rows, total
}

// describeTopics returns a row for each topic, from cached samples.
func (k *cluster) describeTopics(topics []*clusterinfo.Topic) []manage.TopicRow {
	e, d, g := k.Ends.Newest.Load(), k.LogDirs.Newest.Load(), k.Groups.Newest.Load()
	readers, fresh := readersByTopic(g, e), k.Freshness()
	rows := make([]manage.TopicRow, len(topics))
	for i, t := range topics {
		rows[i] = manage.NewTopicRow(t, e, d, readers)
		markTopicRow(fresh, t, &rows[i])
	}
	return rows
}

// containsAll reports whether text contains each of the words, which must be in lower case.
func containsAll(text string, words []string) bool {
	if len(words) == 0 {
		return true
	}

	text = strings.ToLower(text)
	return !slices.ContainsFunc(words, func(w string) bool { return !strings.Contains(text, w) })
}

// readersByTopic returns the groups that use each topic, and the largest of their lags in it. groups may be nil.
func readersByTopic(groups *sampler.Groups, ends *sampler.Ends) map[string]*manage.TopicReaders {
	all := map[string]*manage.TopicReaders{}
	if groups == nil {
		return all
	}
	for _, name := range groups.Names {
		group := groups.Groups[name]

		lags := map[string]int64{}
		for _, topic := range group.Topics() {
			lags[topic] = 0
		}
		for p, c := range group.Commits {
			if l, ok := c.Lag(ends.Get(p.Topic, p.Partition)); ok {
				lags[p.Topic] += l
			}
		}

		for topic, lag := range lags {
			r := all[topic]
			if r == nil {
				r = &manage.TopicReaders{}
				all[topic] = r
			}
			r.Names = append(r.Names, name)
			r.Lag = max(r.Lag, lag)
		}
	}
	return all
}

// sortTopics sorts by a column, and then by name.
func sortTopics(rows []manage.TopicRow, by view.TopicSort, desc bool) {
	var column func(a, b manage.TopicRow) int
	switch by {
	case "partitions":
		column = func(a, b manage.TopicRow) int { return cmp.Compare(a.Partitions, b.Partitions) }
	case "replicationFactor":
		column = func(a, b manage.TopicRow) int { return cmp.Compare(a.ReplicationFactor, b.ReplicationFactor) }
	case "records":
		column = func(a, b manage.TopicRow) int { return cmp.Compare(a.Records, b.Records) }
	case "bytes":
		column = func(a, b manage.TopicRow) int { return cmp.Compare(a.Bytes, b.Bytes) }
	case "in":
		column = func(a, b manage.TopicRow) int { return cmp.Compare(a.In, b.In) }
	case "groups":
		column = func(a, b manage.TopicRow) int { return cmp.Compare(a.Groups, b.Groups) }
	case "lag":
		column = func(a, b manage.TopicRow) int { return cmp.Compare(a.Lag, b.Lag) }
	case "health":
		column = func(a, b manage.TopicRow) int {
			return cmp.Or(cmp.Compare(a.Offline, b.Offline), cmp.Compare(a.UnderReplicated, b.UnderReplicated))
		}
	default:
		if desc {
			slices.Reverse(rows)
		}
		return // the rows are already sorted by name
	}

	slices.SortStableFunc(rows, func(a, b manage.TopicRow) int {
		if desc {
			return column(b, a)
		}
		return column(a, b)
	})
}

func (c *call) exportTopics(query view.TopicQuery) error {
	m, err := c.cluster.Metadata(c)
	if err != nil {
		return err
	}
	rows, _ := c.cluster.topicRows(m, query)

	w := c.newCSV("topics")
	// Errors of the writer are sticky, and are discarded below.
	_ = w.Write([]string{
		"topic", "partitions", "replication factor", "under-replicated", "offline", "records", "bytes", "records per second", "groups", "lag",
	})
	for _, r := range rows {
		_ = w.Write([]string{safeCell(r.Name), text(r.Partitions), text(r.ReplicationFactor), text(r.UnderReplicated), text(r.Offline),
			text(r.Records), text(r.Bytes), text(r.In), text(r.Groups), text(r.Lag)})
	}
	w.Flush()
	return ignoreDisconnect(w.Error())
}

// newCSV starts a response that the browser saves as a CSV file.
func (c *call) newCSV(name string) *csv.Writer {
	h := c.w.Header()
	h.Set("Content-Type", "text/csv; charset=utf-8")
	h.Set("Content-Disposition", attachment(name+".csv"))
	return csv.NewWriter(c.w)
}

// addPolicies sets the cleanup policy and the retention of each row, and whether its record count is exact.
func (k *cluster) addPolicies(ctx context.Context, rows []manage.TopicRow) {
	names := make([]string, len(rows))
	for i, r := range rows {
		names[i] = r.Name
	}

	known := k.TopicConfigs.Get(ctx, k.Now(), names)
	for i, r := range rows {
		rows[i].CleanupPolicy, rows[i].RetentionMs = known[r.Name].Cleanup, known[r.Name].RetentionMs
	}
	k.markExactCounts(ctx, rows)
}
