package logdir

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/vfs"
)

// MetaProperties is the identity of a data directory.
type MetaProperties struct {
	Version     int // 1; 0 was written by brokers with ZooKeeper
	NodeID      int32
	ClusterID   string
	DirectoryID UUID // zero if the file has none (before Kafka 3.7)
}

// ErrNotFormatted means that a data directory has no meta.properties.
var ErrNotFormatted = errors.New("data directory is not formatted")

const (
	maxMetaFile = 64 << 10
	// formatKey is the format version of everything else in the directory, if it differs from
	// Kafka's original format. A release that writes what its predecessor cannot read raises
	// knownFormat and writes the key. Without it the version is 1.
	formatKey   = "brolga.format"
	knownFormat = 1
)

// ReadMetaProperties reads the identity of dir, or returns ErrNotFormatted.
func ReadMetaProperties(fsys vfs.FS, dir string) (MetaProperties, error) {
	path := filepath.Join(dir, metaName)
	b, err := vfs.ReadFile(fsys, path, maxMetaFile)
	if errors.Is(err, fs.ErrNotExist) {
		// Some earlier builds postponed the syncs of a first start and kept this marker until they were done.
		// Any other file in such a directory may be incomplete, so it must not be formatted as it is.
		if _, err := fsys.Stat(filepath.Join(dir, firstStartName)); err == nil {
			return MetaProperties{}, fmt.Errorf("the data directory %s has %s but no %s: its first start was interrupted "+
				"before any change was acknowledged to a client; empty the directory and start again", dir, firstStartName, metaName)
		}
		return MetaProperties{}, fmt.Errorf("%s: %w", dir, ErrNotFormatted)
	}
	if err != nil {
		return MetaProperties{}, err
	}
	m, err := parseMeta(b)
	if err != nil {
		return m, fmt.Errorf("%s: %w", path, err)
	}
	return m, nil
}

func parseMeta(b []byte) (MetaProperties, error) {
	props := parseProperties(b)
	version, ok := props["version"]
	if !ok {
		version = "0"
	}
	var m MetaProperties
	idKey := "node.id"
	switch version {
	case "0":
		idKey = "broker.id"
	case "1":
		m.Version = 1
	default:
		return m, refusal{fmt.Errorf("a newer release has written this file: it has version %s, and this release knows 1; "+
			"start the newer release again", version)}
	}
	id, err := strconv.ParseInt(props[idKey], 10, 32)
	if err != nil || id < 0 {
		return m, fmt.Errorf("%s is %q, not a node id", idKey, props[idKey])
	}
	m.NodeID = int32(id)
	if m.ClusterID = props["cluster.id"]; m.ClusterID == "" {
		return m, errors.New("cluster.id is missing")
	}
	if text, ok := props[formatKey]; ok {
		if format, err := strconv.Atoi(text); err != nil || format > knownFormat {
			return m, refusal{fmt.Errorf("a newer release has written this directory: its logs have format %s, and this release knows %d; "+
				"start the newer release again", text, knownFormat)}
		}
	}
	if text, ok := props["directory.id"]; ok {
		if m.DirectoryID, ok = ParseID(text); !ok || reservedID(m.DirectoryID) {
			return m, fmt.Errorf("directory.id %q is not usable", text)
		}
	}
	return m, nil
}

// parseProperties parses the subset of Java's properties format that these files use. As in
// Java, the last value of a key wins.
func parseProperties(b []byte) map[string]string {
	props := map[string]string{}
	for line := range strings.Lines(string(b)) {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' || line[0] == '!' {
			continue
		}
		key, value, _ := strings.Cut(line, "=")
		props[strings.TrimSpace(key)] = strings.ReplaceAll(strings.TrimSpace(value), `\`, "")
	}
	return props
}

// WriteMetaProperties writes and syncs m as the identity of dir, in version 1.
func WriteMetaProperties(fsys vfs.FS, dir string, m MetaProperties) error {
	var b strings.Builder
	b.WriteString("#\n")
	fmt.Fprintf(&b, "cluster.id=%s\n", m.ClusterID)
	if m.DirectoryID != (UUID{}) {
		fmt.Fprintf(&b, "directory.id=%s\n", FormatID(m.DirectoryID))
	}
	fmt.Fprintf(&b, "node.id=%d\nversion=1\n", m.NodeID)
	return vfs.WriteFileAtomic(fsys, filepath.Join(dir, metaName), []byte(b.String()))
}

// check compares the identity of a directory with this node's.
func (m *MetaProperties) check(dir string, cfg *Config) error {
	if cfg.ClusterID != "" && m.ClusterID != cfg.ClusterID {
		return fmt.Errorf("the data directory %s belongs to cluster %s, but this node is part of cluster %s; "+
			"point log.dirs to the right directory, or empty this one if its data is not needed", dir, m.ClusterID, cfg.ClusterID)
	}
	if m.NodeID != cfg.NodeID {
		return fmt.Errorf("the data directory %s belongs to node %d, but this node is %d; "+
			"set node.id=%d, or point log.dirs to the right directory", dir, m.NodeID, cfg.NodeID, m.NodeID)
	}
	return nil
}

// NewDirectoryID returns a random id that is not reserved.
func NewDirectoryID(random func() UUID) UUID {
	for {
		if id := random(); !reservedID(id) {
			return id
		}
	}
}
