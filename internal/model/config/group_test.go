package config_test

import (
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/model/config"
)

func TestRangeErrorNamesTheSettingThatWidensIt(t *testing.T) {
	t.Parallel()
	static, err := config.Load(config.Standalone(), nil)
	if err != nil {
		t.Fatal(err)
	}

	for _, c := range []struct{ key, value, want string }{
		{"share.delivery.count.limit", "20", "inclusive. To widen the range, raise group.share.max.delivery.count.limit "},
		{"share.record.lock.duration.ms", "1000", "inclusive. To widen the range, lower group.share.min.record.lock.duration.ms "},
		{"streams.num.standby.replicas", "5", "equal to 2. To widen the range, raise group.streams.max.standby.replicas "},
		{"streams.task.offset.interval.ms", "1", "equal to 15000. To widen the range, lower group.streams.min.task.offset.interval.ms "},
	} {
		err := config.ValidateGroup(map[string]string{c.key: c.value}, static.Lookup)
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s=%s: got %v, want %q", c.key, c.value, err, c.want)
		}
	}
}
