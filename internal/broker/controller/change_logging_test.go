package controller

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestClientChangesAreLogged(t *testing.T) {
	var out bytes.Buffer
	f := newFixtureWith(t, func(o *Options) { o.Log = slog.New(slog.NewTextHandler(&out, nil)) })
	f.start(3)
	caller := Caller{ClientID: "ops", Principal: auth.User("alice"), Broker: 1}
	out.Reset()
	expectLog := func(what string, parts ...string) {
		t.Helper()
		if n := strings.Count(out.String(), "\n"); n != len(parts) {
			t.Errorf("%s: %d lines:\n%s", what, n, out.String())
		}
		for _, part := range parts {
			if !strings.Contains(out.String(), part) {
				t.Errorf("%s: no %s in\n%s", what, part, out.String())
			}
		}
		out.Reset()
	}
	topic := wire.CreateTopicsRequestCreatableTopic{Name: "orders", NumPartitions: 4, ReplicationFactor: 3,
		Configs: []wire.CreateTopicsRequestCreatableTopicConfig{{Name: "retention.ms", Value: new("7")}}}
	for _, validateOnly := range []bool{true, false} {
		resp, err := f.c.CreateTopics(caller, &wire.CreateTopicsRequest{
			ValidateOnly: validateOnly, Topics: []wire.CreateTopicsRequestCreatableTopic{topic},
		})
		if err != nil || resp.Topics[0].ErrorCode != wire.None {
			t.Fatal(resp, err)
		}
		if validateOnly {
			expectLog("a trial")
		}
	}
	id := f.image().TopicByName("orders").ID.String()
	expectLog("a new topic", `"Created topic" topic=orders partitions=4 replicas=3 topicId=`+id+
		` configs="retention.ms=7" client=ops principal=User:alice`)
	if _, err := f.c.CreatePartitions(caller,
		&wire.CreatePartitionsRequest{Topics: []wire.CreatePartitionsRequestCreatePartitionsTopic{{Name: "orders", Count: 6}}}); err != nil {
		t.Fatal(err)
	}
	expectLog("more partitions", `"Added partitions to topic" topic=orders partitions=2`)
	f.alter(metadata.Resource{Type: metadata.TopicResource, Name: "orders"}, "retention.ms", "5")
	expectLog("a config", `"Changed configs" resource="topic orders" configs="retention.ms=5"`)
	f.alter(metadata.Resource{Type: metadata.BrokerResource, Name: "1"}, "listener.name.x.ssl.key.password", "geheim",
		"some.plugin.secret", "geheim")
	if strings.Contains(out.String(), "geheim") || strings.Count(out.String(), "[hidden]") != 2 {
		t.Errorf("secrets: %s", out.String())
	}
	out.Reset()
	name := "orders"
	if _, err := f.c.DeleteTopics(Caller{Version: 6, ClientID: "ops"},
		&wire.DeleteTopicsRequest{Topics: []wire.DeleteTopicsRequestDeleteTopicState{{Name: &name}}}); err != nil {
		t.Fatal(err)
	}
	expectLog("a deletion", `"Deleted topic" topic=orders partitions=6 topicId=`+id+" client=ops")
}
