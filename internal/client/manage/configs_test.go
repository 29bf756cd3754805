package manage

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/model/config"
)

func TestEveryConfigHasASubject(t *testing.T) {
	for _, d := range slices.Concat(config.TopicDefs(), config.BrokerDefs(), config.GroupDefs()) {
		if configSubject(d.Name) == otherSubject {
			t.Errorf("%s has none", d.Name)
		}
	}
	for name, want := range map[string]string{
		"log.retention.ms": "Retention", "log.dirs": "Files", "log.format": "Console and metrics", "listener.name.x.ssl.key": "Security",
		"my.own": otherSubject,
	} {
		if got := configSubject(name); got != want {
			t.Errorf("%s: %s, not %s", name, got, want)
		}
	}
}

func TestDefaultFromASynonymHasTheConfigsUnit(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ name, synonym, value, want string }{
		{"log.retention.ms", "log.retention.hours", "168", "604800000"},
		{"log.roll.jitter.ms", "log.roll.jitter.hours", "0", "0"},
		{"log.retention.hours", "log.retention.hours", "168", "168"},
	} {
		got := newConfig(kmsg.ConfigResourceTypeBroker, kmsg.DescribeConfigsResponseResourceConfig{
			Name: c.name,
			ConfigSynonyms: []kmsg.DescribeConfigsResponseResourceConfigConfigSynonym{
				{Name: c.synonym, Value: &c.value, Source: kmsg.ConfigSourceDefaultConfig},
			},
		})
		if *got.Default != c.want {
			t.Errorf("%s has the default %s, want %s", c.name, *got.Default, c.want)
		}
	}
}
