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
		o := Overview{Start: l.start.Load(), End: l.end.Load()}
		for _, s := range l.segmentList() {
			o.Bytes += s.size.Load()
			o.Segments++
		}
		return o
	}

	if l.Unused() {
		start := max(0, l.opts.logStart)
		return Overview{Start: start, End: start}
	}

	if o := l.listing.Load(); o != nil {
		return *o
	}
	o := l.overviewFromListing()
	l.listing.Store(&o)
	return o
}

// overviewFromListing computes an Overview from the directory listing. After a clean close, the recovery point is the log end
// offset.
func (l *Log) overviewFromListing() Overview {
	recoveryPoint, start := l.Checkpoints()
	o := Overview{Start: Unknown, End: recoveryPoint}

	entries, err := l.env.FS.ReadDir(l.Dir())
	if err != nil {
		return o
	}

	for _, e := range entries {
		base, suffix, ok := parseOffsetName(e.Name())
		if !ok || suffix != logSuffix {
			continue
		}
		o.Segments++
		if o.Start == Unknown || base < o.Start {
			o.Start = base
		}
		if fi, err := e.Info(); err == nil {
			o.Bytes += fi.Size()
		}
	}

	l.noteCopies(entries)
	if marker, tiered := markerIn(entries); tiered {
		o.Start = marker // the records before the first segment are remote
	}
	o.Start = max(o.Start, start)
	return o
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
