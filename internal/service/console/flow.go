package console

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/connpool"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

func (t *routeTable) dataFlow() {
	t.tag = "topics"
	t.get("/clusters/{cluster}/data-flow", "getDataFlow", "List the clients that write and read each topic, with their rates and lag.",
		withQuery((*call).dataFlow))
}

// dataFlow asks the brokers which topics are in use, unless the query names one. It then asks for the clients of one page of topics or,
// for a graph, of up to maxGraphTopics.
func (c *call) dataFlow(query view.DataFlowQuery) (result view.DataFlow, err error) {
	search := adminapi.FlowSearch{Search: strings.ToLower(strings.TrimSpace(query.Search))}
	if len(search.Search) > adminapi.MaxFlowSearchBytes {
		return result, failure.Invalid("q", "The search text is too long.")
	}

	cluster := c.cluster
	meta, err := cluster.Metadata(c)
	if err != nil {
		return result, err
	}

	groups, ends, err := c.LatestGroups()
	if err != nil || groups.Incomplete {
		result.Warnings = append(result.Warnings, "Some groups may be missing, because their coordinator did not respond.")
	}

	survey := &flowSurvey{cluster: cluster, brokers: meta.Brokers, errs: make([]error, len(meta.Brokers))}
	builder := flowBuilder{groups: groups, ends: ends, readers: readersByTopic(groups, ends),
		search: search.Search, finding: cluster.GroupFinding}
	fresh := cluster.Freshness()
	builder.markStale = func(s *sampler.Group, row *manage.GroupRow) { markGroupRow(fresh, s, row) }

	var rows []manage.TopicRow
	if query.Topic == "" {
		topics, _ := matchingTopics(meta, view.TopicQuery{Internal: query.Internal})
		used := queryBrokers[adminapi.FlowTopics](c, survey, adminapi.FlowTopicsOperation, search)
		if builder.search != "" && slices.ContainsFunc(used, func(r *adminapi.FlowTopics) bool { return r.Overflow }) {
			result.Warnings = append(result.Warnings, "The search may miss clients, because there are more than the brokers can track.")
		}
		rows = builder.selectTopics(cluster.describeTopics(topics), used, query)
	} else if t := meta.Topics[query.Topic]; t != nil {
		rows = cluster.describeTopics([]*clusterinfo.Topic{t})
	}

	const defaultLimit = 20
	result.Matched = len(rows)
	if query.Graph {
		rows, _ = firstOf(rows, maxGraphTopics)
	} else {
		rows = pageOf(rows, query.Offset, min(cmp.Or(max(query.Limit, 0), defaultLimit), adminapi.MaxFlowTopics))
	}

	unattributed, err := c.addFlows(&result, &builder, survey, rows)
	if err != nil {
		return view.DataFlow{}, err
	}
	if unattributed {
		result.Warnings = append(result.Warnings,
			"Some of your clients may be missing, because there are more clients than the brokers can track.")
	}

	// A graph has links in place of the clients and groups of each topic.
	if query.Graph {
		apps, sources := applicationsOf(groups), deadLetterSources(groups)
		for i, t := range result.Topics {
			links := apps.links(&t)
			if len(sources[t.Topic.Name]) > 0 && !slices.ContainsFunc(links, writtenByBrokers) { // an idle dead-letter topic
				links = append(links, view.FlowLink{
					Topic: t.Topic.Name, Writes: true, ClientIDs: []string{wire.NodeClientPrefix}, Trend: sampler.TrendUnknown,
				})
			}
			result.Links = append(result.Links, apps.attributeDeadLetters(links, sources)...)
			result.Topics[i] = view.TopicFlow{Topic: t.Topic, Written: t.Written, OmittedGroups: t.OmittedGroups}
		}
	}

	// The feature is unsupported if every broker has failed, and at least one because it lacks the operation.
	result.Unsupported = !slices.Contains(survey.errs, nil) && slices.ContainsFunc(survey.errs, adminapi.IsUnsupported)
	if !result.Unsupported {
		result.Warnings = append(survey.warnings(), result.Warnings...)
	}
	return result, nil
}

// deadLetterSources returns the share groups by their dead-letter topics.
func deadLetterSources(groups *sampler.Groups) map[string][]string {
	if groups == nil {
		return nil
	}

	sources := map[string][]string{}
	for _, name := range groups.Names {
		if topic := groups.Groups[name].DeadLetterTopic(); topic != "" {
			sources[topic] = append(sources[topic], name)
		}
	}
	return sources
}

// addFlows asks the brokers for the clients of the topics, in batches. It reports whether a caller who sees only their own clients may
// be missing some, because a broker has counted traffic without a user.
func (c *call) addFlows(
	result *view.DataFlow, builder *flowBuilder, survey *flowSurvey, rows []manage.TopicRow,
) (unattributed bool, err error) {
	for batch := range slices.Chunk(rows, adminapi.MaxFlowTopics) {
		query := adminapi.FlowQuery{FlowSearch: adminapi.FlowSearch{Search: builder.search}}
		for _, row := range batch {
			query.Topics = append(query.Topics, row.Name)
		}

		builder.reports = queryBrokers[adminapi.Flows](c, survey, adminapi.FlowClientsOperation, query)
		builder.complete = len(builder.reports) == len(survey.brokers)
		if builder.complete {
			c.cluster.addPolicies(c, batch)
		}

		for _, row := range batch {
			t := builder.topic(row, adminapi.MaxFlows/len(batch))
			if err := c.memory.add(flowBytes(&t)); err != nil {
				return false, err
			}
			result.Topics = append(result.Topics, t)
		}

		for _, r := range builder.reports {
			result.Restricted = result.Restricted || r.Restricted
			unattributed = unattributed || r.Unattributed
		}
	}
	return unattributed, nil
}

// flowBytes estimates the memory that the response for a topic needs.
func flowBytes(t *view.TopicFlow) int64 {
	const rowBytes = 1 << 10
	n := rowBytes * (len(t.Producers) + len(t.Consumers))
	for _, g := range t.Groups {
		n += len(g.Name) + rowBytes*(1+len(g.Clients))
	}
	return int64(n)
}

// flowSurvey remembers which brokers have failed, so that a request waits for each at most once.
type flowSurvey struct {
	cluster *cluster
	brokers []clusterinfo.Broker
	errs    []error // by index in brokers
}

// queryBrokers runs an operation on the brokers that have not failed yet, and returns the successful results.
func queryBrokers[T any](ctx context.Context, survey *flowSurvey, operation string, arguments any) []*T {
	const timeout = 2 * time.Second
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	results := make([]*T, len(survey.brokers))
	var calls sync.WaitGroup
	for i, b := range survey.brokers {
		if !b.Online {
			survey.errs[i] = wire.BrokerNotAvailable
		}
		if survey.errs[i] == nil {
			calls.Go(func() {
				results[i], survey.errs[i] = connpool.CallBroker[T](ctx, survey.cluster.Pool, b, operation, arguments)
			})
		}
	}
	calls.Wait()
	return slices.DeleteFunc(results, func(r *T) bool { return r == nil })
}

// warnings returns a sentence that names the brokers whose clients are missing, if there are any.
func (s *flowSurvey) warnings() []string {
	var ids []int32
	for i, err := range s.errs {
		if err != nil {
			ids = append(ids, s.brokers[i].ID)
		}
	}
	if len(ids) == 0 {
		return nil
	}
	return []string{"The clients of " + wording.Nodes("broker", ids) + " are missing (no response), so rates may be too low."}
}
