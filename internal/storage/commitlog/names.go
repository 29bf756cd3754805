package commitlog

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/base/vfs"
)

// Names and suffixes of the files in a partition directory.
const (
	logSuffix      = ".log"
	indexSuffix    = ".index"
	timeSuffix     = ".timeindex"
	txnSuffix      = ".txnindex"
	snapshotSuffix = ".snapshot"
	// deletedSuffix is appended to files that are removed after file.delete.delay.ms.
	deletedSuffix = ".deleted"
	// cleanedSuffix and swapSuffix mark the steps of a compaction.
	cleanedSuffix = ".cleaned"
	swapSuffix    = ".swap"

	epochCheckpointName   = "leader-epoch-checkpoint"
	partitionMetadataName = "partition.metadata"
)

// segmentSuffixes lists the suffixes of the files that make up a segment. logSuffix must be first, because callers take the
// rest as the indexes.
var segmentSuffixes = [...]string{logSuffix, indexSuffix, timeSuffix, txnSuffix}

// offsetDigits is the width of the offset in a file name.
const offsetDigits = 20

func offsetName(offset int64, suffix string) string {
	return fmt.Sprintf("%0*d%s", offsetDigits, offset, suffix)
}

// parseOffsetName splits "<20 digits><suffix>".
func parseOffsetName(name string) (offset int64, suffix string, ok bool) {
	if len(name) <= offsetDigits || name[offsetDigits] != '.' {
		return 0, "", false
	}
	for i := range offsetDigits {
		if name[i] < '0' || name[i] > '9' {
			return 0, "", false
		}
	}

	offset, err := strconv.ParseInt(name[:offsetDigits], 10, 64)
	if err != nil {
		return 0, "", false
	}
	return offset, name[offsetDigits:], true
}

func isSegmentSuffix(suffix string) bool { return slices.Contains(segmentSuffixes[:], suffix) }

// isLeftover reports whether a file was left behind by an interrupted operation and can be deleted. Files that belong
// to other packages, such as KRaft snapshots, never match.
func isLeftover(name string) bool {
	if name == epochCheckpointName+vfs.TempSuffix || name == partitionMetadataName+vfs.TempSuffix || name == manifestName+vfs.TempSuffix {
		return true
	}

	_, suffix, ok := parseOffsetName(name)
	if !ok || !strings.HasSuffix(suffix, deletedSuffix) {
		return false
	}
	suffix = strings.TrimSuffix(suffix, deletedSuffix)
	return isSegmentSuffix(suffix) || suffix == snapshotSuffix
}
