package iceberg

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"path"
	"strings"

	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
)

// Errors of a Catalog. Use errors.Is to test for them.
var (
	ErrNoTable = errors.New("the table does not exist")
	ErrForeign = errors.New("the catalog has a table with this name that brolga did not create; rename it, or set tables.namespace")
	// ErrConflict means that another commit came before or right after this one, which may still have taken effect.
	ErrConflict = errors.New("another writer has changed the table")
)

// Catalog holds the current metadata of the tables in one namespace. It is safe for concurrent use. The name of a table must be
// a single path element.
type Catalog interface {
	// Probe checks with a write, until that has succeeded once, that the store can hold the catalog's own files.
	Probe(ctx context.Context) error
	// Names lists the tables. It may include dropped ones.
	Names(ctx context.Context) ([]string, error)
	// Load returns the current version of a table, or ErrNoTable.
	Load(ctx context.Context, name string) (*Table, error)
	// Create adds a table without a snapshot. It returns ErrConflict if the table exists.
	Create(ctx context.Context, name string, schema Schema, properties map[string]string) (*Table, error)
	// Tidy brings the catalog's own files up to date with a version of the table.
	Tidy(ctx context.Context, t *Table) error
	// Drop removes a table and its files. It returns ErrForeign for a table that lacks the property.
	Drop(ctx context.Context, name, property string) error

	// commit applies a change atomically, if the table's UUID, snapshot and schema are still those of its base.
	commit(ctx context.Context, c *Change) (*Table, error)
}

// Table is one version of a table. It is immutable.
type Table struct {
	Metadata
	MetadataLocation string
	JSON             json.RawMessage // the metadata as it was read

	name     string
	catalog  Catalog
	store    objstore.Backend
	versions []int // in the built-in catalog, the existing metadata files in ascending order; the last is this one
}

// objectName returns the name in the store of a location in the metadata.
func (t *Table) objectName(location string) (string, error) {
	normalize := strings.NewReplacer("file:///", "/", "file:/", "/", "s3a://", "s3://") // Hadoop's spellings
	name, ok := strings.CutPrefix(normalize.Replace(location), normalize.Replace(t.store.URL()+"/"))
	name = strings.TrimSuffix(name, "/")
	if !ok || !fs.ValidPath(name) {
		return "", fmt.Errorf("the table refers to %s, which is outside tables.url (%s). A table cannot be moved: put it back, "+
			"or run brolga table delete and create it again, but the rows of expired records will not return", location, t.store.URL())
	}
	return name, nil
}

// CheckWritable returns an error if this package cannot add files to the table.
func (t *Table) CheckWritable() error {
	if t.FormatVersion != formatVersion {
		return fmt.Errorf("the table has format version %d, but only version %d can be written", t.FormatVersion, formatVersion)
	}
	if t.unpartitionedSpec() < 0 {
		return errors.New("the table no longer allows unpartitioned files; drop its partition fields")
	}
	_, err := t.objectName(t.Location)
	return err
}

// unpartitionedSpec returns the ID of a partition spec without fields, or -1.
func (t *Table) unpartitionedSpec() int32 {
	for _, spec := range t.Specs {
		if len(spec.Fields) == 0 {
			return spec.ID
		}
	}
	return -1
}

// parseFileName splits the name of one of the table's files. ok is false for any other file.
//
// The files that this package writes are named brolga-<table UUID>-<random>-<CRC-32>-<label>. The UUID keeps maintenance away from
// the files of other engines and tables. The checksum keeps it from acting on a damaged manifest, because Avro has none.
func (t *Table) parseFileName(location string) (checksum, label string, ok bool) {
	rest, ok := strings.CutPrefix(path.Base(location), "brolga-"+t.UUID+"-")
	parts := strings.SplitN(rest, "-", 3)
	if !ok || len(parts) != 3 {
		return "", "", false
	}
	return parts[1], parts[2], true
}

func checksumOf(data []byte) string { return fmt.Sprintf("%08x", crc32.ChecksumIEEE(data)) }

func randomName() string { return strings.ToLower(rand.Text()[:16]) }

// Label returns the label with which this package wrote a file of the table, or "" for any other file.
func (t *Table) Label(location string) string {
	_, label, _ := t.parseFileName(location)
	return label
}

// Owns reports whether this package wrote a file for the table.
func (t *Table) Owns(location string) bool { return t.Label(location) != "" }

// writeFile stores a file under a new name in a subdirectory of the table, and returns its location.
func (t *Table) writeFile(ctx context.Context, dir, label string, data []byte) (string, error) {
	base := strings.Join([]string{"brolga", t.UUID, randomName(), checksumOf(data), label}, "-")
	location := strings.TrimSuffix(t.Location, "/") + "/" + dir + "/" + base
	name, err := t.objectName(location)
	if err != nil {
		return "", err
	}
	return location, t.store.Put(ctx, name, data)
}

// ReadFile reads a file of at most limit bytes.
func (t *Table) ReadFile(ctx context.Context, location string, limit int64) ([]byte, error) {
	name, err := t.objectName(location)
	if err != nil {
		return nil, err
	}

	data, err := t.store.Read(ctx, name, limit)
	if err != nil {
		return nil, err
	}

	if checksum, _, ok := t.parseFileName(location); ok && checksum != checksumOf(data) {
		return nil, fmt.Errorf("the file %s is damaged: its checksum does not match", location)
	}
	return data, nil
}

// listFiles returns the names of the objects in a table's directory.
func listFiles(ctx context.Context, store objstore.Store, dir string) (names []string, err error) {
	for _, sub := range []string{"/data/", "/metadata/"} {
		err := store.List(ctx, dir+sub, func(o objstore.Object) error {
			names = append(names, o.Name)
			const bytesPerFile = 512
			return objstore.CheckMemory("the list of a table's files", int64(len(names))*bytesPerFile)
		})
		if err != nil {
			return nil, err
		}
	}
	return names, nil
}

func deleteFiles(ctx context.Context, store objstore.Store, names []string) error {
	for _, name := range names {
		if err := store.Delete(ctx, name); err != nil {
			return err
		}
	}
	return nil
}
