package iceberg

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/google/uuid"

	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
)

// tombstone is the last metadata file of a dropped table. Version numbers continue after it, so that a paused writer of the old
// table cannot create the highest one.
const tombstone = `{"dropped":true}`

// ErrDropped is the certain form of ErrNoTable: there is a tombstone, so the table has not just vanished.
var ErrDropped = fmt.Errorf("%w", ErrNoTable) // wrapping makes a distinct error with the same text

// builtIn is a catalog that lives in the store. A table's current metadata is metadata/vN.metadata.json with the highest N.
type builtIn struct {
	store     objstore.Backend
	namespace string
	checked   atomic.Bool // the store has been seen to honor create-if-absent
}

// NewBuiltIn returns a catalog that needs nothing but the store, in which its tables are under namespace/name.
func NewBuiltIn(store objstore.Backend, namespace string) Catalog {
	return &builtIn{store: store, namespace: namespace}
}

func (b *builtIn) dir(name string) string { return b.namespace + "/" + name }

func (b *builtIn) file(name string, version int) string {
	return fmt.Sprintf("%s/metadata/v%d.metadata.json", b.dir(name), version)
}

func (b *builtIn) Probe(ctx context.Context) error {
	if b.checked.Load() {
		return nil
	}
	err := objstore.CheckCreate(ctx, b.store)
	b.checked.Store(err == nil)
	return err
}

func (b *builtIn) Names(ctx context.Context) ([]string, error) {
	return objstore.Directories(ctx, b.store, b.namespace+"/")
}

// versions lists a table's metadata files in ascending order.
func (b *builtIn) versions(ctx context.Context, name string) (versions []int, err error) {
	err = b.store.List(ctx, b.dir(name)+"/metadata/", func(o objstore.Object) error {
		if number, ok := strings.CutSuffix(path.Base(o.Name), ".metadata.json"); ok {
			if n, err := strconv.Atoi(strings.TrimPrefix(number, "v")); err == nil && o.Name == b.file(name, n) {
				versions = append(versions, n)
			}
		}
		return nil
	})
	slices.Sort(versions)
	return versions, err
}

func highest(versions []int) int {
	if len(versions) == 0 {
		return 0
	}
	return versions[len(versions)-1]
}

func (b *builtIn) Load(ctx context.Context, name string) (*Table, error) {
	versions, err := b.versions(ctx, name)
	if err != nil {
		return nil, err
	}
	return b.read(ctx, name, versions)
}

// read returns the highest of the versions.
func (b *builtIn) read(ctx context.Context, name string, versions []int) (*Table, error) {
	if len(versions) == 0 {
		return nil, ErrNoTable
	}

	text, err := b.store.Read(ctx, b.file(name, highest(versions)), MaxMetadataBytes)
	if err != nil {
		return nil, err
	}
	if string(text) == tombstone {
		return nil, ErrDropped
	}

	table := b.table(name, versions, text)
	if table.Metadata, err = parseMetadata(text); err != nil {
		return nil, fmt.Errorf("failed to load the metadata file %s: %w", table.MetadataLocation, err)
	}

	// A copy of a table refers to the files of the original, which its garbage collection would delete.
	if want := b.store.URL() + "/" + b.dir(name); table.Location != want {
		return nil, fmt.Errorf("the table in %s was created in %s. A table cannot be moved or copied: use the original location, "+
			"or run brolga table delete and create it again, but the rows of expired records will not return", want, table.Location)
	}
	return table, nil
}

func (b *builtIn) table(name string, versions []int, text []byte) *Table {
	location := b.store.URL() + "/" + b.file(name, highest(versions))
	return &Table{MetadataLocation: location, JSON: text, name: name, catalog: b, store: b.store, versions: versions}
}

func (b *builtIn) Create(ctx context.Context, name string, schema Schema, properties map[string]string) (*Table, error) {
	files, err := listFiles(ctx, b.store, b.dir(name))
	if err != nil {
		return nil, err
	}
	versions, err := b.versions(ctx, name)
	if err != nil {
		return nil, err
	}

	if _, err := b.read(ctx, name, versions); err == nil {
		return nil, ErrConflict
	} else if !errors.Is(err, ErrNoTable) {
		return nil, err
	}
	if len(versions) == 0 && len(files) > 0 { // a new table would silently lack the rows whose records have expired
		return nil, fmt.Errorf("%s/%s has files, but no table's metadata; restore it, or remove that directory, "+
			"but the rows of expired records will not return", b.store.URL(), b.dir(name))
	}

	const noPartitionFields = 999 // their IDs start at 1000
	return b.write(ctx, name, highest(versions)+1, Metadata{
		FormatVersion: formatVersion, UUID: uuid.NewString(), Location: b.store.URL() + "/" + b.dir(name),
		LastUpdatedMs: time.Now().UnixMilli(), Properties: properties,
		Schemas: []Schema{schema}, CurrentSchemaID: schema.ID, LastColumnID: schema.lastColumnID,
		Specs: []partitionSpec{{Fields: []json.RawMessage{}}}, LastPartitionID: noPartitionFields,
		SortOrders:        json.RawMessage(`[{"order-id":0,"fields":[]}]`),
		CurrentSnapshotID: noSnapshot, Refs: map[string]ref{}, Snapshots: []Snapshot{}, SnapshotLog: []logEntry{}, MetadataLog: []logEntry{},
	})
}

func (b *builtIn) commit(ctx context.Context, c *Change) (*Table, error) {
	t, err := b.write(ctx, c.base.name, highest(c.base.versions)+1, c.apply())
	if errors.Is(err, ErrConflict) {
		// A conflict with a tombstone or with a successor means that the table was dropped. Commit then removes its remaining files.
		current, err := b.Load(ctx, c.base.name)
		if errors.Is(err, ErrDropped) || (err == nil && current.UUID != c.base.UUID) {
			return nil, ErrDropped
		}
	}
	return t, err
}

// apply returns the metadata that results from a change.
func (c *Change) apply() Metadata {
	next := c.base.Metadata
	snapshot := c.snapshot
	next.Properties = map[string]string{}
	maps.Copy(next.Properties, c.base.Properties)
	maps.Copy(next.Properties, c.Properties)
	if c.Schema.ID != next.CurrentSchemaID {
		next.Schemas = append(slices.Clone(next.Schemas), c.Schema)
		next.CurrentSchemaID, next.LastColumnID = c.Schema.ID, c.Schema.lastColumnID
	}

	next.Refs = map[string]ref{}
	maps.Copy(next.Refs, c.base.Refs)
	next.Refs[mainBranch] = ref{SnapshotID: snapshot.ID, Type: "branch"}
	next.CurrentSnapshotID = snapshot.ID
	next.LastSequenceNumber = snapshot.SequenceNumber
	next.LastUpdatedMs = snapshot.TimestampMs
	next.Snapshots = append(slices.Clone(next.Snapshots), snapshot)
	next.Snapshots = slices.DeleteFunc(next.Snapshots, func(s Snapshot) bool { return slices.Contains(c.expired, s.ID) })

	// A history with a hole would answer a query about that time with an earlier snapshot.
	next.SnapshotLog = nil
	for _, e := range c.base.SnapshotLog {
		next.SnapshotLog = append(next.SnapshotLog, e)
		if slices.Contains(c.expired, e.SnapshotID) {
			next.SnapshotLog = nil
		}
	}
	next.SnapshotLog = append(next.SnapshotLog, logEntry{TimestampMs: snapshot.TimestampMs, SnapshotID: snapshot.ID})

	next.MetadataLog = append(slices.Clone(next.MetadataLog),
		logEntry{TimestampMs: c.base.LastUpdatedMs, MetadataFile: c.base.MetadataLocation})
	// An entry leaves the log once its successor is older than Grace. Tidy then deletes its file.
	for len(next.MetadataLog) > 1 && snapshot.TimestampMs-next.MetadataLog[1].TimestampMs > Grace.Milliseconds() {
		next.MetadataLog = next.MetadataLog[1:]
	}
	return next
}

func (b *builtIn) write(ctx context.Context, name string, version int, metadata Metadata) (*Table, error) {
	text, err := json.Marshal(metadata)
	if err != nil {
		return nil, err
	}
	if len(text) > MaxMetadataBytes {
		return nil, fmt.Errorf("the table's metadata would exceed %d MiB; set tables.maintenance=true to expire snapshots", MaxMetadataBytes>>20)
	}

	versions, err := b.claim(ctx, name, version, text)
	if err != nil {
		return nil, err
	}

	table := b.table(name, versions, text)
	table.Metadata = metadata
	return table, nil
}

// claim creates a version and confirms that it is the highest, because a paused writer can reuse the number of a deleted file.
func (b *builtIn) claim(ctx context.Context, name string, version int, text []byte) (versions []int, err error) {
	if err := b.Probe(ctx); err != nil {
		return nil, err
	}

	if err := b.store.Create(ctx, b.file(name, version), text); errors.Is(err, objstore.ErrExists) {
		return nil, ErrConflict
	} else if err != nil {
		return nil, err
	}

	if versions, err = b.versions(ctx, name); err == nil && highest(versions) != version {
		err = ErrConflict
	}
	return versions, err
}

// Tidy updates version-hint.text, which only engines without a catalog read, and deletes the metadata files that have left the log.
func (b *builtIn) Tidy(ctx context.Context, table *Table) error {
	current := highest(table.versions)
	hint := b.dir(table.name) + "/metadata/version-hint.text"
	if text, err := b.store.Read(ctx, hint, 100); err != nil || string(text) != strconv.Itoa(current) {
		if err := b.store.Put(ctx, hint, []byte(strconv.Itoa(current))); err != nil {
			return err
		}
	}

	var old []string
	for _, version := range table.versions {
		if version < current-len(table.MetadataLog) {
			old = append(old, b.file(table.name, version))
		}
	}
	return deleteFiles(ctx, b.store, old)
}

// Drop works even if the metadata is damaged, and completes an earlier Drop that was interrupted.
func (b *builtIn) Drop(ctx context.Context, name, property string) error {
	versions, err := b.versions(ctx, name)
	if err != nil {
		return err
	}
	// Listing first spares the files of a table that is created right afterwards.
	files, err := listFiles(ctx, b.store, b.dir(name))
	if err != nil {
		return err
	}

	own := slices.ContainsFunc(files, func(name string) bool { return strings.HasPrefix(path.Base(name), "brolga-") })
	switch t, err := b.read(ctx, name, versions); {
	// There is nothing to drop if the table has left no trace, or only its tombstone.
	case len(versions) == 0 && !own, errors.Is(err, ErrDropped) && len(files) == 1:
		return ErrNoTable
	case err == nil && t.Properties[property] == "":
		return ErrForeign
	}

	if _, err := b.claim(ctx, name, highest(versions)+1, []byte(tombstone)); err != nil {
		return err
	}
	return deleteFiles(ctx, b.store, files)
}
