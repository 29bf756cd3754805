//go:build integration

package compat

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/test/framework/harness"
)

var update = flag.Bool("update", false, "with COMPAT_TARGET=kafka: regenerate testdata")

// TestDescribeConfigs verifies that DescribeConfigs matches Kafka for a broker, a topic and a group: values, sources,
// synonyms, types, and the sensitive and read-only flags.
func TestDescribeConfigs(t *testing.T) {
	t.Setenv("GOMAXPROCS", "2") // with more cores, the broker's defaults for replica fetchers differ from Kafka's
	b := harness.Start(t, "log.retention.hours=24", "log.cleanup.policy=compact", "ssl.keystore.password=secret", "vendor.key=1",
		"listener.name.plaintext.ssl.client.auth=requested", "listener.name.plaintext.ssl.key.password=secret")
	harness.CreateTopic(t, b.Address, "described", 1, "retention.ms=1000", "min.insync.replicas=1")
	alterBroker(t, b, "1", "plugin.own", "plugin.both", "listener.name.plaintext.max.connections")
	alterBroker(t, b, "", "plugin.all", "plugin.both")
	waittest.Eventually(t, func() error { // Kafka applies the changes with a delay
		for _, line := range describe(t, b, kmsg.ConfigResourceTypeBroker, "1") {
			if strings.HasPrefix(line, "plugin.all\t") {
				return nil
			}
		}
		return errors.New("the dynamic configs do not hold yet")
	})
	for _, tt := range []struct {
		file, name string
		kind       kmsg.ConfigResourceType
	}{
		{"broker", "1", kmsg.ConfigResourceTypeBroker},
		{"brokers", "", kmsg.ConfigResourceTypeBroker},
		{"topic", "described", kmsg.ConfigResourceTypeTopic},
		{"group", "group", kmsg.ConfigResourceTypeGroupConfig},
	} {
		t.Run(tt.file, func(t *testing.T) {
			got := describe(t, b, tt.kind, tt.name)
			path := "testdata/describe_" + tt.file + ".tsv"
			if *update && harness.Kafka() {
				if err := os.WriteFile(path, []byte(strings.Join(got, "")), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			recorded, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			want := slices.Collect(strings.Lines(string(recorded)))
			if !harness.Kafka() { // brolga has another default, and a broker key for it
				intended := func(line string) bool { return strings.HasPrefix(line, "share.isolation.level\t") }
				got, want = slices.DeleteFunc(got, intended), slices.DeleteFunc(want, intended)
			}
			for _, line := range want {
				if !slices.Contains(got, line) {
					t.Errorf("missing: %s", line)
				}
			}
			for _, line := range got {
				if !slices.Contains(want, line) {
					t.Errorf("not Kafka's: %s", line)
				}
			}
		})
	}
}

// alterBroker sets dynamic configs of a broker or, with an empty name, of all brokers.
func alterBroker(t *testing.T, b *harness.Broker, name string, keys ...string) {
	t.Helper()
	var configs []kadm.AlterConfig
	for _, key := range keys {
		configs = append(configs, kadm.AlterConfig{Op: kadm.SetConfig, Name: key, Value: kmsg.StringPtr("500")})
	}
	alter := harness.Admin(t, b.Address).AlterBrokerConfigs
	var ids []int32
	if name != "" {
		ids = append(ids, 1)
	}
	resp, err := alter(t.Context(), configs, ids...)
	if err != nil || resp[0].Err != nil {
		t.Fatal(err, resp)
	}
}

// describe returns a line for each config of a resource. It omits those that depend on the
// test's ports and directories, and brolga's own.
func describe(t *testing.T, b *harness.Broker, kind kmsg.ConfigResourceType, name string) []string {
	t.Helper()
	req := kmsg.NewPtrDescribeConfigsRequest()
	req.IncludeSynonyms, req.IncludeDocumentation = true, true
	r := kmsg.NewDescribeConfigsRequestResource()
	r.ResourceType, r.ResourceName = kind, name
	req.Resources = append(req.Resources, r)
	resp, err := req.RequestWith(t.Context(), harness.NewFranz(t, b.Address))
	if err != nil {
		t.Fatal(err)
	}
	if err := kerr.ErrorForCode(resp.Resources[0].ErrorCode); err != nil {
		t.Fatalf("%v: %s", err, deref(resp.Resources[0].ErrorMessage))
	}
	var lines []string
	for _, c := range resp.Resources[0].Configs {
		if d, ok := config.Broker(c.Name); ok && d.Own {
			continue
		}
		switch c.Name {
		case "listeners", "advertised.listeners", "log.dirs", "controller.listener.names", "controller.quorum.voters",
			"listener.security.protocol.map":
			continue
		}
		var chain []string
		for _, s := range c.ConfigSynonyms {
			chain = append(chain, fmt.Sprintf("%s=%s %s", s.Name, deref(s.Value), s.Source))
		}
		documented := c.Documentation != nil && *c.Documentation != ""
		lines = append(lines, strings.Join([]string{
			c.Name, deref(c.Value), c.Source.String(), c.ConfigType.String(),
			"readonly=" + strconv.FormatBool(c.ReadOnly), "sensitive=" + strconv.FormatBool(c.IsSensitive),
			"documented=" + strconv.FormatBool(documented), strings.Join(chain, ", "),
		}, "\t")+"\n")
	}
	slices.Sort(lines)
	return lines
}

func deref(s *string) string {
	if s == nil {
		return "null"
	}
	return *s
}
