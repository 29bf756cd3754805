package console

import (
	"regexp"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// maxGraphTopics limits a graph to 20 requests for each broker.
const maxGraphTopics = 20 * adminapi.MaxFlowTopics

var (
	// defaultClientID matches the IDs that libraries and tools choose, which say nothing about the application.
	defaultClientID = regexp.MustCompile(`^(|(producer|consumer)(-\d+)?|consumer-.+|rdkafka|sarama|kgo|kafkajs|kcat|ruby-kafka|karafka|` +
		`waterdrop|console-(share-)?(producer|consumer)|perf-(producer|(share-)?consumer)-client(-\d+)?|` +
		`brolga-(cli|console|http-proxy|mirror-tool)|(kafka-python|aiokafka|faststream|faust)-.+)$`)
	// instanceSuffix matches what distinguishes the clients of one application: numbers, UUIDs, roles, the names that Kubernetes
	// gives to pods, and the threads of Kafka Streams.
	instanceSuffix = regexp.MustCompile(`([-_.](\d+|[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|producer|consumer|` +
		`[b-df-hj-np-tv-xz2-9]{8,10}-[b-df-hj-np-tv-xz2-9]{5}|(Global)?StreamThread.*))+$`)
)

// clientStem returns the part of a client ID that names its application, or "" if there is none.
func clientStem(id string) string {
	if defaultClientID.MatchString(id) {
		return ""
	}
	return instanceSuffix.ReplaceAllString(id, "")
}

// applications maps group IDs, and the stems of their members' client IDs, to the names of applications.
type applications map[string]string

// applicationsOf names each group's application after the group, unless all members have another name in common.
func applicationsOf(groups *sampler.Groups) applications {
	apps := applications{}
	if groups == nil {
		return apps
	}

	for _, name := range groups.Names {
		var stems []string
		for _, m := range groups.Groups[name].Members {
			stem := clientStem(adminapi.ClipFlowText(m.ClientID))
			if strings.HasPrefix(m.ClientID, name) {
				stem = ""
			}
			stems = append(stems, stem)
		}

		// Compact leaves one stem only if all are equal.
		app := name
		if stems = slices.Compact(stems); len(stems) == 1 && stems[0] != "" {
			app = stems[0]
		}

		if _, named := apps[app]; !named {
			apps[app] = app
		}
		apps[name] = app
	}
	return apps
}

// ofClient returns the application of a client outside a group, or "" if its ID does not identify one.
func (apps applications) ofClient(id string) string {
	if clientStem(id) == "" {
		return ""
	}
	if strings.HasPrefix(id, wire.NodeClientPrefix) { // such as the brokers that write a share group's dead letters
		return "brolga"
	}

	id = strings.TrimPrefix(id, "producer-") // Java's default ID for a transactional producer continues with the transactional ID
	stem := clientStem(id)
	// The whole ID is tried first, and then ever shorter prefixes that end at a separator.
	for end := len(id); end > 0; end = strings.LastIndexAny(id[:end], "-_.") {
		// A mere prefix is weak evidence: it does not lead to an application with a different name.
		if app, ok := apps[id[:end]]; ok && (end >= len(stem) || app == id[:end]) {
			return app
		}
	}
	return stem
}

// links returns the edges between a topic and its applications. The console and the table writers are not applications.
func (apps applications) links(topic *view.TopicFlow) []view.FlowLink {
	links := slices.Concat(apps.clientLinks(topic.Topic.Name, topic.Producers, true),
		apps.clientLinks(topic.Topic.Name, topic.Consumers, false))
	for _, group := range topic.Groups {
		if group.Name == adminapi.TableGroup {
			continue
		}

		link := view.FlowLink{Application: apps[group.Name], Topic: topic.Topic.Name, Group: group.Name, Lag: &group.Lag, Trend: group.Trend}
		measured := len(group.Clients) > 0 && group.OmittedClients == 0
		for _, c := range group.Clients {
			addClient(&link, c)
			measured = measured && c.Rate != nil && !c.Shared && !c.Partial
		}

		// Unless the traffic of all its clients can be attributed to the group, the link has the commit rate.
		if !measured {
			link.Records, link.Partial = group.Committed, false
		}

		// The brokers remember a member for some minutes after it has left, and it then looks like a consumer without a group.
		i := slices.IndexFunc(links, func(l view.FlowLink) bool { return l.Application == link.Application && l.Group == "" && !l.Writes })
		if i >= 0 {
			mergeReader(&link, links[i], measured)
			links = slices.Delete(links, i, i+1)
		}
		links = append(links, link)
	}
	return links
}

// mergeReader adds an application's consumers outside its group to the group's link. Unless that has a measured rate, it has the
// commit rate, which may count the same records.
func mergeReader(link *view.FlowLink, reader view.FlowLink, measured bool) {
	if reader.Records == 0 {
		return
	}

	if measured {
		link.Records += reader.Records
	} else {
		link.Records = max(link.Records, reader.Records)
	}

	for _, id := range reader.ClientIDs {
		addClient(link, view.FlowClient{ClientID: id, Partial: reader.Partial, Rereading: reader.Rereading})
	}
}

// writtenByBrokers reports whether all producers of a link have the client ID of a node.
func writtenByBrokers(link view.FlowLink) bool {
	isClient := func(id string) bool { return !strings.HasPrefix(id, wire.NodeClientPrefix) }
	return link.Writes && len(link.ClientIDs) > 0 && !slices.ContainsFunc(link.ClientIDs, isClient)
}

// attributeDeadLetters makes the dead letters that brokers write come from the applications that gave up on them. sources has the
// share groups of each dead-letter topic.
func (apps applications) attributeDeadLetters(links []view.FlowLink, sources map[string][]string) (attributed []view.FlowLink) {
	for _, link := range links {
		groups := sources[link.Topic]
		if len(groups) == 0 || !writtenByBrokers(link) {
			attributed = append(attributed, link)
			continue
		}

		if len(groups) > 1 {
			link.Records = unknownRate // the brokers measure only the sum
		}
		link.ClientIDs = nil
		for _, group := range groups {
			link.Application, link.Group = apps[group], group
			attributed = append(attributed, link)
		}
	}
	return attributed
}

// clientLinks returns a link for each application among the clients, and for each client that belongs to none.
func (apps applications) clientLinks(topic string, clients []view.FlowClient, writes bool) (links []view.FlowLink) {
	for _, c := range clients {
		isTableWriter := c.ClientID == adminapi.TableGroup && !writes
		if c.ClientID == adminapi.ConsoleClientID || isTableWriter {
			continue
		}

		app := apps.ofClient(c.ClientID)
		i := slices.IndexFunc(links, func(l view.FlowLink) bool { return app != "" && l.Application == app })
		if i < 0 {
			i = len(links)
			links = append(links, view.FlowLink{Application: app, Topic: topic, Writes: writes, Trend: sampler.TrendUnknown})
		}

		if app == "" {
			links[i].Client = &c
		}
		addClient(&links[i], c)
	}
	return links
}

// addClient adds a client's rate, flags and ID to a link.
func addClient(link *view.FlowLink, c view.FlowClient) {
	if c.Rate != nil {
		link.Records += c.Rate.Records
	}
	link.Partial = link.Partial || c.Partial
	link.Rereading = link.Rereading || c.Rereading
	if c.ClientID != "" && !slices.Contains(link.ClientIDs, c.ClientID) {
		link.ClientIDs = append(link.ClientIDs, c.ClientID)
	}
}
