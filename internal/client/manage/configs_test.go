package manage

import (
	"slices"
	"testing"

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
