package logdir

import (
	"log/slog"
	"time"

	"github.com/brolga-io/brolga/internal/base/fair"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// UUID is a topic ID or directory ID.
type UUID = [16]byte

// DefaultMaxFrameBytes is the default of Config.MaxFrameBytes.
const DefaultMaxFrameBytes = 8 << 20

// Config configures Open.
type Config struct {
	Dirs      []string // log.dirs
	NodeID    int32
	ClusterID string
	// Format allows Open to format directories that have no meta.properties. Otherwise such a directory is an error.
	Format bool

	// Log is the default log config. It is used if LogConfig is nil or returns nil.
	Log       *commitlog.Config
	LogConfig func(commitlog.TopicPartition) *commitlog.Config

	MaxOpenFiles           int // limit on cached file descriptors; 0 means 4,096
	RecoveryThreads        int // per directory; 0 means 2
	MoveThreads            int // concurrent moves between directories; 0 means one per directory
	ProducerIDExpirationMs int64
	// Stored, if set, limits the memory of producer state.
	Stored *fair.StateBudget
	// LateTransactionMs is how long a transaction may stay open before it is reported as hanging; 0 means no limit.
	LateTransactionMs int64

	FlushInterval     time.Duration // interval between background flushes of up to flushBudget logs; 0 means 5 s
	RetentionInterval time.Duration // log.retention.check.interval.ms; 0 means 5 min
	// FirstRetention is the time from Open to the first retention check
	// (log.initial.task.delay.ms), at most RetentionInterval.
	FirstRetention          time.Duration
	ProducerIDCheckInterval time.Duration // producer.id.expiration.check.interval.ms; 0 means 10 min
	CheckpointEvery         time.Duration // interval for checkpointing start offsets and high watermarks; 0 selects the default

	// MoveWindow is the burst window of the throttle for moves between directories; 0 means 300 ms.
	MoveWindow time.Duration

	ScrubBytesPerSecond int64         // log.scrub.bytes.per.second; 0 disables StartScrubber
	ScrubInterval       time.Duration // log.scrub.interval.ms; required with ScrubBytesPerSecond

	Cleaner CleanerConfig // compaction; see SetCleaner

	// JournalBytes returns the size up to which the journal of a directory may grow now. It is required for SetJournal.
	JournalBytes func(dir string) int64
	// MaxFrameBytes is the size at which a round ends its frame and starts another. A journal's buffer takes up to 5 MiB more than
	// that. 0 means DefaultMaxFrameBytes.
	MaxFrameBytes int

	// FlushTimes records the duration of each flush; may be nil.
	FlushTimes *metrics.Histogram

	// Machine identifies the current OS boot and the directory's mount, as vfs.MachineOf does. While its result is unchanged, no writes
	// to the directory have been lost, even unsynced ones. An empty result or a nil function means unknown.
	Machine func(dir string) string

	// Replicated indicates that other brokers hold replicas, so this broker must report whether it has lost data. Open
	// then verifies the tail of every log, even after a clean shutdown, instead of deferring that to first use.
	Replicated bool

	// Admit reports whether a directory's disk has space for bytes of client data; nil admits everything. While a disk
	// is full, new partitions are placed elsewhere, moves to it pause, and deleted files are removed without delay.
	Admit func(dir string, bytes int) bool

	// OnFailure is called once for each directory that goes offline, on any goroutine.
	OnFailure func(Failure)
	// OnProgress, if set, is called whenever Open, SyncAll, SyncLoaded or Close has finished with a log. It must be safe for concurrent
	// use, and must not block.
	OnProgress func()
	Logger     *slog.Logger
	NewID      func() UUID // returns a random ID
	// Stepped prevents Open from starting goroutines. The owner, a deterministic simulation, calls the Step methods
	// instead.
	Stepped bool
	// Uptime is a monotonic clock. It defaults to the time since Open.
	Uptime func() time.Duration
	// NewTicker drives the background work. It defaults to time.NewTicker.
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
	if c.MaxFrameBytes == 0 {
		c.MaxFrameBytes = DefaultMaxFrameBytes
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
		c.CheckpointEvery = time.Duration(config.OwnDefaultLong("log.flush.offset.checkpoint.interval.ms")) * time.Millisecond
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

// maxUnflushed is the number of unsynced bytes at which a log is flushed regardless of the flush interval. It bounds
// the data that recovery must scan.
const maxUnflushed = 64 << 20
