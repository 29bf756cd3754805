package node

import (
	"slices"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/broker/memory"
	"github.com/brolga-io/brolga/internal/broker/share"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// buildShareLeader creates the component that delivers records to share groups.
func (b *brokerPart) buildShareLeader() {
	b.shares = share.NewLeader(share.LeaderOptions{
		Runtime: b.runtime,
		Find: func(topic wire.UUID, partition int32) (share.Source, error) {
			p, err := b.replicas.FindByID(b.Image(), topic, partition)
			if err != nil {
				return nil, err
			}
			return p, nil
		},
		States:      b.sharePersister,
		Group:       b.sharedRecordsConfig,
		MaxSessions: b.cfg.Int("group.share.max.share.sessions"),
		MaxBytes:    b.cfg.Int("fetch.max.bytes"),
		// The API is built later.
		WithDecoder: func(owner memory.Owner, ordinary bool, work func()) { b.api.WithDecoder(owner, ordinary, work) },
		DeadLetters: deadLetters{b},
		Metrics:     &b.metrics.Share,
		Log:         b.logger(logging.Share),
	})
}

// reconfigureShares is a publisher step that applies changed group configs to waiting records.
func (b *brokerPart) reconfigureShares(_ *metadata.Image, d *metadata.Delta) {
	for _, r := range d.Configs {
		if r.Type == metadata.GroupResource {
			b.shares.Reconfigure(r.Name)
		}
	}
}

// queueProblems returns the problems of share groups in the partitions that this broker leads, sorted.
func (b *brokerPart) queueProblems() []health.QueueProblem {
	all := b.shares.Problems(func(topic string) int64 {
		if settings := b.topicSettings(b.Image(), topic); settings.Delete {
			return settings.RetentionMs
		}
		return -1 // the topic does not delete records by age
	})

	slices.SortFunc(all, health.QueueProblem.Compare)
	// One problem stands for all partitions of a topic, so that they do not crowd out those of other groups.
	all = slices.CompactFunc(all, func(x, y health.QueueProblem) bool {
		x.At, x.UntilMs, x.Others = y.At, y.UntilMs, y.Others
		x.Failure = y.Failure
		return x == y
	})
	return all[:min(len(all), adminapi.MaxReplicaProblems)]
}

// sharedRecordsConfig returns the record delivery settings of a share group.
func (b *brokerPart) sharedRecordsConfig(id string) share.GroupConfig {
	image, effective := b.Image(), b.effective.Load()
	configs := image.Config(metadata.GroupResource, id)
	text := func(name string) string {
		value, _, _ := effective.GroupValue(name, configs)
		return value
	}
	number := func(name string) int64 { return validatedInt(name, text(name)) }

	reset := text(config.ShareOffsetResetKey)
	settings := share.GroupConfig{
		LockMs:        number("share.record.lock.duration.ms"),
		Deliveries:    int16(number("share.delivery.count.limit")),
		Locks:         number("share.partition.max.record.locks"),
		Renew:         text("share.renew.acknowledge.enable") == "true",
		CommittedOnly: text(config.ShareIsolationKey) == "read_committed",
		Begin:         func(nowMs int64) int64 { return config.ResetTimestamp(reset, nowMs) },
		BackoffMs:     number("share.retry.backoff.ms"),
		MaxBackoffMs:  number("share.retry.backoff.max.ms"),
		DelayMs:       number("share.delivery.delay.ms"),
		Ordered:       config.KeepsKeyOrder(configs),
		RetryMs:       number(config.RetryDurationKey),
	}

	named, automatic := deadLetterSettings(image, effective, configs)
	settings.DeadLetters = named != "" || automatic
	return settings
}
