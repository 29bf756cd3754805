package tiering

import (
	"strconv"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/model/config"
)

// Config holds the broker settings of a Manager.
type Config struct {
	// Interval is the time between inspections of all tiered partitions (remote.log.manager.task.interval.ms).
	Interval time.Duration
	// RollInterval is the minimum time between two rolls of a partition's active segment for local retention
	// (log.retention.check.interval.ms). It keeps a slow producer from causing one object per record.
	RollInterval time.Duration
	// Uploads and Expirations limit the concurrent uploads, and the concurrent retention and eviction tasks.
	Uploads, Expirations int
	// UploadRate is in bytes per second, measured over UploadWindow.
	UploadRate   int64
	UploadWindow time.Duration
	// FetchRate and FetchWindow limit the downloads for consumers in the same way.
	FetchRate   int64
	FetchWindow time.Duration
	// A failed task is retried after Backoff, which doubles up to BackoffMax and varies by the fraction Jitter.
	Backoff, BackoffMax time.Duration
	Jitter              float64

	URL             string        // storage.url
	CacheBytes      int64         // storage.cache.bytes
	CollectInterval time.Duration // storage.gc.interval.ms
}

// ConfigOf returns the settings in a broker's effective configuration.
func ConfigOf(effective *config.Effective) Config {
	const prefix = "remote.log.manager."
	number := func(key string) int64 {
		value, _ := effective.Lookup(key)
		n, _ := strconv.ParseInt(value, 10, 64) // the configuration has been validated
		return n
	}
	ms := func(key string) time.Duration {
		return time.Duration(min(number(key), maxDurationMs)) * time.Millisecond
	}
	window := func(key string) time.Duration {
		return time.Duration(min(number(key+".num")*number(key+".size.seconds"), maxDurationMs/1000)) * time.Second
	}

	cfg := Config{
		Interval:        time.Duration(min(effective.Static.Applied(prefix+"task.interval.ms"), maxDurationMs)) * time.Millisecond,
		RollInterval:    ms("log.retention.check.interval.ms"),
		Uploads:         int(number(prefix + "copier.thread.pool.size")),
		Expirations:     int(number(prefix + "expiration.thread.pool.size")),
		UploadRate:      number(prefix + "copy.max.bytes.per.second"),
		UploadWindow:    window(prefix + "copy.quota.window"),
		FetchRate:       number(prefix + "fetch.max.bytes.per.second"),
		FetchWindow:     window(prefix + "fetch.quota.window"),
		URL:             effective.Static.String("storage.url"),
		CacheBytes:      number("storage.cache.bytes"),
		CollectInterval: ms("storage.gc.interval.ms"),
		Backoff:         ms(prefix + "task.retry.backoff.ms"),
		BackoffMax:      ms(prefix + "task.retry.backoff.max.ms"),
	}

	jitter, _ := effective.Lookup(prefix + "task.retry.jitter")
	cfg.Jitter, _ = strconv.ParseFloat(jitter, 64) // validated as well
	return cfg
}

// maxDurationMs is ten years. It keeps durations from overflowing.
const maxDurationMs = 10 * 365 * 24 * 3600 * 1000

// backoff returns the delay after the given number of consecutive failures. random is in [0, 1).
func (c *Config) backoff(failures int, random float64) time.Duration {
	d := sched.Backoff{Min: c.Backoff, Max: c.BackoffMax}.Delay(failures - 1)
	return time.Duration(float64(d) * (1 + c.Jitter*(2*random-1)))
}

// topicPolicy holds the settings of a tiered topic, with references to other settings resolved. Times are in milliseconds
// and sizes in bytes. A negative value means no limit.
type topicPolicy struct {
	total, local limits
	// copyLag delays the upload of a closed segment until it is this old or this many bytes follow it (KIP-1241).
	copyLag      limits
	copyDisabled bool
	// readOnly also rules out eviction and the repair of the remote log.
	readOnly bool
}

type limits struct{ ms, bytes int64 }

var noLimits = limits{ms: -1, bytes: -1}

func policyOf(settings *config.TopicSettings) topicPolicy {
	resolve := func(value, reference, referenced int64) int64 {
		if value == reference {
			return referenced
		}
		return value
	}

	resolved := topicPolicy{total: noLimits, copyDisabled: settings.RemoteCopyDisable}
	if settings.Delete {
		resolved.total = limits{ms: settings.RetentionMs, bytes: settings.RetentionBytes}
	}

	// A local retention of -2 stands for the total retention, and a copy lag of -1 for the local retention.
	resolved.local = limits{
		ms:    resolve(settings.LocalRetentionMs, -2, settings.RetentionMs),
		bytes: resolve(settings.LocalRetentionBytes, -2, settings.RetentionBytes),
	}
	resolved.copyLag = limits{
		ms:    resolve(settings.RemoteCopyLagMs, -1, resolved.local.ms),
		bytes: resolve(settings.RemoteCopyLagBytes, -1, resolved.local.bytes),
	}

	if resolved.copyDisabled { // local retention does not apply to a read-only remote log (KIP-950)
		resolved.local = noLimits
	}
	return resolved
}
