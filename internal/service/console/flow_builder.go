package console

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// flowBuilder joins the brokers' reports with the groups.
type flowBuilder struct {
	groups    *sampler.Groups // may be nil
	finding   func(*sampler.Group, sampler.Scope) string
	ends      *sampler.Ends
	readers   map[string]*manage.TopicReaders
	markStale func(*sampler.Group, *manage.GroupRow)
	search    string // in lower case
	reports   []*adminapi.Flows
	complete  bool // every broker has reported
}

// matches reports whether one of the texts contains the search text.
func (b *flowBuilder) matches(texts ...string) bool {
	return slices.ContainsFunc(texts, func(s string) bool { return strings.Contains(strings.ToLower(s), b.search) })
}

// groupMatches reports whether the search text is in a group's name, or in the client ID or host of one of its members.
func (b *flowBuilder) groupMatches(name string) bool {
	return b.matches(name) || slices.ContainsFunc(b.groups.Groups[name].Members, func(m sampler.Member) bool {
		return b.matches(m.ClientID, memberHost(m))
	})
}

func (b *flowBuilder) groupNames(topic string) []string {
	if r := b.readers[topic]; r != nil {
		return r.Names
	}
	return nil
}

// selectTopics filters and orders rows that are sorted by name.
func (b *flowBuilder) selectTopics(rows []manage.TopicRow, reports []*adminapi.FlowTopics, query view.DataFlowQuery) []manage.TopicRow {
	traffic := map[string]int64{} // positive if the topic has a matching client
	for _, r := range reports {
		for topic, n := range r.Bytes {
			// The sum starts at 1, so 1 means that there are clients but no bytes.
			traffic[topic] = max(traffic[topic], 1) + n
		}
	}

	rows = slices.DeleteFunc(rows, func(t manage.TopicRow) bool {
		return traffic[t.Name] == 0 && !b.matches(t.Name) && !slices.ContainsFunc(b.groupNames(t.Name), b.groupMatches)
	})

	// By default, topics with traffic come first, then those with idle clients, and then those with groups.
	activity := func(t manage.TopicRow) int {
		switch {
		case t.In > 0 || traffic[t.Name] > 1:
			return 0
		case traffic[t.Name] > 0:
			return 1
		case t.Groups > 0:
			return 2
		}
		return 3
	}
	if query.Graph {
		rows = slices.DeleteFunc(rows, func(t manage.TopicRow) bool { return t.In <= 0 && traffic[t.Name] == 0 && t.Groups == 0 })
	}

	slices.SortStableFunc(rows, func(x, y manage.TopicRow) int {
		switch query.Sort {
		case "traffic":
			return cmp.Or(cmp.Compare(y.In, x.In), cmp.Compare(traffic[y.Name], traffic[x.Name]))
		case "lag":
			return cmp.Compare(y.Lag, x.Lag)
		}
		return cmp.Compare(activity(x), activity(y))
	})
	return rows
}

// flowPart is what one broker has counted for a client.
type flowPart struct {
	adminapi.Flow
	windowMs int64
	report   int // index in flowBuilder.reports
}

// flowRate adds up rates. All parts use the age of the oldest, because a client that has just moved to another broker would
// otherwise count in full on both.
func flowRate(parts []flowPart) *view.FlowRate {
	const minAgeMs = 3000 // keeps the first request from looking like a high rate
	ageMs := int64(minAgeMs)
	for _, p := range parts {
		ageMs = max(ageMs, p.AgeMs)
	}

	var rate view.FlowRate
	for _, p := range parts {
		seconds := float64(min(ageMs, max(p.windowMs, minAgeMs))) / 1000
		rate.Records += float64(p.Records) / seconds
		rate.Bytes += float64(p.Bytes) / seconds
	}
	return &rate
}

// client adds up the parts of one client. all holds the parts of every client of the topic.
func (b *flowBuilder) client(parts []flowPart, all map[adminapi.FlowClient][]flowPart) view.FlowClient {
	first := parts[0]
	client := view.FlowClient{
		ClientID: first.ClientID, Principal: first.Principal, Host: first.Host, Combined: first.Combined,
		Library: strings.TrimSpace(first.SoftwareName + " " + first.SoftwareVersion), Rate: flowRate(parts),
		IdleMs:  jsontype.Millis(first.IdleMs),
		Console: first.API == adminapi.FlowFetch && first.ClientID == adminapi.ConsoleClientID,
	}
	client.Partial = !b.complete || (first.Combined == "" && mayHaveOverflowed(parts, all))

	lag, known := int64(0), !client.Partial
	for _, p := range parts {
		client.IdleMs = min(client.IdleMs, jsontype.Millis(p.IdleMs))
		lag += p.Lag
		known = known && p.Lag >= 0
		client.LagPartitions += p.LagPartitions
	}
	if known && client.LagPartitions > 0 {
		client.Lag = new(jsontype.Int64(lag))
	}
	return client
}

// outpaces reports whether a consumer has been fetching far more than the topic receives. The minimum age excuses a short read
// of old records.
func outpaces(parts []flowPart, writtenPerSecond float64) bool {
	const factor, minRecordsPerSecond, minAgeMs = 5, 10, 30_000
	established := slices.ContainsFunc(parts, func(p flowPart) bool { return p.AgeMs >= minAgeMs })
	return established && flowRate(parts).Records > max(factor*writtenPerSecond, minRecordsPerSecond)
}

// mayHaveOverflowed reports whether a broker that does not list a client has a sum that could include it.
func mayHaveOverflowed(parts []flowPart, all map[adminapi.FlowClient][]flowPart) bool {
	sums := func(principal, host string) []flowPart {
		return all[adminapi.FlowClient{API: parts[0].API, Principal: principal, Host: host, Combined: adminapi.FlowOverflow}]
	}

	for _, sum := range slices.Concat(sums("", ""), sums(parts[0].Principal, ""), sums(parts[0].Principal, parts[0].Host)) {
		if !slices.ContainsFunc(parts, func(p flowPart) bool { return p.report == sum.report }) {
			return true
		}
	}
	return false
}

// memberHost converts a member's host from Java's format, such as /0:0:0:0:0:0:0:1, to that of a flow.
func memberHost(m sampler.Member) string {
	host := strings.TrimPrefix(m.Host, "/")
	if ip, err := netip.ParseAddr(host); err == nil {
		return ip.Unmap().String()
	}
	return host
}

// memberKey is all that connects a fetch to a group, because Fetch requests do not name one.
type memberKey struct{ api, clientID, host string }

// topic describes a topic with at most about limit groups, and as many of their clients.
func (b *flowBuilder) topic(row manage.TopicRow, limit int) view.TopicFlow {
	topic := view.TopicFlow{Topic: row}

	byClient := map[adminapi.FlowClient][]flowPart{}
	var written []flowPart
	for i, r := range b.reports {
		for _, f := range r.Topics[row.Name] {
			part := flowPart{Flow: f, windowMs: r.WindowMs, report: i}
			byClient[f.FlowClient] = append(byClient[f.FlowClient], part)
			if f.API == adminapi.FlowProduce {
				written = append(written, part)
			}
		}
	}

	if b.complete {
		topic.Written = flowRate(written)
	}

	// Consumers that may belong to a group are set aside. Those that no group claims are listed on their own.
	consumers := map[memberKey][]view.FlowClient{}
	for c, parts := range byClient {
		client := b.client(parts, byClient)
		switch key := (memberKey{c.API, c.ClientID, c.Host}); {
		case c.API == adminapi.FlowProduce:
			topic.Producers = append(topic.Producers, client)
		case c.Combined != "":
			topic.Consumers = append(topic.Consumers, client)
		default:
			client.Rereading = b.complete && outpaces(parts, max(row.In, topic.Written.Records))
			consumers[key] = append(consumers[key], client)
		}
	}

	claims := b.addGroups(&topic, consumers, limit)
	for key, clients := range consumers {
		if claims[key] == 0 {
			topic.Consumers = append(topic.Consumers, clients...)
		}
	}

	b.sortClients(topic.Producers)
	b.sortClients(topic.Consumers)
	return topic
}

// addGroups lists the groups of a topic, and returns the number of groups that have a member with each key.
func (b *flowBuilder) addGroups(topic *view.TopicFlow, consumers map[memberKey][]view.FlowClient, limit int) map[memberKey]int {
	claims := map[memberKey]int{}
	members := map[string]map[memberKey]int{} // by group
	matching := map[string]bool{}             // whether each group matches the search
	hosts := map[string][]string{}
	for key := range consumers {
		hosts[key.clientID] = append(hosts[key.clientID], key.host)
	}

	for _, name := range b.groupNames(topic.Topic.Name) {
		s := b.groups.Groups[name]
		topic.Groups = append(topic.Groups, b.group(s, topic.Topic.Name))
		members[name], matching[name] = topicMembers(s, topic.Topic.Name, hosts), b.groupMatches(name)
		for key := range members[name] {
			claims[key]++
		}
	}

	slices.SortStableFunc(topic.Groups, func(x, y view.FlowGroup) int {
		return cmp.Or(trueFirst(matching[x.Name], matching[y.Name]), trueFirst(len(members[x.Name]) > 0, len(members[y.Name]) > 0))
	})
	topic.Groups, topic.OmittedGroups = firstOf(topic.Groups, limit)

	for i := range topic.Groups {
		group := &topic.Groups[i]
		for key, n := range members[group.Name] {
			if len(consumers[key]) == 0 {
				group.Clients = append(group.Clients, view.FlowClient{ClientID: key.clientID, Host: key.host, Members: n})
			}
			for _, c := range consumers[key] {
				// The traffic is shared if it could belong to several groups, or if the key fits several clients.
				c.Shared = claims[key] > 1 || len(consumers[key]) > 1
				c.Members, c.Lag = n, nil
				// A group that is catching up commits what it fetches.
				c.Rereading = c.Rereading && !c.Shared && group.Committed >= 0 && group.Committed < c.Rate.Records/2
				group.Clients = append(group.Clients, c)
			}
		}
		b.sortClients(group.Clients)
		group.Clients, group.OmittedClients = firstOf(group.Clients, limit/len(topic.Groups))
	}
	return claims
}

// group describes a group's progress in a topic, without its clients.
func (b *flowBuilder) group(group *sampler.Group, topic string) view.FlowGroup {
	scope := sampler.Scope{Topic: topic}
	row := manage.GroupRow{Lag: jsontype.Int64(group.Lag(b.ends, scope)), Trend: group.Trend(scope)}
	b.markStale(group, &row)
	result := view.FlowGroup{Name: group.Name, Type: group.Kind, State: group.State, Lag: row.Lag, StaleSince: row.StaleSince,
		Trend: row.Trend, Finding: b.finding(group, scope)}

	for p, commit := range group.Commits {
		if p.Topic == topic {
			result.Committed += commit.Out
		}
	}

	if result.StaleSince != nil {
		result.Committed = -1
	}
	return result
}

// topicMembers counts the members of a group that may be reading a topic. hosts lists where each client ID fetches from.
func topicMembers(group *sampler.Group, topic string, hosts map[string][]string) map[memberKey]int {
	api, members := adminapi.FlowFetch, map[memberKey]int{}
	if group.Kind == sampler.KindShare {
		api = adminapi.FlowShareFetch
	}

	for _, member := range group.Members {
		assigned := slices.ContainsFunc(member.Assigned, func(p clusterinfo.TopicPartition) bool { return p.Topic == topic })
		// Until a classic group is stable, its members are described without assignments and subscriptions.
		rebalancing := group.State != "Stable" && len(member.Assigned)+len(member.Subscribed) == 0
		if assigned || rebalancing || slices.Contains(member.Subscribed, topic) {
			key := memberKey{api, adminapi.ClipFlowText(member.ClientID), memberHost(member)}
			if seen := hosts[key.clientID]; member.Instance != "" && len(seen) == 1 {
				key.host = seen[0] // a static member that has restarted elsewhere is described with its first host
			}
			members[key]++
		}
	}
	return members
}

// sortClients puts search results, sums and active clients first. It ignores the rates, so that rows do not jump around.
func (b *flowBuilder) sortClients(all []view.FlowClient) {
	matches := func(c view.FlowClient) bool {
		return b.search != "" && b.matches(c.ClientID, c.Principal, c.Host, c.Library)
	}
	active := func(c view.FlowClient) bool { return c.Rate != nil && c.Rate.Bytes > 0 }
	slices.SortFunc(all, func(x, y view.FlowClient) int {
		return cmp.Or(trueFirst(matches(x), matches(y)), trueFirst(!x.Console, !y.Console), cmp.Compare(y.Combined, x.Combined),
			trueFirst(active(x), active(y)), cmp.Compare(x.ClientID, y.ClientID), cmp.Compare(x.Host, y.Host),
			cmp.Compare(x.Principal, y.Principal), cmp.Compare(x.Library, y.Library))
	})
}

// trueFirst is a comparison function that sorts true before false.
func trueFirst(x, y bool) int {
	switch {
	case x == y:
		return 0
	case x:
		return -1
	}
	return 1
}

// firstOf returns at most limit items, and the number of the others.
func firstOf[T any](all []T, limit int) (first []T, omitted int) {
	n := min(len(all), limit)
	return all[:n], len(all) - n
}
