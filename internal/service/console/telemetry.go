package console

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/connpool"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

const (
	// maxSubscriptionBytes limits the name, the metrics and the match entries of a subscription, and the text of a query.
	maxSubscriptionBytes = 8 << 10
	// telemetryTimeout is how long the list of clients waits for a broker.
	telemetryTimeout = 5 * time.Second
)

func (t *routeTable) telemetry() {
	t.tag = "telemetry"
	const c = "/clusters/{cluster}/telemetry"
	t.get(c, "getTelemetry", "List the client metrics subscriptions and the clients that they apply to.", withQuery((*call).telemetry))
	t.get(c+"/series", "getClientSeries", "Get the latest metrics that a client has pushed.", withQuery((*call).clientSeries))
	t.post(c+"/subscriptions", "saveSubscription", "Create or replace a client metrics subscription.", change((*call).saveSubscription))
	t.del(c+"/subscriptions/{subscription}", "deleteSubscription", "Delete a client metrics subscription.",
		changeWithoutBody((*call).deleteSubscription))
}

func (c *call) telemetry(q view.TelemetryQuery) (view.Telemetry, error) {
	if len(q.Search) > maxSubscriptionBytes {
		return view.Telemetry{}, failure.Invalid("q", "The search text is too long.")
	}

	v := view.Telemetry{Command: c.cluster.ToolCommand("kafka-client-metrics", "--describe").String()}
	var err error
	if v.Subscriptions, err = c.cluster.subscriptions(c); err != nil {
		return view.Telemetry{}, err
	}
	return v, c.cluster.addTelemetryClients(c, q.Search, &v)
}

// subscriptions returns the client metrics subscriptions, sorted by name.
func (k *cluster) subscriptions(ctx context.Context) ([]view.MetricsSubscription, error) {
	req := kmsg.NewPtrListConfigResourcesRequest()
	req.ResourceTypes = []int8{int8(kmsg.ConfigResourceTypeClientMetrics)}
	listed, err := req.RequestWith(ctx, k.Client)
	if err == nil {
		err = failure.OfBroker(listed.ErrorCode, nil)
	}
	if err != nil || len(listed.ConfigResources) == 0 {
		return nil, err
	}

	var names []string
	for _, r := range listed.ConfigResources {
		names = append(names, r.Name)
	}
	slices.Sort(names)
	configs, err := k.DescribeAllConfigs(ctx, kmsg.ConfigResourceTypeClientMetrics, names)
	if err != nil {
		return nil, err
	}

	all := make([]view.MetricsSubscription, len(names))
	for i, name := range names {
		values := map[string]string{}
		for _, entry := range configs[name] {
			if entry.Value != nil {
				values[entry.Name] = *entry.Value
			}
		}
		interval, _ := strconv.ParseInt(strings.TrimSpace(values["interval.ms"]), 10, 32) // validated by the controller
		all[i] = view.MetricsSubscription{
			Name: name, Metrics: config.SplitList(values["metrics"]), IntervalMs: int32(interval), Match: config.SplitList(values["match"]),
		}
	}
	return all, nil
}

// addTelemetryClients asks all brokers for their clients. A client that has moved between brokers is listed once.
func (k *cluster) addTelemetryClients(ctx context.Context, search string, result *view.Telemetry) error {
	meta, err := k.Metadata(ctx)
	if err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, telemetryTimeout)
	defer cancel()
	results, errs := make([]*adminapi.TelemetryClients, len(meta.Brokers)), make([]error, len(meta.Brokers))
	var wg sync.WaitGroup
	for i, b := range meta.Brokers {
		if b.Online {
			wg.Go(func() {
				results[i], errs[i] = connpool.CallBroker[adminapi.TelemetryClients](ctx, k.Pool, b,
					adminapi.TelemetryClientsOperation, adminapi.TelemetryQuery{Search: search})
			})
		}
	}
	wg.Wait()

	latest := map[adminapi.TelemetryInstance]view.TelemetryClient{}
	for i, b := range meta.Brokers {
		switch {
		case adminapi.IsUnsupported(errs[i]):
			result.Unsupported = "Brokers that run Apache Kafka do not report the metrics of their clients."
		case errs[i] != nil:
			result.Warnings = append(result.Warnings, fmt.Sprintf("The clients of broker %d are missing: %v", b.ID, errs[i]))
		case results[i] != nil:
			result.Truncated = result.Truncated || results[i].Truncated
			for _, cl := range results[i].Clients {
				if old, ok := latest[cl.TelemetryInstance]; !ok || old.Pushed < jsontype.Millis(cl.PushedMs) {
					latest[cl.TelemetryInstance] = telemetryClient(b.ID, cl)
				}
			}
		}
	}

	result.Clients = slices.SortedFunc(maps.Values(latest), func(a, b view.TelemetryClient) int {
		return cmp.Or(cmp.Compare(a.ClientID, b.ClientID), cmp.Compare(a.InstanceID, b.InstanceID), cmp.Compare(a.Principal, b.Principal))
	})
	return nil
}

func telemetryClient(broker int32, c adminapi.TelemetryClient) view.TelemetryClient {
	return view.TelemetryClient{
		Broker: broker, Principal: c.Principal, Address: c.Address, InstanceID: c.InstanceID, ClientID: c.ClientID,
		SoftwareName: c.SoftwareName, SoftwareVersion: c.SoftwareVersion, IntervalMs: c.IntervalMs, Pushed: jsontype.Millis(c.PushedMs),
		Series: c.Series, Dropped: c.Dropped, Terminated: c.Terminated,
	}
}

func (c *call) clientSeries(query view.ClientSeriesQuery) (view.ClientSeries, error) {
	if query.InstanceID == "" || len(query.Principal)+len(query.Address)+len(query.InstanceID) > maxSubscriptionBytes {
		return view.ClientSeries{}, failure.Invalid("instanceId", "Select a client.")
	}

	m, err := c.cluster.Metadata(c)
	if err != nil {
		return view.ClientSeries{}, err
	}
	if !slices.ContainsFunc(m.Brokers, func(b clusterinfo.Broker) bool { return b.ID == query.Broker && b.Online }) {
		return view.ClientSeries{}, failure.NotFound(fmt.Sprintf("Broker %d is not online.", query.Broker))
	}

	result, err := adminapi.Call[adminapi.TelemetrySeries](c, c.cluster.Client.Broker(int(query.Broker)), adminapi.TelemetrySeriesOperation,
		adminapi.TelemetryInstance{Principal: query.Principal, Address: query.Address, InstanceID: query.InstanceID})
	if err != nil {
		return view.ClientSeries{}, failure.ExplainFrom(fmt.Sprint("Broker ", query.Broker), err)
	}

	var v view.ClientSeries
	for _, s := range result.Series {
		v.Series = append(v.Series, view.ClientValue(s))
	}
	return v, nil
}

func (c *call) saveSubscription(in view.MetricsSubscription) (jsontype.Done, error) {
	metrics, match := strings.Join(in.Metrics, ","), strings.Join(in.Match, ",")
	switch {
	case in.Name == "":
		return jsontype.Done{}, failure.Invalid("name", "Name is required.")
	case metrics == "":
		return jsontype.Done{}, failure.Invalid("metrics", "Enter the prefix of a metric name, or * for all metrics.")
	case len(in.Name)+len(metrics)+len(match) > maxSubscriptionBytes:
		return jsontype.Done{}, failure.Invalid("metrics", fmt.Sprintf("A subscription must be at most %d bytes long.", maxSubscriptionBytes))
	case slices.ContainsFunc(in.Match, func(entry string) bool { return strings.Contains(entry, ",") }):
		return jsontype.Done{}, failure.Invalid("match", "A pattern cannot contain a comma.")
	}

	change := manage.ConfigChange{Set: map[string]string{"metrics": metrics, "interval.ms": text(in.IntervalMs), "match": match}}
	if match == "" {
		delete(change.Set, "match")
		change.Unset = []string{"match"}
	}

	line := c.cluster.ToolCommand("kafka-client-metrics", "--alter", "--name", in.Name,
		"--metrics", metrics, "--interval", text(in.IntervalMs))
	return c.changeSubscription(c.cluster, in.Name, change, "saved", line.Add("--match", match))
}

func (c *call) deleteSubscription() (jsontype.Done, error) {
	name := c.pathValue("subscription")
	if len(name) > maxSubscriptionBytes {
		return jsontype.Done{}, failure.NotFound("Subscription not found.")
	}
	change := manage.ConfigChange{Unset: []string{"interval.ms", "match", "metrics"}}
	return c.changeSubscription(c.cluster, name, change, "deleted", c.cluster.ToolCommand("kafka-client-metrics", "--delete", "--name", name))
}

// changeSubscription applies a change to the configs of a subscription. outcome is the verb for the message, such as "saved".
func (c *call) changeSubscription(
	cluster *cluster, name string, change manage.ConfigChange, outcome string, line *manage.Command,
) (jsontype.Done, error) {
	if _, err := cluster.AlterConfigs(c, kmsg.ConfigResourceTypeClientMetrics, name, change, c.DryRun); err != nil {
		return jsontype.Done{}, err
	}

	done := jsontype.Done{DryRun: c.DryRun, Message: fmt.Sprintf("Subscription %s was %s.", name, outcome), Command: line.String()}
	if !c.DryRun {
		c.LogChange(history.Event{Sentence: done.Message})
	}
	return done, nil
}
