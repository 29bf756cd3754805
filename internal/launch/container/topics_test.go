package container

import (
	"reflect"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/model/config"
)

func TestParseTopics(t *testing.T) {
	got, err := parseTopics(Environ{
		"BROLGA_TOPICS": "orders:6:1:compact, plain ,logs:3:2:compact+delete:retention.ms=7d,", "KAFKA_CREATE_TOPICS": "other:1:1",
	})
	want := []config.TopicSpec{
		{Name: "orders", Partitions: 6, Replicas: 1, Configs: map[string]string{"cleanup.policy": "compact"}},
		{Name: "plain", Configs: map[string]string{}},
		{Name: "logs", Partitions: 3, Replicas: 2, Configs: map[string]string{
			"cleanup.policy": "compact,delete", "retention.ms": "604800000",
		}},
	}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%v, %v", got, err)
	}
	if got, err = parseTopics(Environ{"KAFKA_CREATE_TOPICS": "other:2:1"}); err != nil {
		t.Errorf("KAFKA_CREATE_TOPICS: %v", err)
	} else if len(got) != 1 || got[0].Partitions != 2 {
		t.Errorf("KAFKA_CREATE_TOPICS: got %+v, want one topic with 2 partitions", got)
	}
	if got, err = parseTopics(Environ{}); err != nil || got != nil {
		t.Errorf("none: %v, %v", got, err)
	}
	for _, entry := range []string{":1:1", "a:0", "a:x", "a:1:0", "a:1:1:squash", "a:1:1:compact:more", "a:1:99999"} {
		if got, err := parseTopics(Environ{"BROLGA_TOPICS": entry}); err == nil || !strings.Contains(err.Error(), "entry "+entry+":") {
			t.Errorf("%s: %v, %v", entry, got, err)
		}
	}
	args := strings.Join(createArguments(want[0], "kafka1:19092", "/c"), " ")
	if args != "kafka-topics --bootstrap-server kafka1:19092 --command-config /c --create --if-not-exists --topic "+
		"orders --partitions 6 --replication-factor 1 --config cleanup.policy=compact" {
		t.Error(args)
	}
	if args = strings.Join(createArguments(want[1], "", ""), " "); !strings.HasSuffix(args, "plain --partitions 1 --replication-factor 1") {
		t.Error(args)
	}
}
