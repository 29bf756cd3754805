package container

import (
	"errors"
	"fmt"
	"slices"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// storedIdentity is the identity in formatted data directories.
type storedIdentity struct {
	clusterID    string
	nodeID       int
	allFormatted bool // all directories are formatted
}

// readStoredIdentity reads the identity of a server's data directories.
func readStoredIdentity(props map[string]string) (stored storedIdentity, err error) {
	dirs := append(dirsOf(props), config.SplitList(props["metadata.log.dir"])...)
	check := logdir.CheckNotZooKeeper // the server imports KRaft directories
	if slices.ContainsFunc(dirs, func(dir string) bool { return !isFormatted(dir) }) {
		check = logdir.CheckNotKafka // but nothing is formatted next to them
	}
	if err := check(vfs.OS, dirs); err != nil {
		return stored, err
	}

	stored.allFormatted = true
	for _, dir := range dirsOf(props) {
		meta, err := logdir.ReadMetaProperties(vfs.OS, dir)
		switch {
		case errors.Is(err, logdir.ErrNotFormatted):
			stored.allFormatted = false
			if holds, _ := logdir.HoldsLogs(vfs.OS, dir); holds { // the server reports a directory that cannot be read
				return stored, fmt.Errorf("The data directory %s contains logs, but its meta.properties is missing; restore that file or start with "+
					"an empty directory", dir)
			}
		case err != nil:
			return stored, err
		default:
			stored.clusterID, stored.nodeID = meta.ClusterID, int(meta.NodeID)
		}
	}
	return stored, nil
}

// dirsOf returns the data directories.
func dirsOf(p map[string]string) []string {
	if dirs := config.SplitList(p["log.dirs"]); len(dirs) > 0 {
		return dirs
	}
	return config.SplitList(p["log.dir"])
}
