package node

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestOnlyALongAndUnusualDelayIsSlow(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		delayMs, usualMs, otherMs int64
		want                      string
	}{
		"pausing":               {1400, -1, 2, "but only 2 ms for broker 3"},
		"the only follower":     {1400, 2, -1, "instead of the usual 2 ms"},
		"on another continent":  {600, 600, 2, ""},
		"all are always slow":   {1400, 1000, 1000, ""},
		"nothing to compare to": {1400, -1, -1, ""},
	} {
		all := map[int32]replica.FollowerStats{2: {DelayMs: tc.delayMs, UsualMs: tc.usualMs}, 3: {DelayMs: tc.otherMs}}
		if got := compareDelay(all[2], all); got != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}

func TestUnresolvableAdvertisedNameIsANotice(t *testing.T) {
	t.Parallel()
	const host = "no..such.host" // the empty label makes the lookup fail without a query
	n := start(t, t.TempDir(), "advertised.listeners=PLAINTEXT://"+host+":9092")
	defer n.stop()
	waittest.Until(t, "the name is reported", func() bool { return n.Health().Find(health.AddressUnresolvable) != nil })
	mustBeOneLine(t, n.Health().Find(health.AddressUnresolvable).Cause, host)
}

func TestStoredConfigThatIsNotAppliedIsAFinding(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir())
	defer n.stop()

	// The controller accepts a store of any listener, because only the broker knows its listeners.
	const key = "listener.name.other.ssl.truststore.location"
	req := &wire.IncrementalAlterConfigsRequest{}
	req.Resources = []wire.IncrementalAlterConfigsRequestAlterConfigsResource{{
		ResourceType: metadata.BrokerResource, ResourceName: "1",
		Configs: []wire.IncrementalAlterConfigsRequestAlterableConfig{{Name: key, Value: new("/a")}},
	}}
	mustEqual(t, must(n.controller.machine.IncrementalAlterConfigs(controller.Caller{Broker: 1}, req))(t).Responses[0].ErrorCode, wire.None)
	waittest.Until(t, "the key is reported", func() bool { return n.Health().Find(health.IgnoredSetting) != nil })
	mustBeOneLine(t, n.Health().Find(health.IgnoredSetting).Cause, key)

	image, _, err := n.Image().Apply([]wire.Record{
		&wire.ConfigRecord{ResourceType: metadata.BrokerResource, ResourceName: "1", Name: "ssl.client.auth", Value: new("required")},
		&wire.ConfigRecord{ResourceType: metadata.BrokerResource, Name: "super.users", Value: new("User:a")},
		&wire.ConfigRecord{ResourceType: metadata.BrokerResource, Name: "num.io.threads", Value: new("9")},
	}, n.Image().EndOffset()+3, 1)
	mustEqual(t, err, nil)
	if got, want := n.ignoredConfigs(image), []string{key, "ssl.client.auth", "super.users"}; !slices.Equal(got, want) {
		t.Errorf("got the ignored configs %v, want %v", got, want)
	}
}

func TestRefusedConnectionIsAClientError(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), "max.connections.per.ip.overrides=127.0.0.1:2")
	defer n.stop()
	admin := must(kgo.NewClient(append(adminapi.ClientOptions(), kgo.SeedBrokers(n.address()))...))(t)
	defer admin.Close()
	broker := admin.SeedBrokers()[0]
	list := func() []adminapi.ClientError {
		query := adminapi.ClientErrorsQuery{AllErrors: true}
		return must(adminapi.Call[adminapi.ClientErrors](limit(t), broker, adminapi.ClientErrorsOperation, query))(t).Denials
	}
	mustEqual(t, len(list()), 0)

	defer n.raw().c.Close()
	closesNewConnection(t, n)
	listed := list()
	mustEqual(t, len(listed), 1)
	mustEqual(t, listed[0].Host, "127.0.0.1")
	mustBeOneLine(t, listed[0].Advice, "max.connections.per.ip")
}
