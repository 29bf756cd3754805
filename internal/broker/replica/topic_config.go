package replica

import (
	"slices"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// topicConfig holds the effective settings of a topic. All of the topic's logs share the log field.
type topicConfig struct {
	config.TopicSettings
	log commitlog.Config
}

// configCache shares one topicConfig among all topics that have no config overrides.
type configCache struct {
	plain *topicConfig
}

func (c *configCache) reset() { c.plain = nil }

// outdated reports whether d changes broker configs or cluster-wide defaults, which can affect all topics.
func (c *configCache) outdated(d *metadata.Delta) bool {
	return slices.ContainsFunc(d.Configs, func(r metadata.Resource) bool { return r.Type == brokerResource })
}

// of returns the settings of a topic, adjusted for mirroring and for suspended retention.
func (c *configCache) of(s *Set, img *metadata.Image, topic string) *topicConfig {
	settings := c.configured(s, img, topic)
	settings = markMirrored(settings, img, topic)
	return suspendRetention(settings, img, topic)
}

// configured returns the settings that follow from a topic's configs and the defaults.
func (c *configCache) configured(s *Set, img *metadata.Image, topic string) *topicConfig {
	if len(img.Config(topicResource, topic)) > 0 {
		return newTopicConfig(s.opts.Settings(img, topic))
	}
	if c.plain == nil {
		c.plain = newTopicConfig(s.opts.Settings(img, topic))
	}
	return c.plain
}

func newTopicConfig(t config.TopicSettings) *topicConfig {
	return &topicConfig{TopicSettings: t, log: commitlog.Config{
		SegmentBytes:           int64(t.SegmentBytes),
		SegmentMs:              t.SegmentMs,
		SegmentJitterMs:        t.SegmentJitterMs,
		SegmentIndexBytes:      int64(t.SegmentIndexBytes),
		IndexIntervalBytes:     int64(t.IndexIntervalBytes),
		RetentionMs:            t.RetentionMs,
		RetentionBytes:         t.RetentionBytes,
		FileDeleteDelayMs:      t.FileDeleteDelayMs,
		FlushMessages:          t.FlushMessages,
		FlushMs:                t.FlushMs,
		MaxMessageBytes:        int64(t.MaxMessageBytes),
		MaxRecordBytes:         int64(t.MaxDecompressedMessageBytes),
		LogAppendTime:          t.LogAppendTime,
		TimestampBeforeMaxMs:   t.TimestampBeforeMaxMs,
		TimestampAfterMaxMs:    t.TimestampAfterMaxMs,
		Delete:                 t.Delete,
		Compact:                t.Compact,
		Remote:                 t.RemoteStorage,
		MinCleanableDirtyRatio: t.MinCleanableDirtyRatio,
		DeleteRetentionMs:      t.DeleteRetentionMs,
		MinCompactionLagMs:     t.MinCompactionLagMs,
		MaxCompactionLagMs:     t.MaxCompactionLagMs,
	}}
}

// LogConfig returns the part of a topic's settings that its logs need.
func LogConfig(t config.TopicSettings) *commitlog.Config {
	return &newTopicConfig(t).log
}
