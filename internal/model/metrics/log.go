package metrics

import (
	"cmp"
	"iter"
	"slices"
	"strconv"
	"time"
)

// Log holds the metrics of the data directories.
type Log struct {
	Flush           Histogram
	UncleanRecovery Counter // logs that had to be recovered at start
	Counts          Source[LogCounts]
	Each            Source[iter.Seq[PartitionLog]]
	Space           Source[[]DirSpace]
}

// DirSpace describes the volume of a data or metadata directory, in bytes.
type DirSpace struct {
	Path                   string
	Total, Usable, Reserve int64
	Full                   bool   // client writes are rejected
	Shortage               string // a clause that says what a full volume lacks, unless that is free bytes
}

// PartitionLog describes the log of a partition.
type PartitionLog struct {
	Topic      string
	Partition  int32
	Bytes      int64
	Segments   int
	Start, End int64 // offsets; negative if unknown
}

// LogCounts describes the logs of this broker.
type LogCounts struct {
	Logs, Segments     int
	Bytes              int64
	OfflineDirectories int
	Directories        map[string]bool // by path; true if offline
	Cleaner            CleanerCounts
}

// CleanerCounts describes the activity of the log cleaner.
type CleanerCounts struct {
	SinceLastRunMs          int64 // negative if it never ran
	MaxDirtyRatio           float64
	Compactions             int64
	ReadBytes, WrittenBytes int64
	UncleanableByDirectory  map[string]int // partitions that the cleaner skips
}

func (l *Log) collect(out *emitter, now time.Time) {
	out.histogram("kafka_log_logflushstats_logflushrateandtimems", "Time in milliseconds to flush a log to disk.",
		"", "", l.Flush.snapshot(now))
	out.plainCounter("brolga_log_unclean_recoveries_total", "Logs that were recovered at startup after an unclean shutdown.",
		&l.UncleanRecovery)
	if dirs, ok := l.Space.call(); ok {
		collectSpace(out, dirs)
	}

	counts, ok := l.Counts.call()
	if !ok {
		return
	}

	out.gauge("kafka_log_logmanager_offlinelogdirectorycount", "Log directories that failed.", counts.OfflineDirectories)
	offline := out.desc("kafka_log_logmanager_logdirectoryoffline", "1 if the directory failed.", "logDirectory")
	for path, failed := range counts.Directories {
		out.value(offline, float64(flag(failed)), path)
	}
	counts.Cleaner.collect(out)

	out.gauge("brolga_log_count", "Logs on this broker.", counts.Logs)
	out.gauge("brolga_log_segments", "Segments of all logs.", counts.Segments)
	out.gauge("brolga_log_bytes", "Total size of all logs in bytes.", int(counts.Bytes))
	if each, ok := l.Each.call(); ok {
		collectLogs(out, each)
	}
}

func collectSpace(out *emitter, dirs []DirSpace) {
	total := out.desc("brolga_log_dir_total_bytes", "Size of the directory's volume.", "logDirectory")
	usable := out.desc("brolga_log_dir_usable_bytes", "Free space of the directory's volume.", "logDirectory")
	reserve := out.desc("brolga_log_dir_reserve_bytes", "Free space below which client writes are rejected.", "logDirectory")
	full := out.desc("brolga_log_dir_full", "1 while client writes are rejected for lack of space.", "logDirectory")
	for _, dir := range dirs {
		out.value(total, float64(dir.Total), dir.Path)
		out.value(usable, float64(dir.Usable), dir.Path)
		out.value(reserve, float64(dir.Reserve), dir.Path)
		out.value(full, float64(flag(dir.Full)), dir.Path)
	}
}

func (c *CleanerCounts) collect(out *emitter) {
	const manager, cleaner = "kafka_log_logcleanermanager_", "kafka_log_logcleaner_"
	uncleanable := out.desc(manager+"uncleanable_partitions_count", "Partitions that the log cleaner has marked as uncleanable.",
		"logDirectory")
	for path, n := range c.UncleanableByDirectory {
		out.value(uncleanable, float64(n), path)
	}

	if c.SinceLastRunMs >= 0 {
		out.gauge(manager+"time_since_last_run_ms", "Time in milliseconds since the log cleaner last ran.", int(c.SinceLastRunMs))
	}
	out.value(out.desc(manager+"max_dirty_percent", "Dirty percentage of the dirtiest log."), 100*c.MaxDirtyRatio)

	recopied := 0.0
	if c.ReadBytes > 0 {
		recopied = 100 * float64(c.WrittenBytes) / float64(c.ReadBytes)
	}
	out.value(out.desc(cleaner+"cleaner_recopy_percent", "Bytes written by the log cleaner as a percentage of bytes read."), recopied)

	out.counter(out.desc("brolga_log_cleaner_compactions_total", "Log compactions."), c.Compactions)
	out.counter(out.desc("brolga_log_cleaner_read_bytes_total", "Bytes read by the log cleaner."), c.ReadBytes)
	out.counter(out.desc("brolga_log_cleaner_written_bytes_total", "Bytes written by the log cleaner."), c.WrittenBytes)
}

// collectLogs reports every log by topic and partition.
func collectLogs(out *emitter, each iter.Seq[PartitionLog]) {
	desc := func(name, help string) *descriptor {
		return out.desc("kafka_log_log_"+name, help, "topic", "partition")
	}
	size := desc("size", "Size of the log in bytes.")
	segments := desc("numlogsegments", "Number of segments in the log.")
	start := desc("logstartoffset", "Log start offset.")
	end := desc("logendoffset", "Log end offset.")

	for _, log := range slices.SortedFunc(each, func(a, b PartitionLog) int { return cmp.Compare(a.Topic, b.Topic) }) {
		partition := strconv.Itoa(int(log.Partition))
		out.value(size, float64(log.Bytes), log.Topic, partition)
		out.value(segments, float64(log.Segments), log.Topic, partition)
		if log.Start >= 0 {
			out.value(start, float64(log.Start), log.Topic, partition)
		}
		if log.End >= 0 {
			out.value(end, float64(log.End), log.Topic, partition)
		}
	}
}
