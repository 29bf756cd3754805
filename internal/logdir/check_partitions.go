package logdir

import (
	"fmt"
	"strings"

	"github.com/brolga-io/brolga/internal/vfs"
)

// ownFilePrefix starts the names of files that only brolga writes into a data directory.
const ownFilePrefix = ".brolga_"

// CheckPartitionsNotKafka returns ErrApacheKafka if the directories of a node hold partitions, but neither a metadata log
// nor any file of brolga's own. That is the data volume of a Kafka broker whose metadata.log.dir was elsewhere, which
// CheckNotKafka cannot recognize. It changes no file.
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
				found = fmt.Errorf("%s holds partitions, but no file that brolga has written: %w", dir, ErrApacheKafka)
			}
		}
	}
	return found
}
