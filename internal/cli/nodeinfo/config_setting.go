package nodeinfo

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/model/config"
)

// Sources of a value. A running broker reports file, environment and command-line values only as static.
const (
	FromDefault     = "default"
	FromFile        = "file"
	FromEnvironment = "environment"
	FromCommandLine = "command line"
	fromStatic      = "static"
	FromBroker      = "dynamic, this broker"
	FromAllBrokers  = "dynamic, all brokers"
)

// Setting is one key of a configuration.
type Setting struct {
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
	// OwnDefault is brolga's default if it differs from Default, which is Kafka's.
	OwnDefault string `json:"brolgaDefault,omitempty"`
}

// Text returns the value as it is printed.
func (s *Setting) Text() string {
	switch {
	case s.Sensitive && s.Source != FromDefault:
		return "[hidden]"
	case s.Value == nil:
		return "null"
	case *s.Value == "":
		return `""`
	}
	return wording.Escape(*s.Value)
}

// Changed reports whether the value was set, by a user or by brolga.
func (s *Setting) Changed() bool { return s.Source != FromDefault || s.Note != "" }

// addDefinition adds the key's default and update mode.
func (s *Setting) addDefinition() {
	_, _, base := config.SplitListenerPrefix(s.Name)
	d, known := config.Broker(base)
	if !known {
		return
	}
	s.Default, s.Update, s.OwnDefault = d.Default, d.Update.String(), config.OwnDefault(base)
}

// BrokerSettings returns the effective configuration of a running broker.
func (t *ClusterView) BrokerSettings(broker int32) ([]Setting, error) {
	entries, err := t.BrokerConfigs(broker)
	if err != nil {
		return nil, err
	}

	all := make([]Setting, len(entries))
	for i, e := range entries {
		if e.Value != nil && hasPassword(*e.Value) {
			e.Value, e.IsSensitive = nil, true
		}
		all[i] = Setting{Name: e.Name, Value: e.Value, Source: sourceOf(e.Source), Sensitive: e.IsSensitive}
		all[i].addDefinition()
	}
	return all, nil
}

func sourceOf(s kmsg.ConfigSource) string {
	switch s {
	case kmsg.ConfigSourceDefaultConfig:
		return FromDefault
	case kmsg.ConfigSourceStaticBrokerConfig:
		return fromStatic
	case kmsg.ConfigSourceDynamicBrokerConfig:
		return FromBroker
	case kmsg.ConfigSourceDynamicDefaultBrokerConfig:
		return FromAllBrokers
	}
	return adminclient.ConfigSourceName(s)
}
