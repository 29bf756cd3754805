package console

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// groupsWithMembers returns stable groups whose members have the given client IDs and read topic t.
func groupsWithMembers(clientIDs map[string][]string) *sampler.Groups {
	groups := &sampler.Groups{Groups: map[string]*sampler.Group{}}
	for name, ids := range clientIDs {
		g := &sampler.Group{Name: name, State: "Stable"}
		for _, id := range ids {
			g.Members = append(g.Members, sampler.Member{ClientID: id, Subscribed: []string{"t"}})
		}
		groups.Groups[name] = g
		groups.Names = append(groups.Names, name)
	}
	slices.Sort(groups.Names)
	return groups
}

func TestClientsAreGroupedIntoApplications(t *testing.T) {
	const streams = "bank-3f2a9c1e-0b1c-4d5e-8f90-123456789abc"
	apps := applicationsOf(groupsWithMembers(map[string][]string{
		"billing-group": {"billing", "billing"},
		"shipping":      {"rdkafka"},
		"mail":          {"consumer-mail-1", "consumer-mail-2"},
		"bank":          {streams + "-StreamThread-1-consumer"},
		"orders":        {"archiver-1", "archiver-2"},
		"shard-1":       {"shard-1"},
		"mixed":         {"left", "right"},
		"stopped":       nil,
	}))
	for group, want := range map[string]string{
		"billing-group": "billing", "shipping": "shipping", "mail": "mail", "bank": "bank", "orders": "archiver", "shard-1": "shard-1",
		"mixed": "mixed", "stopped": "stopped",
	} {
		if apps[group] != want {
			t.Errorf("group %s belongs to %q, want %q", group, apps[group], want)
		}
	}
	for id, want := range map[string]string{
		"billing": "billing", "billing-producer-2": "billing", "producer-billing-tx-1": "billing", "shipping.labels": "shipping",
		streams + "-StreamThread-1-0_1-producer": "bank", "shard-1-producer": "shard-1", "stopped-3": "stopped",
		"checkout-7f9c6b5d48-x2k4p": "checkout", "checkout_12": "checkout", "mailroom": "mailroom", "orders-api": "orders-api",
		"brolga-node-2-dead letters": "brolga", "brolga-node-3-dead letters": "brolga",
		"": "", "rdkafka": "", "sarama": "", "kgo": "", "producer-1": "", "consumer-null-1": "", "kafka-python-producer-1": "",
	} {
		if got := apps.ofClient(id); got != want {
			t.Errorf("client %q belongs to %q, want %q", id, got, want)
		}
	}
}

func TestOwnCommandsAreNotAnApplication(t *testing.T) {
	t.Parallel()
	for _, id := range []string{
		"brolga-cli", "brolga-mirror-tool", "brolga-http-proxy", adminapi.ConsoleClientID, "console-consumer", "perf-share-consumer-client-2",
	} {
		apps := applicationsOf(groupsWithMembers(map[string][]string{"audit": {id}, "billing": {id, id}}))
		if want := (applications{"audit": "audit", "billing": "billing"}); !maps.Equal(apps, want) {
			t.Errorf("groups with the client %s belong to %v, want %v", id, apps, want)
		}
		if app := apps.ofClient(id); app != "" {
			t.Errorf("client %s belongs to %q", id, app)
		}
	}
}

func TestLinksAddUpApplicationsButNotDefaultClientIDs(t *testing.T) {
	client := func(id, host string) view.FlowClient {
		return view.FlowClient{ClientID: id, Host: host, Rate: &view.FlowRate{Records: 10}}
	}
	shared := client("rdkafka", "a")
	shared.Shared = true
	flow := view.TopicFlow{
		Producers: []view.FlowClient{client("shop-1", "a"), client("shop-2", "b"), client("rdkafka", "a"), client("rdkafka", "b")},
		Consumers: []view.FlowClient{client(adminapi.ConsoleClientID, "a"), {ClientID: "g-1"}},
		Groups:    []view.FlowGroup{{Name: "g", Committed: 3, Clients: []view.FlowClient{shared}}},
	}
	var got []string
	for _, l := range (applications{"g": "g"}).links(&flow) {
		got = append(got, fmt.Sprintf("%s %v %v", l.Application, l.Writes, l.Records))
	}
	if want := []string{"shop true 20", " true 10", " true 10", "g false 3"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestARestartingConsumerHasOneLink(t *testing.T) {
	former := view.FlowClient{ClientID: "g-1", Rate: &view.FlowRate{Records: 4}, Rereading: true}
	current := view.FlowClient{ClientID: "g-2", Rate: &view.FlowRate{Records: 6}}
	for want, members := range map[float64][]view.FlowClient{4: nil, 10: {current}} {
		flow := view.TopicFlow{Consumers: []view.FlowClient{former}, Groups: []view.FlowGroup{{Name: "g", Committed: 3, Clients: members}}}
		if got := (applications{"g": "g"}).links(&flow); len(got) != 1 {
			t.Errorf("got the links %+v, want one with the rate %v", got, want)
		} else if got[0].Records != want {
			t.Errorf("the link's rate is %v, want %v", got[0].Records, want)
		} else if !got[0].Rereading {
			t.Errorf("the link with the rate %v is not marked as re-reading", want)
		}
	}
}

func TestTableWritersAreNoApplication(t *testing.T) {
	t.Parallel()
	const name = adminapi.TableGroup
	reader := view.FlowClient{ClientID: name, Rate: &view.FlowRate{Records: 10}}
	flow := view.TopicFlow{Consumers: []view.FlowClient{reader}, Groups: []view.FlowGroup{{Name: name, Committed: 120}}}
	if got := (applications{name: name}).links(&flow); len(got) != 0 {
		t.Errorf("got the links %+v, want none", got)
	}
}

func TestDeadLettersComeFromTheirShareGroups(t *testing.T) {
	links := []view.FlowLink{{Application: "tool", Topic: "own", Writes: true, ClientIDs: []string{"tool"}, Records: 1}}
	broker := []string{"brolga-node-1-dead letters"}
	for _, topic := range []string{"own", "shared", "unknown"} {
		links = append(links, view.FlowLink{Application: "brolga", Topic: topic, Writes: true, ClientIDs: broker, Records: 2})
	}
	apps := applications{"mail": "mailer", "a": "a", "b": "b"}
	var got []string
	for _, l := range apps.attributeDeadLetters(links, map[string][]string{"own": {"mail"}, "shared": {"a", "b"}}) {
		got = append(got, fmt.Sprintf("%s %s %v", l.Application, l.Topic, l.Records))
	}
	if want := []string{"tool own 1", "mailer own 2", "a shared -1", "b shared -1", "brolga unknown 2"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAConsumerThatOutpacesItsTopicIsFlagged(t *testing.T) {
	for _, c := range []struct {
		name               string
		fetched, ageMs     int64
		member             bool
		committedPerSecond float64
		want               bool
	}{
		{name: "keeps up", fetched: 30, ageMs: 60_000},
		{name: "reads again", fetched: 408, ageMs: 60_000, want: true},
		{name: "has just started", fetched: 408, ageMs: 20_000},
		{name: "its group reads again", fetched: 408, ageMs: 60_000, member: true, want: true},
		{name: "its group catches up", fetched: 408, ageMs: 60_000, member: true, committedPerSecond: 400},
	} {
		flow := adminapi.Flow{FlowClient: adminapi.FlowClient{API: adminapi.FlowFetch, ClientID: "app"}, Records: 20 * c.fetched, AgeMs: c.ageMs}
		b := flowBuilder{reports: []*adminapi.Flows{{WindowMs: 20_000, Topics: map[string][]adminapi.Flow{"t": {flow}}}}, complete: true}
		if c.member {
			b.groups = groupsWithMembers(map[string][]string{"g": {"app"}})
			b.groups.Groups["g"].Commits = map[clusterinfo.TopicPartition]sampler.Commit{{Topic: "t"}: {Out: c.committedPerSecond}}
			b.readers = map[string]*manage.TopicReaders{"t": {Names: []string{"g"}}}
			b.markStale = func(*sampler.Group, *manage.GroupRow) {}
			b.finding = func(*sampler.Group, sampler.Scope) string { return "" }
		}
		topic := b.topic(manage.TopicRow{Name: "t", In: 25}, 10)
		if links := applicationsOf(b.groups).links(&topic); len(links) != 1 || links[0].Rereading != c.want {
			t.Errorf("%s: got %+v", c.name, links)
		}
	}
}

func TestTheSchemasTopicIsInternal(t *testing.T) {
	w := newTestEnv(t)
	w.topic(records.SchemasTopic, 1)
	if got := get[view.TopicPage](w, "GET", "/api/v1/clusters/fake/topics", nil).Topics; len(got) != 0 {
		t.Errorf("got %+v, want no ordinary topics", got)
	}
}
