package bootstrap

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// metadataLogName is the directory of the metadata log, as in Kafka.
const metadataLogName = metadata.ClusterMetadataTopic + "-0"

// MetadataDir is metadata.log.dir with its directory ID.
type MetadataDir struct {
	Path string
	ID   wire.UUID
	lock io.Closer // nil if the directory is one of log.dirs, which are locked separately
}

// LogPath returns the subdirectory with the metadata log.
func (m MetadataDir) LogPath() string { return filepath.Join(m.Path, metadataLogName) }

// OpenMetadataDir opens metadata.log.dir. If the directory is not among the open data directories in dirs, it is locked
// until Close, and formatted if id allows. OpenMetadataDir returns an error if the directory is offline or belongs to
// another node or cluster.
func OpenMetadataDir(opts Options, id Identity, dirs []logdir.DirInfo) (_ MetadataDir, err error) {
	path := opts.Config.MetadataLogDir()
	for _, d := range dirs {
		if d.Path == path && d.Offline {
			return MetadataDir{}, fmt.Errorf("The metadata log is in %s, which cannot be used: %w", d.Path, d.Err)
		}
		if d.Path == path {
			return MetadataDir{Path: path, ID: wire.UUID(d.DirectoryID)}, nil
		}
	}

	if err := opts.FS.MkdirAll(path, 0o750); err != nil {
		return MetadataDir{}, fmt.Errorf("failed to create metadata.log.dir: %w", err)
	}
	lock, err := opts.FS.Lock(filepath.Join(path, ".lock"))
	if err != nil {
		return MetadataDir{}, fmt.Errorf("Failed to acquire lock on file .lock in %s. "+
			"A Kafka instance in another process is using this directory: %w", path, err)
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, lock.Close())
		}
	}()

	meta, err := logdir.ReadMetaProperties(opts.FS, path)
	if errors.Is(err, logdir.ErrNotFormatted) && id.MayFormat {
		meta = logdir.MetaProperties{
			NodeID: opts.Config.NodeID(), ClusterID: id.ClusterID,
			DirectoryID: logdir.NewDirectoryID(func() logdir.UUID { return logdir.UUID(NewUUID()) }),
		}
		err = logdir.WriteMetaProperties(opts.FS, path, meta)
	}
	if err != nil {
		return MetadataDir{}, err
	}

	if meta.ClusterID != id.ClusterID || meta.NodeID != opts.Config.NodeID() {
		return MetadataDir{}, fmt.Errorf("metadata.log.dir %s belongs to node %d of cluster %s, but this is node %d of cluster %s",
			path, meta.NodeID, meta.ClusterID, opts.Config.NodeID(), id.ClusterID)
	}
	return MetadataDir{Path: path, ID: wire.UUID(meta.DirectoryID), lock: lock}, nil
}

// Close releases the directory.
func (m MetadataDir) Close() error {
	if m.lock == nil {
		return nil
	}
	return m.lock.Close()
}
