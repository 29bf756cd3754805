package commitlog

import "io/fs"

// After a clean shutdown, a log stays unloaded until its first use. Periodic queries across all logs (size, retention)
// must not load it, because a broker may have 100,000 logs.

// Unused reports whether the log is unloaded and has never contained a record, so it has no segments.
func (l *Log) Unused() bool { return l.unused.Load() && !l.loaded.Load() }

// Overview holds the information that is available without loading a log.
type Overview struct {
	Bytes      int64 // total size of all segments, excluding indexes
	Segments   int
	Start, End int64 // offsets; Unknown if they cannot be determined without loading
}

// Size returns the number of bytes in all segments, without indexes. It does not load the log.
func (l *Log) Size() int64 { return l.Overview().Bytes }

// Overview returns the size and offsets of the log without loading it. The directory of an unloaded log is listed once,
// and the result is cached.
func (l *Log) Overview() Overview {
	if l.loaded.Load() {
		overview := Overview{Start: l.start.Load(), End: l.end.Load()}
		for _, seg := range l.segmentList() {
			overview.Bytes += seg.size.Load()
			overview.Segments++
		}
		return overview
	}

	if l.Unused() {
		start := max(0, l.opts.logStart)
		return Overview{Start: start, End: start}
	}

	if overview := l.listing.Load(); overview != nil {
		return *overview
	}
	overview := l.overviewFromListing()
	l.listing.Store(&overview)
	return overview
}

// overviewFromListing computes an Overview from the directory listing. After a clean close, the recovery point is the log end
// offset.
func (l *Log) overviewFromListing() Overview {
	recoveryPoint, start := l.Checkpoints()
	overview := Overview{Start: Unknown, End: recoveryPoint}

	entries, err := l.readDir()
	if err != nil {
		return overview
	}

	for _, e := range entries {
		if IsLostFile(e.Name()) {
			l.damage.noteCopy()
		}

		base, suffix, ok := parseOffsetName(e.Name())
		if !ok || suffix != logSuffix {
			continue
		}
		overview.Segments++
		if overview.Start == Unknown || base < overview.Start {
			overview.Start = base
		}
		if info, err := e.Info(); err == nil {
			overview.Bytes += info.Size()
		}
	}

	if marker, tiered := tieredMarkerIn(entries); tiered {
		overview.Start = marker // the records before the first segment are remote
	}
	overview.Start = max(overview.Start, start)
	return overview
}

// unusedDirectory reports whether a directory contains no files that need recovery.
func unusedDirectory(entries []fs.DirEntry) bool {
	for _, e := range entries {
		if _, _, ok := parseOffsetName(e.Name()); ok || isLeftover(e.Name()) || e.Name() == manifestName {
			return false
		}
	}
	return true
}
