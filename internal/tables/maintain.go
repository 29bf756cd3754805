package tables

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/tables/datafile"
	"github.com/brolga-io/brolga/internal/tables/iceberg"
)

const (
	// mergeCount is the number of files that are merged into one.
	mergeCount = 10
	// fullManifest is the number of files at which a manifest is no longer merged with others.
	fullManifest = 1000
	// maxMergedManifests limits one commit, in case maintenance has been off.
	maxMergedManifests = 100
	// minRowBytes is the least size for which a row counts, because the time of a merge depends on the rows.
	minRowBytes = 8
	// retentionPeriods is the number of periods in table.retention.ms. Only files of the same period are merged, so that new rows
	// do not keep old ones indefinitely.
	retentionPeriods = 4
)

// fileLabel is what maintenance needs to know about a data file. It is part of the file's name.
type fileLabel struct {
	schemaID int
	newestMs int64 // the highest timestamp of a row, but no later than the time at which that row was copied
}

const labelFormat = "s%d-t%d.parquet"

// labelOf returns false for the file of another engine.
func labelOf(t *iceberg.Table, e iceberg.Entry) (l fileLabel, ok bool) {
	_, err := fmt.Sscanf(t.Label(e.File.Path), labelFormat, &l.schemaID, &l.newestMs)
	return l, err == nil
}

func storeFile(ctx context.Context, c *iceberg.Change, w *datafile.Writer, l fileLabel) (iceberg.Entry, error) {
	file, data, err := w.Close()
	if err != nil {
		return iceberg.Entry{}, err
	}
	return c.WriteData(ctx, fmt.Sprintf(labelFormat, l.schemaID, l.newestMs), file, data)
}

// maintenance has the steps that keep a table healthy. Each returns the table's new version, or the old one if it had no work.
type maintenance struct {
	retention   time.Duration
	mergedBytes int64 // the most that a merge reads
}

// merge combines the table's small manifests once there are ten, and the small files in them.
func (m maintenance) merge(ctx context.Context, t *iceberg.Table) (*iceberg.Table, error) {
	change, err := t.Begin(ctx)
	if err != nil {
		return nil, err
	}
	manifests := slices.DeleteFunc(change.Rewritable(), func(m iceberg.Manifest) bool { return m.Files() >= fullManifest })
	manifests = manifests[:min(len(manifests), maxMergedManifests)]
	if len(manifests) < mergeCount {
		return t, nil
	}
	var live, removed []iceberg.Entry
	for _, manifest := range manifests {
		entries, err := t.Entries(ctx, manifest)
		if err != nil {
			return nil, err
		}
		live = append(live, entries...)
	}
	deadline := time.Now().Add(maxReadTime)
	for _, group := range m.groupSmallFiles(t, live) {
		if change.HasDeleteFiles() || time.Now().After(deadline) {
			break
		}
		merged, err := mergeFiles(ctx, t, change, group)
		if err != nil {
			return nil, err
		}
		for _, old := range group {
			live = slices.DeleteFunc(live, func(e iceberg.Entry) bool { return e.File.Path == old.File.Path })
		}
		live = append(live, merged)
		removed = append(removed, group...)
	}
	if len(removed) == 0 && len(manifests) < 2*mergeCount {
		return t, nil // wait for a commit that also merges files
	}
	if err := change.Rewrite(ctx, manifests, live, removed); err != nil {
		return nil, err
	}
	return change.Commit(ctx, iceberg.Replace)
}

// groupSmallFiles returns groups of ten files with the same schema, whose sizes have the same order of magnitude. A row is thus
// rewritten only a few times.
func (m maintenance) groupSmallFiles(t *iceberg.Table, entries []iceberg.Entry) (groups [][]iceberg.Entry) {
	type class struct {
		schemaID, magnitude int
		period              int64
	}
	open := map[class][]iceberg.Entry{}
	byAge := func(a, b iceberg.Entry) int { return cmp.Compare(*a.SequenceNumber, *b.SequenceNumber) }
	for _, e := range slices.SortedStableFunc(slices.Values(entries), byAge) {
		label, own := labelOf(t, e)
		c := class{schemaID: label.schemaID}
		for size := max(e.File.Bytes, e.File.Rows*minRowBytes, 1); size <= m.mergedBytes/mergeCount; size *= mergeCount {
			c.magnitude++
		}
		if _, known := t.SchemaByID(label.schemaID); !own || !known || c.magnitude == 0 {
			continue
		}
		if m.retention > 0 {
			c.period = label.newestMs / max(m.retention.Milliseconds()/retentionPeriods, 1)
		}
		open[c] = append(open[c], e)
		if len(open[c]) == mergeCount {
			groups = append(groups, open[c])
			delete(open, c)
		}
	}
	return groups
}

func mergeFiles(ctx context.Context, t *iceberg.Table, change *iceberg.Change, group []iceberg.Entry) (iceberg.Entry, error) {
	label, _ := labelOf(t, group[0])
	schema, _ := t.SchemaByID(label.schemaID)
	w := datafile.NewWriter(schema)
	var rows int64
	for _, e := range group {
		data, err := t.ReadFile(ctx, e.File.Path, e.File.Bytes)
		if err != nil {
			return iceberg.Entry{}, err
		}
		if err := w.Copy(ctx, data); err != nil {
			return iceberg.Entry{}, fmt.Errorf("failed to merge %s: %w", e.File.Path, err)
		}
		part, _ := labelOf(t, e)
		label.newestMs = max(label.newestMs, part.newestMs)
		rows += e.File.Rows
	}
	merged, err := storeFile(ctx, change, w, label)
	if err == nil && merged.File.Rows != rows {
		err = fmt.Errorf("failed to merge files: they have %d rows, but their manifests say %d", merged.File.Rows, rows)
	}
	return merged, err
}

// applyRetention drops the files whose rows are all older than the retention.
func (m maintenance) applyRetention(ctx context.Context, t *iceberg.Table) (*iceberg.Table, error) {
	if m.retention <= 0 {
		return t, nil
	}
	change, err := t.Begin(ctx)
	if err != nil {
		return nil, err
	}
	changed := false
	for _, manifest := range change.Rewritable() {
		entries, err := t.Entries(ctx, manifest)
		if err != nil {
			return nil, err
		}
		var live, removed []iceberg.Entry
		for _, e := range entries {
			if label, own := labelOf(t, e); own && time.Since(time.UnixMilli(label.newestMs)) > m.retention {
				removed = append(removed, e)
			} else {
				live = append(live, e)
			}
		}
		if len(removed) == 0 {
			continue
		}
		changed = true
		if err := change.Rewrite(ctx, []iceberg.Manifest{manifest}, live, removed); err != nil {
			return nil, err
		}
	}
	if !changed {
		return t, nil
	}
	return change.Commit(ctx, iceberg.Delete)
}

func (maintenance) collect(ctx context.Context, t *iceberg.Table) (*iceberg.Table, error) {
	return t.Collect(ctx)
}
