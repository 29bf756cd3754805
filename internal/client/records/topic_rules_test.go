package records

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func TestALongStreamOfFreshRecordsIsNeverRefused(t *testing.T) {
	now := time.UnixMilli(1_000_000_000)
	rules := TopicRules{now: func() time.Time { return now }, start: now.UnixMilli(), retentionMs: 10, aheadMs: 10, behindMs: 10}

	now = now.Add(24 * time.Hour)
	for offset, accepted := range map[int64]bool{-11: false, -10: true, 0: true, 10: true, 11: false} {
		if err := rules.CheckAge(&kgo.Record{Timestamp: time.UnixMilli(now.UnixMilli() + offset)}); (err == nil) != accepted {
			t.Errorf("%d ms from now: got %v, want accepted=%t", offset, err, accepted)
		}
	}
}
