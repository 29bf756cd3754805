package logdir

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/base/vfs"
)

// MetaProperties is the identity of a data directory.
type MetaProperties struct {
	Version     int // 1, or 0 if written by a ZooKeeper-based broker
	NodeID      int32
	ClusterID   string
	DirectoryID UUID // zero if the file has none (before Kafka 3.7)
}

// ErrNotFormatted means that a data directory has no meta.properties.
var ErrNotFormatted = errors.New("data directory is not formatted")

const (
	maxMetaFile = 64 << 10
	// formatKey is the property that holds the on-disk format version of the directory. If it is absent, the version is
	// 1, Kafka's format. A release that writes data its predecessor cannot read must raise knownFormat and write this
	// key.
	formatKey   = "brolga.format"
	knownFormat = 1
	// hiddenIDPrefix starts a comment that holds the directory ID. See AddHiddenDirectoryID.
	hiddenIDPrefix = "#brolga.directory.id="
)

// Parts of the advice for a meta.properties file that is missing or corrupt.
const (
	ifOwnLogs   = "if you are sure that the logs belong to this node and cluster"
	formatAgain = "write a new one with kafka-storage format --ignore-formatted --cluster-id <id> --config <file>"
)

// ReadMetaProperties reads the identity of dir, or returns ErrNotFormatted.
func ReadMetaProperties(fsys vfs.FS, dir string) (MetaProperties, error) {
	path := filepath.Join(dir, metaName)
	b, err := vfs.ReadFile(fsys, path, maxMetaFile)
	if errors.Is(err, fs.ErrNotExist) {
		return MetaProperties{}, fmt.Errorf("%s: %w", dir, ErrNotFormatted)
	}
	if err != nil {
		return MetaProperties{}, err
	}

	meta, err := parseMeta(b)
	if errors.As(err, new(fatalError)) {
		return meta, fmt.Errorf("%s: %w", path, err)
	}
	if err != nil {
		return meta, fmt.Errorf("%s: %w. Restore the file or, %s, delete it and %s", path, err, ifOwnLogs, formatAgain)
	}
	return meta, nil
}

func parseMeta(b []byte) (MetaProperties, error) {
	props := parseProperties(b)

	version, ok := props["version"]
	if !ok {
		version = "0" // as written by a ZooKeeper-based broker
	}
	var meta MetaProperties
	idKey := "node.id"
	switch version {
	case "0":
		idKey = "broker.id"
	case "1":
		meta.Version = 1
	default:
		return meta, fatalError{fmt.Errorf("the file was written by a newer release (version %s; this release supports version 1); "+
			"start the newer release again", version)}
	}

	id, err := strconv.ParseInt(props[idKey], 10, 32)
	if err != nil || id < 0 {
		return meta, fmt.Errorf("invalid node ID in %s: %q", idKey, props[idKey])
	}
	meta.NodeID = int32(id)
	if meta.ClusterID = props["cluster.id"]; meta.ClusterID == "" {
		return meta, errors.New("cluster.id is missing")
	}

	if text, ok := props[formatKey]; ok {
		if format, err := strconv.Atoi(text); err != nil || format > knownFormat {
			return meta, fatalError{fmt.Errorf("the directory was written by a newer release (log format %s; this release supports format %d); "+
				"start the newer release again", text, knownFormat)}
		}
	}

	text, ok := props["directory.id"]
	if !ok {
		_, text, ok = strings.Cut(string(b), "\n"+hiddenIDPrefix) // see AddHiddenDirectoryID
		text, _, _ = strings.Cut(text, "\n")
	}
	if ok {
		if meta.DirectoryID, ok = ParseID(text); !ok || reservedID(meta.DirectoryID) {
			return meta, fmt.Errorf("invalid directory.id %q", text)
		}
	}
	return meta, nil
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

// WriteMetaProperties durably writes m to the meta.properties file of dir, in version 1 format.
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

// AddHiddenDirectoryID durably gives a formatted directory an ID that Kafka does not see. Before 3.7, Kafka has no
// directory IDs and does not start if the properties of its directories differ.
func AddHiddenDirectoryID(fsys vfs.FS, dir string, id UUID) error {
	path := filepath.Join(dir, metaName)
	b, err := vfs.ReadFile(fsys, path, maxMetaFile)
	if err != nil {
		return err
	}
	return vfs.WriteFileAtomic(fsys, path, fmt.Appendf(b, "\n%s%s\n", hiddenIDPrefix, FormatID(id)))
}

// SameClusterID reports whether two cluster IDs encode the same UUID. The last character has four unused bits, which
// some Kafka releases clear when they format a directory.
func SameClusterID(a, b string) bool {
	x, okA := ParseID(a)
	y, okB := ParseID(b)
	return a == b || (okA && okB && x == y)
}

// check verifies that a directory belongs to this cluster and node.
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

// NewDirectoryID returns a random directory ID that is not reserved.
func NewDirectoryID(random func() UUID) UUID {
	for {
		if id := random(); !reservedID(id) {
			return id
		}
	}
}
