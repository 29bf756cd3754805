package commitlog

import (
	"io/fs"
	"math"
	"os"
	"strings"
)

// finishSwaps completes or rolls back an interrupted compaction, like Kafka's LogLoader. It removes the incomplete
// .cleaned files, along with any .swap files at or above their offset, which belong to the same step. All other .swap
// files are complete and replace their source segments. It reports whether it changed anything.
func (l *Log) finishSwaps(entries []fs.DirEntry) (changed bool, err error) {
	var cleaned, swaps []string
	minCleaned := int64(math.MaxInt64)
	for _, e := range entries {
		name := e.Name()
		switch {
		case strings.HasSuffix(name, cleanedSuffix):
			cleaned = append(cleaned, name)
			if offset, _, ok := parseOffsetName(name); ok {
				minCleaned = min(minCleaned, offset)
			}
		case strings.HasSuffix(name, swapSuffix):
			swaps = append(swaps, name)
		}
	}
	if len(cleaned)+len(swaps) == 0 {
		return false, nil
	}

	var complete []string
	for _, name := range swaps {
		if offset, _, ok := parseOffsetName(name); !ok || offset >= minCleaned {
			cleaned = append(cleaned, name)
		} else {
			complete = append(complete, name)
		}
	}

	for _, name := range cleaned {
		if err := l.removeIfExists(l.join(name)); err != nil {
			return true, l.storageErr("remove unfinished compaction in", err)
		}
	}
	return true, l.completeSwaps(complete)
}

// completeSwaps renames .swap files to their final names. It durably removes the source segments in the range of each
// .swap log, then durably renames the log, and finally renames its indexes. This order makes each step idempotent and
// ensures that a source's index is never used for the new segment.
func (l *Log) completeSwaps(names []string) error {
	var logs, indexes []string
	for _, name := range names {
		base, suffix, _ := parseOffsetName(name)
		if suffix != logSuffix+swapSuffix {
			indexes = append(indexes, name)
			continue
		}

		logs = append(logs, name)
		next, err := l.swapEndOffset(base, name)
		if err != nil {
			return err
		}
		if err := l.removeReplaced(base, next); err != nil {
			return err
		}
	}

	for _, step := range [][]string{logs, indexes} {
		if err := l.syncDir(); err != nil {
			return l.storageErr("sync", err)
		}
		for _, name := range step {
			if err := l.env.FS.Rename(l.join(name), l.join(strings.TrimSuffix(name, swapSuffix))); err != nil {
				return l.storageErr("complete compaction in", err)
			}
		}
	}
	return l.storageErr("sync", l.syncDir())
}

// swapEndOffset returns the offset after the last batch of a .swap log.
func (l *Log) swapEndOffset(base int64, name string) (int64, error) {
	f, err := l.env.FS.Open(l.join(name), os.O_RDONLY, 0)
	if err != nil {
		return 0, l.storageErr("open compacted segment in", err)
	}
	defer f.Close()

	size, err := f.Size()
	if err != nil {
		return 0, l.storageErr("read compacted segment in", err)
	}
	return l.scanToEnd(newSegment(base, size), f, 0, size)
}

// removeReplaced removes the segments whose base is in [base, next).
func (l *Log) removeReplaced(base, next int64) error {
	entries, err := l.readDir()
	if err != nil {
		return err
	}

	for _, e := range entries {
		offset, suffix, ok := parseOffsetName(e.Name())
		if ok && isSegmentSuffix(suffix) && offset >= base && offset < next {
			if err := l.removeIfExists(l.join(e.Name())); err != nil {
				return l.storageErr("remove compacted segment in", err)
			}
		}
	}
	return nil
}
