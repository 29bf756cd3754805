package node

import "testing"

var tieringKeys = []keyCheck{
	{"log.retention.check.interval.ms", reachesTiering("7000", "config.RollInterval", "7s")},
	{"remote.log.manager.copier.thread.pool.size", reachesTiering("7", "config.Uploads", "7")},
	{"remote.log.manager.copy.max.bytes.per.second", reachesTiering("7", "throttle.perSecond", "7")},
	{"remote.log.manager.copy.quota.window.num", reachesTiering("7", "throttle.window", "7s")},
	{"remote.log.manager.copy.quota.window.size.seconds", reachesTiering("2", "throttle.window", "22s")},
	{"remote.log.manager.expiration.thread.pool.size", reachesTiering("7", "config.Expirations", "7")},
	{"remote.log.manager.fetch.max.bytes.per.second", reachesTiering("7", "storage.opts.Throttle.perSecond", "7")},
	{"remote.log.manager.fetch.quota.window.num", reachesTiering("7", "storage.opts.Throttle.window", "7s")},
	{"remote.log.manager.fetch.quota.window.size.seconds", reachesTiering("2", "storage.opts.Throttle.window", "22s")},
	{"remote.log.manager.task.interval.ms", reachesTiering("7000", "config.Interval", "7s")},
	{"remote.log.manager.task.retry.backoff.max.ms", reachesTiering("7000", "config.BackoffMax", "7s")},
	{"remote.log.manager.task.retry.backoff.ms", reachesTiering("7000", "config.Backoff", "7s")},
	{"remote.log.manager.task.retry.jitter", reachesTiering("0.25", "config.Jitter", "0.25")},
	{"remote.log.storage.manager.class.name", rejects("com.example.Plugin", "set storage.url", "remote.log.storage.system.enable=true")},
	{"remote.log.storage.manager.impl.prefix", rejects("own.", "own.storage.backend.class", "remote.log.storage.system.enable=true",
		"remote.log.storage.manager.class.name=io.aiven.kafka.tieredstorage.RemoteStorageManager")},
	{"remote.log.storage.system.enable", rejects("false", "Remove one", "storage.url=file:///tiered")},
	{"storage.cache.bytes", reachesTiering("7000000", "storage.opts.CacheBytes", "7000000")},
	{"storage.gc.interval.ms", reachesTiering("7000", "collector.opts.Interval", "7s")},
}

// reachesTiering is passes for a field of the tiering manager, which exists only with storage.url.
func reachesTiering(value, path, want string) check {
	return func(t *testing.T, key string) {
		passes(value, "tiering."+path, want, "storage.url=file://"+t.TempDir())(t, key)
	}
}
