package commitlog

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/brolga-io/brolga/internal/base/vfs"
)

// ErrBadMetadata means that a partition.metadata file exists but cannot be parsed.
var ErrBadMetadata = errors.New("malformed partition.metadata")

// WritePartitionMetadata writes the topic ID, in its 22-character text form, to the partition.metadata file in dir. The
// file is synced only if durable is set. Otherwise a crash may leave it empty or missing, which indicates that the
// directory was never used.
func WritePartitionMetadata(fsys vfs.FS, dir, topicID string, durable bool) error {
	path := filepath.Join(dir, partitionMetadataName)
	data := []byte("version: 0\ntopic_id: " + topicID + "\n")
	if durable {
		return vfs.WriteFileAtomic(fsys, path, data)
	}
	return vfs.WriteFile(fsys, path, data)
}

// ReadPartitionMetadata returns the topic ID of a partition directory, or fs.ErrNotExist if partition.metadata is
// missing.
func ReadPartitionMetadata(fsys vfs.FS, dir string) (topicID string, err error) {
	path := filepath.Join(dir, partitionMetadataName)
	b, err := vfs.ReadFile(fsys, path, 4096)
	if err != nil {
		return "", err
	}

	version := ""
	for line := range strings.Lines(string(b)) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), ":")
		switch strings.TrimSpace(key) {
		case "version":
			version = strings.TrimSpace(value)
		case "topic_id":
			topicID = strings.TrimSpace(value)
		}
	}

	if version != "0" || len(topicID) != 22 {
		return "", fmt.Errorf("%s: %w", path, ErrBadMetadata)
	}
	return topicID, nil
}
