package iceberg

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"
)

// Operation says what a snapshot does to the rows.
type Operation string

// The operations of this package's snapshots.
const (
	Append  Operation = "append"  // adds rows, or none
	Replace Operation = "replace" // moves rows to other files
	Delete  Operation = "delete"  // removes whole files
)

// Change prepares one commit. It always adds a snapshot, which invalidates all other changes with the same base.
type Change struct {
	// Schema starts as that of the base, and may be replaced by a union with it.
	Schema Schema
	// Properties are set together with the snapshot.
	Properties map[string]string

	base      *Table
	snapshot  Snapshot
	manifests []Manifest
	counts    map[string]int64 // for the summary
	expired   []int64
}

// Begin starts a change with the files of the current snapshot.
func (t *Table) Begin(ctx context.Context) (*Change, error) {
	if err := t.CheckWritable(); err != nil {
		return nil, err
	}

	c := &Change{Schema: t.Schema(), base: t, counts: map[string]int64{}}
	c.snapshot = Snapshot{ID: 1 + rand.Int64N(math.MaxInt64), SequenceNumber: t.LastSequenceNumber + 1}
	if parent, ok := t.Current(); ok {
		manifests, err := t.Manifests(ctx, parent)
		if err != nil {
			return nil, err
		}
		c.snapshot.ParentID = parent.ID
		// A manifest with only removed files concerns just the snapshot that removed them.
		c.manifests = slices.DeleteFunc(manifests, func(m Manifest) bool { return m.Files() == 0 && m.DeletedFiles > 0 })
	}
	return c, nil
}

// Rewritable returns the manifests that Rewrite can replace: those of unpartitioned data files.
func (c *Change) Rewritable() []Manifest {
	spec := c.base.unpartitionedSpec()
	return slices.DeleteFunc(slices.Clone(c.manifests), func(m Manifest) bool { return m.Content != dataContent || m.SpecID != spec })
}

// HasDeleteFiles reports whether another engine has marked rows as deleted. Moving such rows would bring them back.
func (c *Change) HasDeleteFiles() bool {
	return slices.ContainsFunc(c.manifests, func(m Manifest) bool { return m.Content != dataContent })
}

// WriteData stores a data file whose name ends with a label, and returns its entry for Rewrite.
func (c *Change) WriteData(ctx context.Context, label string, file DataFile, data []byte) (_ Entry, err error) {
	file.Partition = map[string]any{}
	file.Path, err = c.base.writeFile(ctx, "data", label, data)
	sequence := &c.snapshot.SequenceNumber
	return Entry{Status: statusAdded, SnapshotID: &c.snapshot.ID, SequenceNumber: sequence, FileSequenceNumber: sequence, File: file}, err
}

// Rewrite replaces any number of manifests with one that has the live entries. Each of their entries must be live or removed.
func (c *Change) Rewrite(ctx context.Context, old []Manifest, live, removed []Entry) error {
	entries := slices.Clone(live)
	for _, e := range removed {
		e.Status, e.SnapshotID = statusDeleted, &c.snapshot.ID
		entries = append(entries, e)
	}
	m := c.countEntries(entries)

	schema, err := json.Marshal(c.Schema)
	if err != nil {
		return err
	}
	data, err := encodeAvro(manifestSchema(), map[string][]byte{
		"format-version": fmt.Append(nil, formatVersion), "content": []byte("data"),
		"schema": schema, "schema-id": fmt.Append(nil, c.Schema.ID),
		"partition-spec": []byte("[]"), "partition-spec-id": fmt.Append(nil, m.SpecID),
	}, entries)
	if err != nil {
		return err
	}

	m.Length = int64(len(data))
	if m.Path, err = c.base.writeFile(ctx, "metadata", "manifest.avro", data); err != nil {
		return err
	}

	c.manifests = slices.DeleteFunc(c.manifests, func(m Manifest) bool { return slices.Contains(old, m) })
	c.manifests = append(c.manifests, m)
	return nil
}

// countEntries adds a new manifest's entries to the summary, and returns its description.
func (c *Change) countEntries(entries []Entry) Manifest {
	manifest := Manifest{
		SpecID: c.base.unpartitionedSpec(), SnapshotID: c.snapshot.ID, Partitions: &[]partitionSummary{},
		SequenceNumber: c.snapshot.SequenceNumber, MinSequenceNumber: c.snapshot.SequenceNumber,
	}

	for _, entry := range entries {
		switch entry.Status {
		case statusExisting:
			manifest.ExistingFiles++
			manifest.ExistingRows += entry.File.Rows
			manifest.MinSequenceNumber = min(manifest.MinSequenceNumber, *entry.SequenceNumber)
		case statusAdded:
			manifest.AddedFiles++
			manifest.AddedRows += entry.File.Rows
			c.counts["added-files-size"] += entry.File.Bytes
		case statusDeleted:
			manifest.DeletedFiles++
			manifest.DeletedRows += entry.File.Rows
			c.counts["removed-files-size"] += entry.File.Bytes
		}
	}

	c.counts["added-data-files"] += int64(manifest.AddedFiles)
	c.counts["added-records"] += manifest.AddedRows
	c.counts["deleted-data-files"] += int64(manifest.DeletedFiles)
	c.counts["deleted-records"] += manifest.DeletedRows
	return manifest
}

func (c *Change) summarize(operation Operation) map[string]string {
	parent, _ := c.base.Current()
	// This package adds no delete files, so their totals are the parent's. They are omitted if there are such files but no totals.
	for _, key := range []string{"total-delete-files", "total-position-deletes", "total-equality-deletes"} {
		if _, known := parent.Summary[key]; known || !c.HasDeleteFiles() {
			c.counts[key] = parent.Count(key)
		}
	}

	c.counts["total-files-size"] = max(parent.Count("total-files-size")+c.counts["added-files-size"]-c.counts["removed-files-size"], 0)
	c.counts["total-data-files"], c.counts["total-records"] = 0, 0
	for _, m := range c.manifests {
		if m.Content == dataContent {
			c.counts["total-data-files"] += int64(m.Files())
			c.counts["total-records"] += m.AddedRows + m.ExistingRows
		}
	}

	summary := map[string]string{"operation": string(operation)}
	for key, n := range c.counts {
		summary[key] = strconv.FormatInt(n, 10)
	}
	return summary
}

// Commit makes the change current, and returns the table's new version. After an error the outcome is unknown: load the table
// again, and never reuse the change's files, because garbage collection may delete them at any time.
func (c *Change) Commit(ctx context.Context, operation Operation) (*Table, error) {
	snapshot := &c.snapshot
	data, err := encodeAvro(listSchema(), map[string][]byte{
		"format-version": fmt.Append(nil, formatVersion), "snapshot-id": fmt.Append(nil, snapshot.ID),
		"sequence-number": fmt.Append(nil, snapshot.SequenceNumber),
	}, c.manifests)
	if err != nil {
		return nil, err
	}
	if snapshot.ManifestList, err = c.base.writeFile(ctx, "metadata", "snapshot.avro", data); err != nil {
		return nil, err
	}

	snapshot.SchemaID = c.Schema.ID
	snapshot.Summary = c.summarize(operation)
	snapshot.TimestampMs = max(time.Now().UnixMilli(), c.base.LastUpdatedMs) // readers reject a history that is not in order

	table, err := c.base.catalog.commit(ctx, c)
	if errors.Is(err, ErrDropped) {
		err = errors.Join(ErrConflict, c.base.deleteOwnFiles(ctx))
	}
	return table, err
}
