package ops

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/admin"
	"github.com/brolga-io/brolga/internal/config"
)

// Sources of a value. A running broker reports file, environment and command-line values only as static.
const (
	fromDefault     = "default"
	fromFile        = "file"
	fromEnvironment = "environment"
	fromCommandLine = "command line"
	fromStatic      = "static"
	fromBroker      = "dynamic, this broker"
	fromAllBrokers  = "dynamic, all brokers"
)

// setting is one key of a configuration.
type setting struct {
	Name string `json:"name"`
	// Value is nil for null and for sensitive keys.
	Value  *string `json:"value"`
	Source string  `json:"source"`
	// From is the file or environment variable.
	From      string `json:"from,omitempty"`
	Note      string `json:"note,omitempty"`
	Default   string `json:"default,omitempty"`
	Sensitive bool   `json:"sensitive,omitempty"`
	// Update is the key's update mode: read-only (needs a restart), per-broker or cluster-wide.
	Update string `json:"update,omitempty"`
}

// text returns the value as it is printed.
func (s *setting) text() string {
	switch {
	case s.Sensitive && s.Source != fromDefault:
		return "[hidden]"
	case s.Value == nil:
		return "null"
	case *s.Value == "":
		return `""`
	}
	return strings.NewReplacer("\n", `\n`, "\r", `\r`, "\x1b", `\e`).Replace(*s.Value)
}

// changed reports whether the value was set, by a user or by brolga.
func (s *setting) changed() bool { return s.Source != fromDefault || s.Note != "" }

// describe adds the key's default and update mode.
func (s *setting) describe() {
	_, _, base := config.SplitListenerPrefix(s.Name)
	d, known := config.Broker(base)
	if !known {
		return
	}
	s.Default, s.Update = d.Default, d.Update.String()
}

// brokerSettings returns the effective configuration of a running broker.
func (t *clusterView) brokerSettings(broker int32) ([]setting, error) {
	entries, err := t.brokerConfigs(broker)
	if err != nil {
		return nil, err
	}
	all := make([]setting, len(entries))
	for i, e := range entries {
		all[i] = setting{Name: e.Name, Value: e.Value, Source: sourceOf(e.Source), Sensitive: e.IsSensitive}
		all[i].describe()
	}
	return all, nil
}

func sourceOf(s kmsg.ConfigSource) string {
	switch s {
	case kmsg.ConfigSourceDefaultConfig:
		return fromDefault
	case kmsg.ConfigSourceStaticBrokerConfig:
		return fromStatic
	case kmsg.ConfigSourceDynamicBrokerConfig:
		return fromBroker
	case kmsg.ConfigSourceDynamicDefaultBrokerConfig:
		return fromAllBrokers
	}
	return admin.ConfigSourceName(s)
}
