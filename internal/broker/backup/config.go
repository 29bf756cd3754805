package backup

import (
	"cmp"
	"maps"
	"strconv"
	"time"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

// Config holds the broker settings of a Manager.
type Config struct {
	Interval        time.Duration     // backup.interval.ms; 0 disables the schedule
	Retention       time.Duration     // backup.retention.ms
	Exclude         []string          // backup.exclude.topics
	CollectInterval time.Duration     // storage.gc.interval.ms
	Uploads         int               // remote.log.manager.copier.thread.pool.size
	URL             string            // storage.url
	Defaults        map[string]string // config.RetentionDefaults, and those of metadata.BackupKeys that server.properties sets
}

// ConfigOf returns the settings in a broker's effective configuration.
func ConfigOf(effective *config.Effective) Config {
	const maxMs = 100 * 365 * 24 * 3600 * 1000 // keeps durations from overflowing
	number := func(key string) int64 {
		value, _ := effective.Lookup(key)
		n, _ := strconv.ParseInt(value, 10, 64) // the configuration has been validated
		return n
	}
	ms := func(key string) time.Duration { return time.Duration(min(number(key), maxMs)) * time.Millisecond }

	exclude, _ := effective.Lookup("backup.exclude.topics")
	return Config{
		Interval:        ms("backup.interval.ms"),
		Retention:       ms("backup.retention.ms"),
		Exclude:         config.SplitList(exclude),
		CollectInterval: ms("storage.gc.interval.ms"),
		Uploads:         int(number("remote.log.manager.copier.thread.pool.size")),
		URL:             effective.Static.String("storage.url"),
		Defaults:        WithSchedule(config.RetentionDefaults(effective.Lookup), effective.Static),
	}
}

// WithSchedule returns a copy of defaults, which may be nil, with those of metadata.BackupKeys that a node's file sets.
func WithSchedule(defaults map[string]string, file *config.Static) map[string]string {
	all := maps.Collect(maps.All(defaults))
	for _, key := range metadata.BackupKeys {
		if file.IsSet(key) {
			all[key] = file.String(key)
		}
	}
	return all
}

// excludes reports whether the records of a topic are left out of backups.
func (c *Config) excludes(topic string) bool {
	if metadata.InternalTopic(topic) || topic == metadata.SchemasTopic {
		return false
	}
	return config.MatchesTopic(c.Exclude, topic)
}

// PauseLimit is the time after which a broker resumes its high watermarks on its own.
const PauseLimit = 100 * time.Millisecond

// Timing holds the other time limits. Only tests change them; a zero field has the default in parentheses.
type Timing struct {
	// Backoff (100 ms) is the delay after a job's first failed attempt. It doubles up to 50 times that.
	Backoff time.Duration
	// Poll (1 s) is how long a request waits for a broker's uploads to finish, and how often a broker checks its pins.
	Poll time.Duration
	// Wait (5 s) limits the waits for metadata, and for a checkpoint offset to be committed.
	Wait time.Duration
	// Lease (30 s) is the time without a request from the coordinator after which a broker abandons an attempt.
	Lease time.Duration
	// Stall (5 min) is the time without progress after which a broker releases its pins.
	Stall time.Duration
	// Backlog (10 min) is the time after which the upload of a backlog is saved as an incomplete backup, and then continued.
	Backlog time.Duration
	// Retry (5 min) is the longest time between a failed scheduled job and the next one.
	Retry time.Duration
	// Maintenance (1 min) is the interval of the checks for expired and unpublished backups.
	Maintenance time.Duration
	// Day (24 h) is the age beyond which backups are thinned out, and the period for which one is kept.
	Day time.Duration
}

func (t Timing) withDefaults() Timing {
	return Timing{
		Backoff:     cmp.Or(t.Backoff, 100*time.Millisecond),
		Poll:        cmp.Or(t.Poll, time.Second),
		Wait:        cmp.Or(t.Wait, 5*time.Second),
		Lease:       cmp.Or(t.Lease, 30*time.Second),
		Stall:       cmp.Or(t.Stall, 5*time.Minute),
		Backlog:     cmp.Or(t.Backlog, 10*time.Minute),
		Retry:       cmp.Or(t.Retry, 5*time.Minute),
		Maintenance: cmp.Or(t.Maintenance, time.Minute),
		Day:         cmp.Or(t.Day, 24*time.Hour),
	}
}
