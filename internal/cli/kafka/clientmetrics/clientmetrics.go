package clientmetrics

import (
	"crypto/rand"
	"errors"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// tool holds the state of one invocation of kafka-client-metrics.
type tool struct {
	*options
	env   *process.Env
	admin *adminclient.Client
}

// Run runs kafka-client-metrics.
func Run(env *process.Env, args []string) int {
	t := &tool{options: newOptions(), env: env}
	var err error
	t.set, err = t.parser.Read(env, args, "This tool helps to manipulate and describe client metrics configurations.")
	if err != nil {
		return t.parser.Stop(env, err)
	}

	var props connection.Props
	if err = t.check(); err == nil {
		props, err = connection.LoadPropsOption(t.set, t.commandConfig)
	}
	if err != nil {
		return t.parser.End(env, err)
	}

	if err := t.run(props); err != nil {
		var exception *java.Exception
		if errors.As(err, &exception) && strings.HasSuffix(exception.Class, ".ExecutionException") {
			err = exception.Cause
		}
		env.Outln("Error while executing client metrics command : " + err.Error())
		env.Log("ERROR", java.ExceptionLine(err)+"\n", "org.apache.kafka.tools.ClientMetricsCommand")
		return 1
	}
	return 0
}

func (t *tool) run(props connection.Props) error {
	servers, err := t.set.Value(t.bootstrap)
	if err != nil {
		return err
	}
	name, err := t.set.Value(t.name)
	if err != nil {
		return err
	}

	if t.admin, err = adminclient.New(t.env, props, servers); err != nil {
		return err
	}
	defer t.admin.Close()

	switch {
	case t.set.Has(t.generateName): // check has made sure that the action is --alter
		return t.alterSubscription(randomName())
	case t.set.Has(t.alter):
		return t.alterSubscription(name)
	case t.set.Has(t.delete):
		return t.deleteSubscription(name)
	}

	names, err := t.subscriptions()
	switch {
	case err != nil:
		return err
	case t.set.Has(t.list):
		t.env.Outln(strings.Join(t.env.Cells(names), "\n"))
		return nil
	case !t.set.Has(t.name):
		return t.describeSubscriptions(names...)
	case slices.Contains(names, name):
		return t.describeSubscriptions(name)
	}
	t.env.Outln("The client metric resource " + name + " doesn't exist and doesn't have dynamic config.")
	return nil
}

// randomName returns a random UUID that cannot be mistaken for an option.
func randomName() string {
	for {
		var id wire.UUID
		_, _ = rand.Read(id[:]) // never fails: see crypto/rand
		if name := id.String(); name[0] != '-' {
			return name
		}
	}
}

// alterSubscription sets the keys whose options are given, and deletes those with an empty value.
func (t *tool) alterSubscription(name string) error {
	values := map[string]string{}
	for key, o := range map[string]*joptsimple.Option{"interval.ms": t.interval, "match": t.match, "metrics": t.metrics} {
		if t.set.Has(o) {
			// An option can be repeated, and each value is a list. They are merged into one list without empty items.
			items := strings.FieldsFunc(strings.Join(t.set.All(o), ","), func(r rune) bool { return r == ',' })
			values[key] = strings.Join(items, ",")
		}
	}
	if err := t.setConfigs(name, values); err != nil {
		return err
	}
	t.env.Outln("Altered client metrics config for " + name + ".")
	return nil
}

// deleteSubscription deletes a subscription by deleting each of its keys.
func (t *tool) deleteSubscription(name string) error {
	entries, err := t.configs(name)
	if err != nil {
		return err
	}
	values := map[string]string{}
	for _, e := range entries {
		values[e.Name] = ""
	}
	if err := t.setConfigs(name, values); err != nil {
		return err
	}
	t.env.Outln("Deleted client metrics config for " + name + ".")
	return nil
}

// setConfigs sets the keys of a subscription. A key whose value is empty is deleted instead.
func (t *tool) setConfigs(name string, values map[string]string) error {
	resource := kmsg.NewIncrementalAlterConfigsRequestResource()
	resource.ResourceType, resource.ResourceName = kmsg.ConfigResourceTypeClientMetrics, name
	for key, value := range values {
		change := kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: key, Op: kmsg.IncrementalAlterConfigOpSet, Value: &value}
		if value == "" {
			change.Op = kmsg.IncrementalAlterConfigOpDelete
		}
		resource.Configs = append(resource.Configs, change)
	}
	return t.admin.AlterConfigs(resource)
}

func (t *tool) describeSubscriptions(names ...string) error {
	for _, name := range names {
		t.env.Outln("Client metrics configs for " + t.env.Cell(name) + " are:")
		entries, err := t.configs(name)
		if err != nil {
			return err
		}
		values := map[string]*string{}
		var keys []string
		for _, e := range entries {
			keys = append(keys, e.Name)
			values[e.Name] = e.Value
		}
		java.InHashOrder(keys)
		for _, key := range keys {
			t.env.Outln(t.env.Cell("  " + key + "=" + adminclient.TextOrNull(values[key])))
		}
	}
	return nil
}

// subscriptions returns the names of all subscriptions, in the broker's order.
func (t *tool) subscriptions() ([]string, error) {
	req := kmsg.NewPtrListConfigResourcesRequest()
	req.ResourceTypes = []int8{int8(kmsg.ConfigResourceTypeClientMetrics)}
	resp, err := adminclient.Call[*kmsg.ListConfigResourcesResponse](t.admin, "listConfigResources", req)
	if err != nil {
		return nil, err
	}
	var names []string
	for _, r := range resp.ConfigResources {
		names = append(names, r.Name)
	}
	return names, java.BrokerError(resp.ErrorCode, nil)
}

// configs returns all keys of a subscription, including those with default values.
func (t *tool) configs(name string) ([]kmsg.DescribeConfigsResponseResourceConfig, error) {
	req := kmsg.NewPtrDescribeConfigsRequest()
	req.Resources = []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeClientMetrics, ResourceName: name}}
	resp, err := adminclient.Call[*kmsg.DescribeConfigsResponse](t.admin, "describeConfigs", req)
	if err != nil {
		return nil, err
	}
	var entries []kmsg.DescribeConfigsResponseResourceConfig
	for _, r := range resp.Resources {
		if err := java.BrokerError(r.ErrorCode, r.ErrorMessage); err != nil {
			return nil, err
		}
		entries = append(entries, r.Configs...)
	}
	return entries, nil
}
