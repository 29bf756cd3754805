//go:build integration

package compat

import (
	"context"
	"fmt"
	"os"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// A line of testdata/dynamic_configs.tsv contains config changes and Kafka's responses:
//
//	kind, operations, response to IncrementalAlterConfigs, response to AlterConfigs
//
// The second response is a dash if it is the same as the first, or if AlterConfigs does not
// have the operation. Operations are separated by " ;; ": key=value sets, key+=value appends,
// key-=value subtracts, key! deletes.
const (
	dynamicConfigs = "testdata/dynamic_configs.tsv"
	operationsEnd  = " ;; "
)

// configResources maps each kind to the resource to alter. For "create", a topic is created with the configs.
var configResources = map[string]struct {
	kind kmsg.ConfigResourceType
	name string
}{
	"cluster":        {kmsg.ConfigResourceTypeBroker, ""},
	"broker":         {kmsg.ConfigResourceTypeBroker, "1"},
	"topic":          {kmsg.ConfigResourceTypeTopic, "altered"},
	"create":         {kmsg.ConfigResourceTypeTopic, "created"},
	"group":          {kmsg.ConfigResourceTypeGroupConfig, "group"},
	"client-metrics": {kmsg.ConfigResourceTypeClientMetrics, "subscription"},
	"logger":         {kmsg.ConfigResourceTypeBrokerLogger, "1"},
}

// dynamicDifferences lists the keys and values for which brolga intentionally responds
// differently. An empty key or value matches any.
var dynamicDifferences = []struct{ key, value, response string }{
	// Kafka accepts NaN as a number and then computes with it.
	{"", "NaN", "INVALID_* Invalid value NaN for configuration *: Not a number of type DOUBLE"},
	{"", "1e400", "INVALID_* Invalid value 1e400 for configuration *: Not a number of type DOUBLE"},
	// Kafka's messages are "/ by zero" and "begin 0, end -1, length 1", or contain class names.
	{"log.cleaner.threads", "0", "INVALID_REQUEST log.cleaner.threads must be at least 1. *"},
	{"max.connections.per.ip.overrides", "",
		"INVALID_REQUEST Error parsing configuration property 'max.connections.per.ip.overrides': * is not of the form host:limit"},
	{"metric.reporters", "", "INVALID_REQUEST Invalid value * for configuration metric.reporters: Class * could not be found."},
	// The input has two errors; brolga and Kafka report different ones.
	{"log.cleanup.policy", "a,a",
		"INVALID_REQUEST Invalid value a for configuration log.cleanup.policy: String must be one of: compact, delete"},
	// Kafka can open and close listeners at run time, and can change some other settings that brolga reads only at
	// startup.
	{"config.providers", "", "INVALID_REQUEST config.providers cannot be updated dynamically: *"},
	{"num.recovery.threads.per.data.dir", "", "INVALID_REQUEST num.recovery.threads.per.data.dir cannot be updated dynamically: *"},
	{"listeners", "", "INVALID_REQUEST listeners cannot be updated dynamically: *"},
	{"listener.security.protocol.map", "", "INVALID_REQUEST listener.security.protocol.map cannot be updated dynamically: *"},
	// Kafka stores security keys that it does not apply.
	{"", "", `INVALID_REQUEST Cannot update these configs dynamically: \[s[as][sl]*\]. Change them in the broker's configuration file *`},
	{"principal.builder.class", "", "INVALID_REQUEST Cannot update these configs dynamically: *. Change them in the broker's configuration *"},
	{"listener.name.plaintext.ssl.keystore.location", "", "INVALID_REQUEST Cannot update *: this node has no such listener with TLS."},
}

// agrees reports whether a response matches Kafka's or an intended difference.
func agrees(got, want, ops string) bool {
	if got == want {
		return true
	}
	if sentence, _, advises := strings.Cut(got, ". To widen the range"); advises { // brolga adds this to Kafka's sentence
		return sentence == strings.TrimSuffix(want, ".")
	}
	key, value, _ := strings.Cut(ops, "=")
	for _, d := range dynamicDifferences {
		if (d.key == "" || d.key == key) && (d.value == "" || d.value == value) {
			if ok, _ := path.Match(d.response, strings.ReplaceAll(got, "/", "|")); ok {
				return true
			}
		}
	}
	return false
}

// TestDynamicConfigs replays recorded changes to every dynamic key of every resource type. The values are the default,
// the minimum and maximum, one beyond each, zero, -1, invalid text and the empty string. Rules that involve several
// keys are also covered. brolga must accept what Kafka accepts and reject everything else with the same error code and
// message.
func TestDynamicConfigs(t *testing.T) {
	harness.NotInProfile(t, "its legacy AlterConfigs would reset the cluster-wide settings")
	t.Parallel()
	b := harness.Start(t, "num.replica.fetchers=1") // the default depends on the cores
	harness.CreateTopic(t, b.Address, "altered", 1)
	client := harness.NewFranz(t, b.Address)
	if *update && harness.Kafka() {
		recordDynamicConfigs(t, client)
		return
	}
	recorded, err := os.ReadFile(dynamicConfigs)
	if err != nil {
		t.Fatal(err)
	}
	seen := map[string]bool{}
	for line := range strings.Lines(string(recorded)) {
		row := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		kind, ops, want, legacy := row[0], row[1], row[2], row[3]
		for _, op := range parseOperations(ops) {
			seen[kind+" "+op.name] = true
		}
		if got := change(t, client, kind, ops, false); !agrees(got, want, ops) {
			t.Errorf("%s %s\n got %s\nwant %s", kind, ops, got, want)
		}
		if legacy == "-" {
			legacy = want
		}
		if !hasLegacy(kind, ops) {
			continue
		}
		if got := change(t, client, kind, ops, true); !agrees(got, legacy, ops) {
			t.Errorf("%s %s by AlterConfigs\n got %s\nwant %s", kind, ops, got, legacy)
		}
	}
	for kind, defs := range dynamicKeys() {
		for _, d := range defs {
			if !d.Own && !seen[kind+" "+d.Name] {
				t.Errorf("%s %s is not in the recording: scripts/record-configs.sh", kind, d.Name)
			}
		}
	}
}

// dynamicKeys returns the keys for each kind of resource.
func dynamicKeys() map[string][]config.Def {
	return map[string][]config.Def{
		"cluster": config.BrokerDefs(), "broker": config.BrokerDefs(), "topic": config.TopicDefs(), "create": config.TopicDefs(),
		"group": config.GroupDefs(), "client-metrics": config.ClientMetricsDefs(),
	}
}

// recordDynamicConfigs records the responses of an Apache Kafka broker.
func recordDynamicConfigs(t *testing.T, client *kgo.Client) {
	var out strings.Builder
	record := func(kind, ops string) {
		response, legacy := change(t, client, kind, ops, false), "-"
		if hasLegacy(kind, ops) {
			if l := change(t, client, kind, ops, true); l != response {
				legacy = l
			}
		}
		fmt.Fprintf(&out, "%s\t%s\t%s\t%s\n", kind, ops, response, legacy)
	}
	keys := dynamicKeys()
	for _, kind := range []string{"cluster", "broker", "topic", "create", "group", "client-metrics"} {
		for _, d := range keys[kind] {
			if d.Own {
				continue
			}
			for _, value := range valuesOf(d, kind) {
				record(kind, d.Name+"="+value)
			}
		}
	}
	more, err := os.ReadFile("testdata/dynamic_configs.in")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(more)) {
		kind, ops, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "\t")
		record(kind, ops)
	}
	if err := os.WriteFile(dynamicConfigs, []byte(out.String()), 0o644); err != nil {
		t.Fatal(err)
	}
}

// valuesOf returns the values to test for a key: the default, the bounds of its range, one beyond each, zero, -1,
// invalid text and the empty string. A read-only key needs only one value.
func valuesOf(d config.Def, kind string) []string {
	if (kind == "cluster" || kind == "broker") && d.Update == config.ReadOnly && !d.DynamicOnly {
		return []string{d.Default}
	}
	values := []string{d.Default}
	switch d.Type {
	case config.Int:
		values = append(values, "-2147483649", "-2147483648", "2147483647", "2147483648")
	case config.Short:
		values = append(values, "-32769", "-32768", "32767", "32768")
	case config.Long:
		values = append(values, "-9223372036854775809", "-9223372036854775808", "9223372036854775807", "9223372036854775808")
	case config.Double:
		values = append(values, "-1e-9", "1.0000001", "NaN", "1e400")
	case config.Boolean:
		values = append(values, "true", "false")
	case config.List:
		values = append(values, "a,a")
	}
	switch d.Rule.Kind {
	case config.AtLeast, config.Between:
		values = append(values, fmt.Sprintf("%.0f", d.Rule.Min), fmt.Sprintf("%.0f", d.Rule.Min-1))
	}
	if d.Rule.Kind == config.Between {
		values = append(values, fmt.Sprintf("%.0f", d.Rule.Max), fmt.Sprintf("%.0f", d.Rule.Max+1))
	}
	values = append(append(values, d.Rule.Values...), "0", "-1", "1", "x", "")
	slices.Sort(values)
	return slices.Compact(values)
}

// operation is a change to one key. Its type is the IncrementalAlterConfigs operation code.
type operation struct {
	name, value string
	op          kmsg.IncrementalAlterConfigOp
}

func parseOperations(text string) []operation {
	var ops []operation
	for part := range strings.SplitSeq(text, operationsEnd) {
		name, value, sets := strings.Cut(part, "=")
		o := operation{name: name, value: value, op: kmsg.IncrementalAlterConfigOpSet}
		switch {
		case !sets:
			o.name, o.op = strings.TrimSuffix(name, "!"), kmsg.IncrementalAlterConfigOpDelete
		case strings.HasSuffix(name, "+"):
			o.name, o.op = strings.TrimSuffix(name, "+"), kmsg.IncrementalAlterConfigOpAppend
		case strings.HasSuffix(name, "-"):
			o.name, o.op = strings.TrimSuffix(name, "-"), kmsg.IncrementalAlterConfigOpSubtract
		}
		ops = append(ops, o)
	}
	return ops
}

// hasLegacy reports whether AlterConfigs can express the operations.
func hasLegacy(kind, ops string) bool {
	return kind != "create" && !slices.ContainsFunc(parseOperations(ops), func(o operation) bool {
		return o.op != kmsg.IncrementalAlterConfigOpSet
	})
}

// change validates a config change without applying it. It returns "ok", or the name and
// message of the error.
func change(t *testing.T, client *kgo.Client, kind, ops string, legacy bool) string {
	t.Helper()
	r := configResources[kind]
	var code int16
	var message *string
	var err error
	switch {
	case kind == "create":
		code, message, err = createWith(t.Context(), client, r.name, ops)
	case legacy:
		code, message, err = alterLegacy(t.Context(), client, r.kind, r.name, ops)
	default:
		code, message, err = alter(t.Context(), client, r.kind, r.name, ops)
	}
	if err != nil {
		t.Fatalf("%s %s: %v", kind, ops, err)
	}
	if code == 0 {
		return "ok"
	}
	return kerr.TypedErrorForCode(code).Message + " " + withoutJava(deref(message))
}

// withoutJava strips the exception text that Kafka wraps around a message.
func withoutJava(message string) string {
	message = strings.TrimPrefix(message, "requirement failed: ")
	if rest, ok := strings.CutPrefix(message, "Invalid value org.apache.kafka.common.config.ConfigException: "); ok {
		message, _, _ = strings.Cut(rest, " for configuration Invalid dynamic configuration")
	}
	return strings.ReplaceAll(message, "\n", `\n`)
}

func alter(ctx context.Context, client *kgo.Client, kind kmsg.ConfigResourceType, name, ops string) (int16, *string, error) {
	req := kmsg.NewPtrIncrementalAlterConfigsRequest()
	req.ValidateOnly = true
	r := kmsg.NewIncrementalAlterConfigsRequestResource()
	r.ResourceType, r.ResourceName = kind, name
	for _, o := range parseOperations(ops) {
		c := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
		c.Name, c.Op = o.name, o.op
		if o.op != kmsg.IncrementalAlterConfigOpDelete {
			c.Value = &o.value
		}
		r.Configs = append(r.Configs, c)
	}
	req.Resources = append(req.Resources, r)
	resp, err := client.SeedBrokers()[0].Request(ctx, req)
	if err != nil {
		return 0, nil, err
	}
	response := resp.(*kmsg.IncrementalAlterConfigsResponse).Resources[0]
	return response.ErrorCode, response.ErrorMessage, nil
}

func alterLegacy(ctx context.Context, client *kgo.Client, kind kmsg.ConfigResourceType, name, ops string) (int16, *string, error) {
	req := kmsg.NewPtrAlterConfigsRequest()
	req.ValidateOnly = true
	r := kmsg.NewAlterConfigsRequestResource()
	r.ResourceType, r.ResourceName = kind, name
	if kind == kmsg.ConfigResourceTypeBroker && name == "" && !strings.Contains(ops, "min.insync.replicas=") {
		ops += operationsEnd + "min.insync.replicas=1" // AlterConfigs has no delete operation; it removes every key that is not listed
	}
	for _, o := range parseOperations(ops) {
		c := kmsg.NewAlterConfigsRequestResourceConfig()
		c.Name, c.Value = o.name, &o.value
		r.Configs = append(r.Configs, c)
	}
	req.Resources = append(req.Resources, r)
	resp, err := client.SeedBrokers()[0].Request(ctx, req)
	if err != nil {
		return 0, nil, err
	}
	response := resp.(*kmsg.AlterConfigsResponse).Resources[0]
	return response.ErrorCode, response.ErrorMessage, nil
}

func createWith(ctx context.Context, client *kgo.Client, name, ops string) (int16, *string, error) {
	req := kmsg.NewPtrCreateTopicsRequest()
	req.ValidateOnly, req.TimeoutMillis = true, 30_000
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic, topic.NumPartitions, topic.ReplicationFactor = name, 1, 1
	for _, o := range parseOperations(ops) {
		c := kmsg.NewCreateTopicsRequestTopicConfig()
		c.Name, c.Value = o.name, &o.value
		topic.Configs = append(topic.Configs, c)
	}
	req.Topics = append(req.Topics, topic)
	resp, err := client.SeedBrokers()[0].Request(ctx, req)
	if err != nil {
		return 0, nil, err
	}
	response := resp.(*kmsg.CreateTopicsResponse).Topics[0]
	return response.ErrorCode, response.ErrorMessage, nil
}
