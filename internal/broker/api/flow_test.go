package api

import (
	"encoding/json"
	"maps"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func flowsOf(t *testing.T, b *dataBroker, topics ...string) (flows adminapi.Flows) {
	t.Helper()
	arguments, _ := json.Marshal(adminapi.FlowQuery{Topics: topics})
	var resp wire.DocumentResponse
	b.client().roundTrip(&wire.AdminRequest{Operation: adminapi.FlowClientsOperation, Arguments: arguments}, 0, &resp)
	if err := json.Unmarshal(resp.Body, &flows); err != nil {
		t.Fatal(resp.ErrorCode, err)
	}
	return flows
}

func TestFlowsCountWhatClientsSendAndReceive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newDataBroker(t)
		b.topic("t", 1)
		c := b.client()
		c.write(c.encode(produceTo("t", 0, acksNone, records("a", "b", "c")), 9))
		synctest.Wait() // write is asynchronous
		c.produce(9, produceTo("t", 0, acksOne, []byte("rejected")))
		c.fetchOne(12, fetchFrom("t", 0, 1))
		idempotent := batch.NoProducer()
		idempotent.ProducerID, idempotent.ProducerEpoch, idempotent.BaseSequence = 5, 0, 0
		builder := batch.NewBuilder(idempotent)
		builder.Append(recordMs, nil, []byte("d"))
		retried := produceTo("t", 0, acksAll, builder.Build(nil))
		c.produce(9, retried)
		c.produce(9, retried)

		got := map[string][2]int64{}
		for _, f := range flowsOf(t, b, "t").Topics["t"] {
			got[f.API] = [2]int64{f.Records, f.Lag}
		}
		want := map[string][2]int64{adminapi.FlowProduce: {4, -1}, adminapi.FlowFetch: {2, 1}}
		if !maps.Equal(got, want) {
			t.Errorf("records and lag: got %v, want %v", got, want)
		}
	})
}

func TestFlowsAreFilteredByPermissions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const topic, cluster = 2, 4
		b := newDataBroker(t)
		for _, name := range []string{"granted", "other"} {
			b.topic(name, 1)
			b.client().produce(9, produceTo(name, 0, acksOne, records("a")))
		}
		b.api.Authorizer = &auth.Authorizer{}
		expect := func(restricted bool) {
			t.Helper()
			flows := flowsOf(t, b, "granted", "other")
			if len(flows.Topics) != 1 || flows.Topics["granted"] == nil {
				t.Errorf("got %+v, want only the granted topic", flows.Topics)
			}
			expectEqual(t, flows.Restricted, restricted, "restricted")
			var resp wire.DocumentResponse
			b.client().roundTrip(&wire.AdminRequest{Operation: adminapi.FlowTopicsOperation, Arguments: []byte("{}")}, 0, &resp)
			if body := string(resp.Body); !strings.Contains(body, "granted") || strings.Contains(body, "other") {
				t.Errorf("got %s, want only the granted topic", body)
			}
		}
		b.apply(allow(1, topic, "granted", auth.Describe))
		expect(true)
		b.apply(allow(2, cluster, auth.ClusterName, auth.Describe))
		expect(true)
		b.apply(allow(3, cluster, auth.ClusterName, auth.DescribeConfigs))
		expect(false)
	})
}

func TestCaughtUpFetchSessionStaysInTheFlows(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newDataBroker(t)
		b.topic("t", 1)
		c, req := b.client(), fetchFrom("t", 0, 0)
		for epoch := range int32(40) {
			time.Sleep(10 * time.Second)
			var resp wire.FetchResponse
			req.SessionEpoch = epoch
			c.roundTrip(req, 12, &resp)
			req.SessionId, req.Topics = resp.SessionId, nil
		}
		got := flowsOf(t, b, "t").Topics["t"]
		if expectEqual(t, len(got), 1, "consumers") {
			expectEqual(t, got[0].IdleMs, 0, "idle time")
			expectEqual(t, got[0].LagPartitions, 1, "LagPartitions")
		}
	})
}
