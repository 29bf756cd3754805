package node

import (
	"fmt"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/wire"
)

type loggerOp = wire.IncrementalAlterConfigsRequestAlterableConfig

// alterLoggers changes a broker's loggers.
func (r *testNode) alterLoggers(version int16, broker string, validate bool, ops ...loggerOp) (wire.ErrorCode, string) {
	r.t.Helper()
	req := &wire.IncrementalAlterConfigsRequest{ValidateOnly: validate}
	req.Resources = []wire.IncrementalAlterConfigsRequestAlterConfigsResource{{ResourceType: 8, ResourceName: broker, Configs: ops}}
	row := roundTrip(r, req, version, &wire.IncrementalAlterConfigsResponse{}).Responses[0]
	if row.ErrorMessage == nil {
		return row.ErrorCode, ""
	}
	return row.ErrorCode, *row.ErrorMessage
}

// loggerLevels returns the loggers of broker 1.
func (r *testNode) loggerLevels(version int16, keys ...string) map[string]string {
	r.t.Helper()
	req := &wire.DescribeConfigsRequest{IncludeSynonyms: true}
	req.Resources = []wire.DescribeConfigsRequestDescribeConfigsResource{{ResourceType: 8, ResourceName: "1", ConfigurationKeys: keys}}
	row := roundTrip(r, req, version, &wire.DescribeConfigsResponse{}).Results[0]
	if row.ErrorCode != wire.None {
		r.t.Fatal(row.ErrorCode.Name())
	}
	levels := map[string]string{}
	for _, c := range row.Configs {
		if c.ConfigSource != int8(config.SourceBrokerLogger) {
			r.t.Errorf("%s has the source %d, want %d", c.Name, c.ConfigSource, int8(config.SourceBrokerLogger))
		}
		if c.IsSensitive {
			r.t.Errorf("%s is sensitive", c.Name)
		}
		if c.ReadOnly {
			r.t.Errorf("%s is read-only", c.Name)
		}
		if len(c.Synonyms) > 0 {
			r.t.Errorf("%s has the synonyms %+v, want none", c.Name, c.Synonyms)
		}
		levels[c.Name] = *c.Value
	}
	return levels
}

func TestBrokerLoggers(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir())
	defer n.stop()
	value := func(s string) *string { return &s }
	set := func(logger, level string) loggerOp { return loggerOp{Name: logger, Value: value(level)} }
	n.everyVersion(wire.APIKeyIncrementalAlterConfigs, func(version int16) {
		for _, op := range []struct {
			validate bool
			op       loggerOp
			want     string
		}{
			{true, set(logging.API, "DEBUG"), "INFO"}, {false, set(logging.API, "DEBUG"), "DEBUG"},
			{true, loggerOp{Name: logging.API, ConfigOperation: 1}, "DEBUG"},
			{false, loggerOp{Name: logging.API, ConfigOperation: 1}, "INFO"},
		} {
			if code, message := n.alterLoggers(version, "1", op.validate, op.op); code != wire.None {
				t.Errorf("version %d: %v %s", version, code.Name(), message)
			}
			n.everyVersion(wire.APIKeyDescribeConfigs, func(v int16) {
				if got := n.loggerLevels(v)[logging.API]; got != op.want {
					t.Errorf("DescribeConfigs %d after %+v: %s, want %s", v, op.op, got, op.want)
				}
				if got := n.loggerLevels(v, logging.Root); len(got) != 1 || got[logging.Root] != "INFO" {
					t.Errorf("DescribeConfigs %d of root: %v", v, got)
				}
			})
		}
	})
	if log := n.text.String(); !strings.Contains(log, "WARN Updated the log level of "+logging.API+" to DEBUG ("+logging.API+")") ||
		!strings.Contains(log, "WARN Unset the log level of "+logging.API) {
		t.Errorf("log:\n%s", log)
	}
	listed := roundTrip(n, &wire.ListConfigResourcesRequest{ResourceTypes: []int8{8}}, 1, &wire.ListConfigResourcesResponse{})
	if len(listed.ConfigResources) != 1 {
		t.Fatalf("listed %d resources, want 1", len(listed.ConfigResources))
	}
	mustEqual(t, listed.ConfigResources[0].ResourceName, "1")
	mustEqual(t, listed.ConfigResources[0].ResourceType, 8)
}

func TestInvalidBrokerLoggerChangesAreRejected(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir())
	defer n.stop()
	value := func(s string) *string { return &s }
	n.everyVersion(wire.APIKeyIncrementalAlterConfigs, func(version int16) {
		for _, tc := range []struct {
			broker string
			ops    []loggerOp
			code   wire.ErrorCode
			want   string
		}{
			{"1", []loggerOp{{Name: "no.such", Value: value("INFO")}}, wire.InvalidConfig, "Logger no.such does not exist!"},
			{"1", []loggerOp{{Name: "no.such", ConfigOperation: 1}}, wire.InvalidConfig, "Logger no.such does not exist!"},
			{"1", []loggerOp{{Name: "root", Value: value("LOUD")}}, wire.InvalidConfig,
				"Cannot set the log level of root to LOUD as it is not a supported log level. " +
					"Valid log levels are DEBUG, ERROR, FATAL, INFO, TRACE, WARN"},
			{"1", []loggerOp{{Name: "root", Value: value("debug")}}, wire.InvalidConfig,
				"Cannot set the log level of root to debug as it is not a supported log level. " +
					"Valid log levels are DEBUG, ERROR, FATAL, INFO, TRACE, WARN"},
			{"1", []loggerOp{{Name: "root", ConfigOperation: 1}}, wire.InvalidRequest, "Removing the log level of the root logger is not allowed"},
			{"1", []loggerOp{{Name: "root", ConfigOperation: 2, Value: value("INFO")}}, wire.InvalidRequest,
				"APPEND operation is not allowed for the BROKER_LOGGER resource"},
			{"1", []loggerOp{{Name: "root", ConfigOperation: 3, Value: value("INFO")}}, wire.InvalidRequest,
				"SUBTRACT operation is not allowed for the BROKER_LOGGER resource"},
			{"1", []loggerOp{{Name: "root", ConfigOperation: 9, Value: value("INFO")}}, wire.InvalidRequest,
				"Unknown operation type 9 is not allowed for the BROKER_LOGGER resource"},
			{"1", []loggerOp{{Name: "root"}}, wire.InvalidRequest, "Null value not supported for : root"},
			{"1", []loggerOp{{Name: "root", Value: value("WARN")}, {Name: "root", Value: value("WARN")}}, wire.InvalidRequest,
				"Error due to duplicate config keys"},
			{"1", []loggerOp{{Name: "root", Value: value("WARN")}, {Name: "no.such", Value: value("WARN")}}, wire.InvalidConfig,
				"Logger no.such does not exist!"},
			{"2", []loggerOp{{Name: "root", Value: value("WARN")}}, wire.InvalidRequest, "Unexpected node id. Expected 1, but received 2"},
			{"x", []loggerOp{{Name: "root", Value: value("WARN")}}, wire.InvalidRequest, "Node id must be an integer, but it is: x"},
			{"", []loggerOp{{Name: "root", Value: value("WARN")}}, wire.InvalidRequest, "Node id must be an integer, but it is: "},
		} {
			if code, message := n.alterLoggers(version, tc.broker, false, tc.ops...); code != tc.code || message != tc.want {
				t.Errorf("version %d: %v %q, want %v %q", version, code.Name(), message, tc.code.Name(), tc.want)
			}
		}
	})
	if level := n.loggerLevels(4)[logging.Root]; level != "INFO" {
		t.Errorf("the root logger is at %s", level)
	}
	for broker, want := range map[string]string{
		"": "Broker id must not be empty", "x": "Broker id must be an integer, but it is: x",
		"7": "Unexpected broker id, expected 1 but received 7",
	} {
		req := &wire.DescribeConfigsRequest{
			Resources: []wire.DescribeConfigsRequestDescribeConfigsResource{{ResourceType: 8, ResourceName: broker}},
		}
		row := roundTrip(n, req, 4, &wire.DescribeConfigsResponse{}).Results[0]
		if row.ErrorCode != wire.InvalidRequest {
			t.Errorf("%q: got %s, want INVALID_REQUEST", broker, row.ErrorCode.Name())
		}
		if row.ErrorMessage == nil {
			t.Errorf("%q: got no message, want %q", broker, want)
		} else if *row.ErrorMessage != want {
			t.Errorf("%q: the message is %q, want %q", broker, *row.ErrorMessage, want)
		}
	}
}

// TestBrokerLoggersMixedWithTopics verifies that a request with a logger, a topic and a duplicate resource gets one
// result for each, in order.
func TestBrokerLoggersMixedWithTopics(t *testing.T) {
	t.Parallel()
	n := startForBadInput(t)
	defer n.stop()
	level, retention := "WARN", "5000"
	type resource = wire.IncrementalAlterConfigsRequestAlterConfigsResource
	logger := resource{ResourceType: 8, ResourceName: "1", Configs: []loggerOp{{Name: logging.Group, Value: &level}}}
	topic := resource{ResourceType: 2, ResourceName: probeTopic, Configs: []loggerOp{{Name: "retention.ms", Value: &retention}}}
	unknown := resource{ResourceType: 2, ResourceName: "nope", Configs: topic.Configs}
	other := resource{ResourceType: 8, ResourceName: "9", Configs: logger.Configs}
	req := &wire.IncrementalAlterConfigsRequest{Resources: []resource{unknown, logger, topic, other, other}}
	resp := roundTrip(n, req, 1, &wire.IncrementalAlterConfigsResponse{})
	got := ""
	for _, r := range resp.Responses {
		got += fmt.Sprintf("%d %s %s; ", r.ResourceType, r.ResourceName, r.ErrorCode.Name())
	}
	if want := "2 nope UNKNOWN_TOPIC_OR_PARTITION; 8 1 NONE; 2 works NONE; 8 9 INVALID_REQUEST; 8 9 INVALID_REQUEST; "; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	if n.loggerLevels(4)[logging.Group] != level || n.publisher.Image().Config(2, probeTopic)["retention.ms"] != retention {
		t.Errorf("%v %v", n.loggerLevels(4), n.publisher.Image().Config(2, probeTopic))
	}
}
