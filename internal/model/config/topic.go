package config

import (
	"math"
	"slices"
	"strconv"
	"strings"
)

// Lookup returns the current value of a broker key, or its default; ok is false if it is null.
type Lookup func(name string) (value string, ok bool)

// Lookup returns the value of a key in the static configuration.
func (s *Static) Lookup(name string) (string, bool) {
	v, _, ok := s.Get(name)
	return v, ok
}

// TopicSettings holds all settings of a topic. Times are in milliseconds, sizes in bytes. As in Kafka, -1 stands for no
// limit; -2 in the Local… fields stands for the total retention.
type TopicSettings struct {
	Delete, Compact bool // cleanup.policy

	CompressionType                 string // producer, uncompressed, gzip, snappy, lz4 or zstd
	GzipLevel, LZ4Level, ZstdLevel  int
	MaxMessageBytes                 int32
	MaxDecompressedMessageBytes     int32
	LogAppendTime                   bool // message.timestamp.type
	TimestampBeforeMaxMs            int64
	TimestampAfterMaxMs             int64
	SegmentBytes, SegmentIndexBytes int32
	SegmentMs, SegmentJitterMs      int64
	IndexIntervalBytes              int32
	Preallocate                     bool
	FileDeleteDelayMs               int64
	RetentionMs, RetentionBytes     int64
	FlushMessages, FlushMs          int64
	MinCleanableDirtyRatio          float64
	MinCompactionLagMs              int64
	MaxCompactionLagMs              int64
	DeleteRetentionMs               int64
	DeletionProtected               bool // deletion.protection.enable
	MinInsyncReplicas               int32
	UncleanLeaderElection           bool
	LeaderThrottledReplicas         []string // partition:broker pairs, or *
	FollowerThrottledReplicas       []string
	DeadLetterQueue                 bool // errors.deadletterqueue.group.enable
	RemoteStorage                   bool
	RemoteCopyDisable               bool
	RemoteDeleteOnDisable           bool
	RemoteCopyLagMs                 int64
	RemoteCopyLagBytes              int64
	LocalRetentionMs                int64
	LocalRetentionBytes             int64
	Schemas                         SchemaValidation
	Table                           bool // table.enable
	TableJSONColumns                bool
	TableRetentionMs                int64
}

// SchemaValidation holds a topic's confluent.*.schema.validation and confluent.*.subject.name.strategy settings.
type SchemaValidation struct {
	Keys, Values               bool
	KeyStrategy, ValueStrategy string // TopicNameStrategy, RecordNameStrategy or TopicRecordNameStrategy
}

// TopicValue returns the current value of a topic key in canonical form: the topic's own, else
// the broker's from the first synonym that is not null (minutes and hours converted to
// milliseconds), else the default. ok is false if it is null.
func TopicValue(def Def, overrides map[string]string, broker Lookup) (value string, ok bool) {
	if v, set := overrides[def.Name]; set {
		if v, err := def.Parse(v); err == nil {
			return v, true
		}
	}

	for _, name := range def.Synonyms {
		if v, set := broker(name); set {
			return inMilliseconds(name, v), true
		}
	}
	return def.Default, !def.Null
}

// inMilliseconds converts the value of a key in minutes or hours.
func inMilliseconds(name, value string) string {
	var factor int64
	switch {
	case strings.HasSuffix(name, ".minutes"):
		factor = 60 * 1000
	case strings.HasSuffix(name, ".hours"):
		factor = 60 * 60 * 1000
	default:
		return value
	}

	n, err := strconv.ParseInt(value, 10, 64)
	if err != nil {
		return value
	}
	return strconv.FormatInt(n*factor, 10)
}

// ResolveTopic returns the settings of a topic with these overrides on a broker with that configuration. Invalid stored
// values, which only a damaged or foreign log contains, are treated as unset.
func ResolveTopic(overrides map[string]string, broker Lookup) TopicSettings {
	r := resolver{overrides, broker}
	policy := r.list("cleanup.policy")
	return TopicSettings{
		Delete:                      slices.Contains(policy, "delete"),
		Compact:                     slices.Contains(policy, "compact"),
		CompressionType:             r.text("compression.type"),
		GzipLevel:                   int(r.long("compression.gzip.level")),
		LZ4Level:                    int(r.long("compression.lz4.level")),
		ZstdLevel:                   int(r.long("compression.zstd.level")),
		MaxMessageBytes:             int32(r.long("max.message.bytes")),
		MaxDecompressedMessageBytes: int32(r.long("max.decompressed.message.bytes")),
		LogAppendTime:               r.text("message.timestamp.type") == "LogAppendTime",
		TimestampBeforeMaxMs:        r.long("message.timestamp.before.max.ms"),
		TimestampAfterMaxMs:         r.long("message.timestamp.after.max.ms"),
		SegmentBytes:                r.segmentBytes(),
		SegmentIndexBytes:           int32(r.long("segment.index.bytes")),
		SegmentMs:                   r.long("segment.ms"),
		SegmentJitterMs:             r.long("segment.jitter.ms"),
		IndexIntervalBytes:          int32(r.long("index.interval.bytes")),
		Preallocate:                 r.bool("preallocate"),
		FileDeleteDelayMs:           r.long("file.delete.delay.ms"),
		RetentionMs:                 max(-1, r.long("retention.ms")),
		RetentionBytes:              r.long("retention.bytes"),
		FlushMessages:               r.long("flush.messages"),
		FlushMs:                     r.long("flush.ms"),
		MinCleanableDirtyRatio:      r.double("min.cleanable.dirty.ratio"),
		MinCompactionLagMs:          r.long("min.compaction.lag.ms"),
		MaxCompactionLagMs:          r.long("max.compaction.lag.ms"),
		DeleteRetentionMs:           r.long("delete.retention.ms"),
		DeletionProtected:           IsDeletionProtected(overrides),
		MinInsyncReplicas:           int32(r.long("min.insync.replicas")),
		UncleanLeaderElection:       r.bool("unclean.leader.election.enable"),
		LeaderThrottledReplicas:     r.list("leader.replication.throttled.replicas"),
		FollowerThrottledReplicas:   r.list("follower.replication.throttled.replicas"),
		DeadLetterQueue:             r.bool("errors.deadletterqueue.group.enable"),
		RemoteStorage:               r.bool("remote.storage.enable"),
		RemoteCopyDisable:           r.bool("remote.log.copy.disable"),
		RemoteDeleteOnDisable:       r.bool("remote.log.delete.on.disable"),
		RemoteCopyLagMs:             r.long("remote.copy.lag.ms"),
		RemoteCopyLagBytes:          r.long("remote.copy.lag.bytes"),
		LocalRetentionMs:            r.long("local.retention.ms"),
		LocalRetentionBytes:         r.long("local.retention.bytes"),
		Table:                       r.bool("table.enable"),
		TableJSONColumns:            r.bool("table.json.columns"),
		TableRetentionMs:            r.long("table.retention.ms"),
		Schemas: SchemaValidation{
			Keys:          r.bool("confluent.key.schema.validation"),
			KeyStrategy:   r.text("confluent.key.subject.name.strategy"),
			Values:        r.bool("confluent.value.schema.validation"),
			ValueStrategy: r.text("confluent.value.subject.name.strategy"),
		},
	}
}

// ElectionSettings resolves only the two topic settings that affect leader election. It is cheaper than ResolveTopic.
func ElectionSettings(overrides map[string]string, broker Lookup) (minInsyncReplicas int, unclean bool) {
	r := resolver{overrides, broker}
	return int(r.long("min.insync.replicas")), r.bool("unclean.leader.election.enable")
}

// resolver reads typed topic values. A number that is null reads as 0.
type resolver struct {
	overrides map[string]string
	broker    Lookup
}

func (r resolver) text(name string) string {
	d, ok := Topic(name)
	if !ok {
		panic("BUG: unknown topic config " + name)
	}
	v, _ := TopicValue(d, r.overrides, r.broker)
	return v
}

func (r resolver) bool(name string) bool { return r.text(name) == "true" }

func (r resolver) list(name string) []string { return SplitList(r.text(name)) }

func (r resolver) long(name string) int64 {
	n, err := strconv.ParseInt(r.text(name), 10, 64)
	if err != nil {
		return 0
	}
	return n
}

func (r resolver) double(name string) float64 {
	f, err := strconv.ParseFloat(r.text(name), 64)
	if err != nil {
		return 0
	}
	return f
}

// segmentBytes returns the segment size. internal.segment.bytes, which tests use, may be below the minimum of
// segment.bytes.
func (r resolver) segmentBytes() int32 {
	if n := r.long("internal.segment.bytes"); n > 0 {
		return int32(min(n, math.MaxInt32))
	}
	return int32(r.long("segment.bytes"))
}
