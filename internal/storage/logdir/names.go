package logdir

import (
	"encoding/base64"
	"encoding/hex"
	"strings"

	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// Names and suffixes of the files in a data directory.
const (
	lockName              = ".lock"
	metaName              = "meta.properties"
	cleanShutdownName     = ".kafka_cleanshutdown"
	incarnationName       = ".brolga_incarnation"
	recoveryPointName     = "recovery-point-offset-checkpoint"
	logStartName          = "log-start-offset-checkpoint"
	highWatermarkName     = "replication-offset-checkpoint"
	cleanerOffsetName     = "cleaner-offset-checkpoint"
	replacedName          = ".brolga_replaced" // a partition's old directory while a rebuild is being completed
	partitionNameFile     = "partition.name"   // inside replacedName; holds the partition's name
	pendingName           = "journal.pending"  // in a partition directory; see deferReplay
	clusterMetadataPrefix = "__cluster_metadata-"
	metadataLogName       = clusterMetadataPrefix + "0"
	kafkaVoteName         = "quorum-state" // in the metadata log directory of Apache Kafka
	ownVoteName           = "raft-state"   // in the metadata log directory of brolga
	remoteIndexCacheName  = "remote-log-index-cache"

	deleteSuffix = "-delete"
	futureSuffix = "-future"
	straySuffix  = "-stray"
)

// maxDirName is the longest file name that file systems allow.
const maxDirName = 255

// retiredName returns the name for a partition directory that is not live: "<topic>-<partition>.<32 hex
// digits><suffix>", with the prefix truncated to fit.
func retiredName(tp commitlog.TopicPartition, id UUID, suffix string) string {
	tail := retiredTail(id, suffix)
	name := tp.String()
	return name[:min(len(name), maxDirName-len(tail))] + tail
}

func retiredTail(id UUID, suffix string) string { return "." + hex.EncodeToString(id[:]) + suffix }

// dirKind classifies a subdirectory by its name.
type dirKind uint8

const (
	otherDir  dirKind = iota
	liveDir           // a partition
	deleteDir         // a deleted partition awaiting removal
	futureDir         // the copy of a partition that is moving here
	strayDir          // a stray partition: kept, but not opened
)

// parseDirName classifies a subdirectory of a data directory. It returns the partition only for liveDir and futureDir, because
// retiredName may have truncated the other names.
func parseDirName(name string) (commitlog.TopicPartition, dirKind) {
	if strings.HasPrefix(name, clusterMetadataPrefix) || name == remoteIndexCacheName {
		return commitlog.TopicPartition{}, otherDir
	}

	for suffix, kind := range map[string]dirKind{deleteSuffix: deleteDir, futureSuffix: futureDir, straySuffix: strayDir} {
		base, ok := strings.CutSuffix(name, suffix)
		if !ok {
			continue
		}
		if i := strings.LastIndexByte(base, '.'); i > 0 && isHexID(base[i+1:]) {
			if kind != futureDir {
				return commitlog.TopicPartition{}, kind
			}
			if tp, ok := commitlog.ParseTopicPartition(base[:i]); ok {
				return tp, futureDir
			}
			return commitlog.TopicPartition{}, strayDir
		}
	}

	if tp, ok := commitlog.ParseTopicPartition(name); ok {
		return tp, liveDir
	}
	return commitlog.TopicPartition{}, otherDir
}

func isHexID(s string) bool {
	b, err := hex.DecodeString(s)
	return err == nil && len(b) == 16
}

// FormatID encodes an ID as 22 characters of base64url.
func FormatID(id UUID) string { return base64.RawURLEncoding.EncodeToString(id[:]) }

// ParseID is the inverse of FormatID.
func ParseID(s string) (id UUID, ok bool) {
	if len(s) != 22 {
		return id, false
	}
	b, err := base64.RawURLEncoding.DecodeString(s)
	if err != nil || len(b) != len(id) {
		return id, false
	}
	return UUID(b), true
}

// reservedID reports whether id is one of the 100 reserved directory IDs, which include UNASSIGNED, LOST and MIGRATING.
func reservedID(id UUID) bool {
	for _, b := range id[:15] {
		if b != 0 {
			return false
		}
	}
	return id[15] < 100
}
