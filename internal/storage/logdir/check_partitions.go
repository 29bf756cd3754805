package logdir

import (
	"fmt"
	"strings"

	"github.com/brolga-io/brolga/internal/base/vfs"
)

// ownFilePrefix is the prefix of the files in a data directory that only brolga writes.
const ownFilePrefix = ".brolga_"

// CheckPartitionsNotKafka returns ErrApacheKafka if a node's directories contain partitions but neither a metadata log
// nor any brolga-specific file. This identifies the data volume of a Kafka broker whose metadata.log.dir was elsewhere,
// which CheckNotKafka cannot detect. It does not modify any files.
func CheckPartitionsNotKafka(fsys vfs.FS, dirs []string) error {
	var found error
	for _, dir := range dirs {
		if HoldsMetadataLog(fsys, dir) {
			return nil
		}

		entries, _ := fsys.ReadDir(dir) // Open reports a directory that cannot be read
		for _, e := range entries {
			if strings.HasPrefix(e.Name(), ownFilePrefix) {
				return nil
			}
			if _, kind := parseDirName(e.Name()); kind == liveDir && e.IsDir() && exists(fsys, dir, metaName) {
				// The search goes on, because a later file or directory may still belong to brolga.
				found = fmt.Errorf("%s contains partitions but no files written by brolga: %w", dir, ErrApacheKafka)
			}
		}
	}
	return found
}
