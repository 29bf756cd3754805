package node

import (
	"time"

	"github.com/brolga-io/brolga/internal/broker/quorum"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// quorumOptions returns the configured settings of the metadata quorum and its log. For
// settings that are not configured, the quorum uses its own defaults, which are often shorter
// than Kafka's.
func quorumOptions(cfg *config.Static) quorum.Options {
	opts := quorum.Options{
		Log:             metadataLogConfig(cfg),
		ElectionTicks:   electionTicks(cfg),
		ElectionBackoff: millis(cfg, "controller.quorum.election.backoff.max.ms"),
		Linger:          millis(cfg, "controller.quorum.append.linger.ms"),
	}

	for key, field := range map[string]*int{
		"controller.quorum.fetch.max.bytes":          &opts.MaxMessageBytes,
		"controller.quorum.fetch.snapshot.max.bytes": &opts.MaxSnapshotPart,
		"internal.metadata.max.batch.size.in.bytes":  &opts.MaxBatchBytes,
	} {
		if cfg.IsSet(key) {
			*field = cfg.Int(key)
		}
	}

	if key := "controller.quorum.retry.backoff.ms"; cfg.IsSet(key) {
		opts.RetryBackoff = max(time.Duration(cfg.Long(key)), 1) * time.Millisecond // 0 would select the default
	}
	if key := "internal.metadata.delete.delay.millis"; cfg.IsSet(key) {
		opts.DeleteDelayMs = cfg.Long(key)
	}

	const bytesKey, msKey = "metadata.max.retention.bytes", "metadata.max.retention.ms"
	if cfg.IsSet(bytesKey) || cfg.IsSet(msKey) {
		opts.Retention = &quorum.Retention{Bytes: cfg.Long(bytesKey), Ms: cfg.Long(msKey)}
	}
	return opts
}

// electionTicks returns the election timeout in ticks of the quorum's clock. If none is configured it returns 0, which
// selects a default that is much shorter than Kafka's.
func electionTicks(cfg *config.Static) int {
	ticks := 0
	for _, key := range []string{"controller.quorum.fetch.timeout.ms", "controller.quorum.election.timeout.ms"} {
		if cfg.IsSet(key) {
			// Raft requires an election timeout that is longer than the heartbeat interval.
			ticks = max(ticks, cfg.Int(key)/quorum.DefaultTickMs, quorum.DefaultHeartbeatTicks+1)
		}
	}
	return ticks
}

// metadataLogConfig returns the configuration of the metadata log.
func metadataLogConfig(cfg *config.Static) *commitlog.Config {
	c := commitlog.DefaultConfig()
	for _, key := range []string{"metadata.log.segment.bytes", "internal.metadata.log.segment.bytes"} {
		if cfg.IsSet(key) { // the internal key takes precedence and has no minimum
			c.SegmentBytes = max(cfg.Long(key), 1)
		}
	}
	if cfg.IsSet("metadata.log.segment.ms") {
		c.SegmentMs = cfg.Long("metadata.log.segment.ms")
	}
	return &c
}
