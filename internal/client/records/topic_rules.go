package records

import (
	"context"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/model/auth"
)

const (
	aheadConfig  = "message.timestamp.after.max.ms"
	behindConfig = "message.timestamp.before.max.ms"
)

// TopicRules are what the configs of a topic demand of new records.
type TopicRules struct {
	now   func() time.Time
	start int64 // in Unix milliseconds
	// The limits are math.MaxInt64 if they do not apply.
	retentionMs, aheadMs, behindMs, maxBytes int64
	needsKey                                 bool
}

// TopicRules returns the rules as of now. They allow everything if the configs cannot be described. allowExpired omits the retention.
func (rw *ReadWriter) TopicRules(ctx context.Context, topic string, allowExpired bool) TopicRules {
	configs := map[string]string{}
	if rw.CheckTopic(ctx, auth.DescribeConfigs, topic) == nil { // brokers log every denial
		described, _ := rw.DescribeConfigs(ctx, kmsg.ConfigResourceTypeTopic, []string{topic},
			[]string{"cleanup.policy", "retention.ms", "max.message.bytes", "message.timestamp.type", aheadConfig, behindConfig})
		for _, config := range described[topic] {
			if config.Value != nil {
				configs[config.Name] = *config.Value
			}
		}
	}

	limit := func(name string, applies bool) int64 {
		if n, err := strconv.ParseInt(configs[name], 10, 64); applies && err == nil && n >= 0 {
			return n
		}
		return math.MaxInt64
	}
	keepsTimestamps := configs["message.timestamp.type"] != "LogAppendTime"
	return TopicRules{
		now:         rw.Now,
		start:       rw.Now().UnixMilli(),
		retentionMs: limit("retention.ms", keepsTimestamps && !allowExpired && strings.Contains(configs["cleanup.policy"], "delete")),
		aheadMs:     limit(aheadConfig, keepsTimestamps),
		behindMs:    limit(behindConfig, keepsTimestamps),
		maxBytes:    limit("max.message.bytes", true),
		needsKey:    strings.Contains(configs["cleanup.policy"], "compact"),
	}
}

// CheckAge refuses a record whose timestamp a broker would reject now, or that the topic's retention could delete at once.
func (t TopicRules) CheckAge(r *kgo.Record) error {
	at, now := r.Timestamp.UnixMilli(), t.now().UnixMilli()
	switch {
	case at < 0: // the record has no timestamp, and expires by the time at which it was written
		return nil
	case at-now > t.aheadMs:
		return outOfRange(r, aheadConfig)
	case now-at > t.behindMs:
		return outOfRange(r, behindConfig)
	case t.start-at <= t.retentionMs:
		return nil
	}
	return &failure.Error{Status: 400, Code: failure.CodeInvalid,
		Message: fmt.Sprintf("The record's timestamp, %s, is past the topic's retention (retention.ms=%d), so it could be deleted within "+
			"minutes.", r.Timestamp.UTC().Format(time.RFC3339), t.retentionMs),
		Hint:        "Raise the retention, do not keep the timestamps (--new-timestamps), or allow expired records (--allow-expired).",
		CommandHint: "Raise the retention, or add --new-timestamps or --allow-expired."}
}

func outOfRange(r *kgo.Record, config string) error {
	return failure.Invalid("", fmt.Sprintf("The record's timestamp, %s, is further from the current time than the topic's %s allows. "+
		"Raise that config, or do not keep the timestamps (--new-timestamps).", r.Timestamp.UTC().Format(time.RFC3339), config))
}
