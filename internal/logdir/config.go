package logdir

import (
	"log/slog"
	"time"

	"github.com/brolga-io/brolga/internal/commitlog"
	"github.com/brolga-io/brolga/internal/metrics"
)

// UUID is a topic id or directory id.
type UUID = [16]byte

// Config configures Open.
type Config struct {
	Dirs      []string // log.dirs
	NodeID    int32
	ClusterID string
	// Format writes the identity into directories that have none. Otherwise such a directory is an
	// error.
	Format bool

	// Log are the settings of partitions that LogConfig does not know, or of all if LogConfig is
	// nil.
	Log       *commitlog.Config
	LogConfig func(commitlog.TopicPartition) *commitlog.Config

	MaxOpenFiles           int // descriptors kept open for logs; 0 = 4,096
	RecoveryThreads        int // per directory; 0 = 2
	MoveThreads            int // partitions that move to another directory at once; 0 = one for each directory
	ProducerIDExpirationMs int64
	// LateTransactionMs is how long a transaction may stay open before it counts as hanging; 0 for
	// no limit.
	LateTransactionMs int64

	FlushInterval     time.Duration // how long appended bytes may stay unsynced; 0 = 5 s
	RetentionInterval time.Duration // log.retention.check.interval.ms; 0 = 5 min
	// FirstRetention is the time from Open to the first retention check
	// (log.initial.task.delay.ms), at most RetentionInterval.
	FirstRetention          time.Duration
	ProducerIDCheckInterval time.Duration // producer.id.expiration.check.interval.ms; 0 = 10 min
	CheckpointEvery         time.Duration // start offsets and high watermarks; 0 = 5 s

	// MoveWindow is how long moves may keep what they do not use of their rate; 0 = 300 ms.
	MoveWindow time.Duration

	ScrubBytesPerSecond int64         // log.scrub.bytes.per.second; 0 disables StartScrubber
	ScrubInterval       time.Duration // log.scrub.interval.ms; required with ScrubBytesPerSecond

	Cleaner CleanerConfig // compaction; see SetCleaner

	// FlushTimes records the duration of each flush; may be nil.
	FlushTimes *metrics.Histogram

	// Machine identifies the boot of the operating system and the mount of a directory. While it
	// stays the same, everything written to the directory is still there, synced or not. "" means
	// unknown; nil means always unknown.
	Machine func(dir string) string

	// Replicated means that other brokers have copies, and this one reports to them whether it has
	// lost anything. Open then checks the end of every log, even after a clean shutdown, instead
	// of leaving that to the first use.
	Replicated bool

	// Admit reports whether the disk of a directory has space for bytes of client data; nil for always. While it has none,
	// new partitions go elsewhere, moves to it pause, and what is deleted is removed without delay.
	Admit func(dir string, bytes int) bool

	// OnFailure is called once for each directory that goes offline, on any goroutine.
	OnFailure func(Failure)
	Logger    *slog.Logger
	NewID     func() UUID // random
	// Stepped makes Open start no goroutines. Instead the owner, a simulation that replays from a
	// seed, calls the Step methods.
	Stepped bool
	// Uptime is a monotonic clock; nil is the time since Open.
	Uptime func() time.Duration
	// NewTicker drives the background work; nil is time.NewTicker.
	NewTicker func(time.Duration) (c <-chan time.Time, stop func())
}

// Failure describes a data directory that went offline.
type Failure struct {
	Dir         string
	DirectoryID UUID
	Err         error
	Partitions  []commitlog.TopicPartition
}

func (c Config) withDefaults() Config {
	if c.Log == nil {
		d := commitlog.DefaultConfig()
		c.Log = &d
	}
	if c.MaxOpenFiles == 0 {
		c.MaxOpenFiles = 4096
	}
	if c.RecoveryThreads == 0 {
		c.RecoveryThreads = 2
	}
	if c.MoveThreads == 0 {
		c.MoveThreads = len(c.Dirs)
	}
	if c.MoveWindow == 0 {
		c.MoveWindow = ioWindow
	}
	if c.FlushInterval == 0 {
		c.FlushInterval = 5 * time.Second
	}
	if c.RetentionInterval == 0 {
		c.RetentionInterval = 5 * time.Minute
	}
	if c.ProducerIDCheckInterval == 0 {
		c.ProducerIDCheckInterval = 10 * time.Minute
	}
	if c.CheckpointEvery == 0 {
		c.CheckpointEvery = 5 * time.Second
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	if c.Admit == nil {
		c.Admit = func(string, int) bool { return true }
	}
	if c.Machine == nil {
		c.Machine = func(string) string { return "" }
	}
	if c.FlushTimes == nil {
		c.FlushTimes = new(metrics.Histogram)
	}
	if c.Uptime == nil {
		opened := time.Now()
		c.Uptime = func() time.Duration { return time.Since(opened) }
	}
	if c.NewTicker == nil {
		c.NewTicker = func(d time.Duration) (<-chan time.Time, func()) {
			t := time.NewTicker(d)
			return t.C, t.Stop
		}
	}
	return c
}

func (c *Config) logConfig(tp commitlog.TopicPartition) *commitlog.Config {
	if c.LogConfig != nil {
		if lc := c.LogConfig(tp); lc != nil {
			return lc
		}
	}
	return c.Log
}

// maxUnflushed is how many bytes may be unsynced, whatever the flush interval. Recovery has to
// scan no more than that.
const maxUnflushed = 64 << 20
