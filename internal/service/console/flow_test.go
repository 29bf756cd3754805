package console

import (
	"context"
	"maps"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

func TestDataFlowWithoutBrokerSupportClaimsNoProducerRate(t *testing.T) {
	w := newTestEnv(t)
	w.topic("orders", 1)
	w.topic("other", 1)
	v := get[view.DataFlow](w, "GET", "/api/v1/clusters/fake/data-flow?q=ORD", nil)
	if !v.Unsupported {
		t.Error("Unsupported is false, want true")
	}
	if v.Matched != 1 {
		t.Fatalf("got %d matching topics, want 1", v.Matched)
	}
	if v.Topics[0].Written != nil {
		t.Errorf("the producer rate is %+v, want none", *v.Topics[0].Written)
	}
}

func TestFlowsOfSeveralBrokersAreAddedUp(t *testing.T) {
	report := func(records, ageMs int64) *adminapi.Flows {
		client := adminapi.FlowClient{API: adminapi.FlowFetch, ClientID: "app"}
		flow := adminapi.Flow{FlowClient: client, Records: records, AgeMs: ageMs, Lag: 4, LagPartitions: 1}
		return &adminapi.Flows{WindowMs: 20_000, Topics: map[string][]adminapi.Flow{"t": {flow}}}
	}
	// The consumer reads 100 records per second, and the leader moved five seconds ago.
	b := flowBuilder{reports: []*adminapi.Flows{report(1500, 90_000), report(500, 5000)}, complete: true}
	if got := b.topic(manage.TopicRow{Name: "t"}, 10).Consumers; len(got) != 1 {
		t.Errorf("got the consumers %+v, want one", got)
	} else if got[0].Rate.Records != 100 {
		t.Errorf("the consumer's rate is %v, want 100", got[0].Rate.Records)
	} else if *got[0].Lag != 8 {
		t.Errorf("the consumer's lag is %v, want 8", *got[0].Lag)
	}
	b.reports[1].Topics["t"][0].FlowClient = adminapi.FlowClient{API: adminapi.FlowFetch, Combined: adminapi.FlowOverflow}
	if got := b.topic(manage.TopicRow{Name: "t"}, 10).Consumers[1]; !got.Partial || got.Lag != nil {
		t.Errorf("a client that one broker could not list looks exact: %+v", got)
	}
	b.complete = false
	if got := b.topic(manage.TopicRow{Name: "t"}, 10); got.Written != nil || got.Consumers[0].Lag != nil {
		t.Errorf("incomplete reports yield totals: %+v", got)
	}
}

func TestMissingBrokersAreNamedInOneWarning(t *testing.T) {
	s := flowSurvey{
		brokers: []clusterinfo.Broker{{ID: 1}, {ID: 2}, {ID: 3}, {ID: 4}},
		errs:    []error{nil, context.DeadlineExceeded, nil, wire.BrokerNotAvailable},
	}
	got := s.warnings()
	if len(got) != 1 || !strings.Contains(got[0], "brokers 2, 4 are missing (no response)") {
		t.Errorf("got the warnings %q, want one about brokers 2 and 4", got)
	}
}

func TestMembersAreMatchedToFlows(t *testing.T) {
	group := &sampler.Group{State: "Stable", Members: []sampler.Member{
		{ClientID: "ipv6", Host: "/0:0:0:0:0:0:0:1", Subscribed: []string{"t"}},
		{ClientID: "moved", Host: "/10.0.0.1", Instance: "pod-0", Subscribed: []string{"t"}},
		{ClientID: "unrelated", Host: "/10.0.0.1"},
	}}
	want := map[memberKey]int{{adminapi.FlowFetch, "ipv6", "::1"}: 1, {adminapi.FlowFetch, "moved", "10.0.0.2"}: 1}
	if got := topicMembers(group, "t", map[string][]string{"moved": {"10.0.0.2"}}); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
