package tables

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/service/tables/datafile"
	"github.com/brolga-io/brolga/internal/service/tables/iceberg"
)

const (
	// mergeCount is the most files that are merged into one.
	mergeCount = 10
	// fullManifest is the number of files at which a manifest is no longer merged with others.
	fullManifest = 1000
	// maxMergedManifests limits one commit, in case maintenance has been off.
	maxMergedManifests = 100
	// maxMergeDecoded limits the decoded size of a merged file, so that a merge takes a few seconds.
	maxMergeDecoded = 1 << 30
	// retentionPeriods is the number of periods in table.retention.ms. Only files of the same period are merged, so that new rows
	// do not keep old ones indefinitely.
	retentionPeriods = 4
)

// fileLabel is what maintenance needs to know about a data file. It is part of the file's name.
type fileLabel struct {
	schemaID int
	newestMs int64         // the highest timestamp of a row, but no later than the time at which that row was copied
	cost     datafile.Cost // zero in the files of earlier versions
}

const labelFormat = "s%d-t%d-d%d-m%d.parquet"

// labelOf returns false for the file of another engine.
func labelOf(t *iceberg.Table, e iceberg.Entry) (l fileLabel, ok bool) {
	n, _ := fmt.Sscanf(t.Label(e.File.Path), labelFormat, &l.schemaID, &l.newestMs, &l.cost.Decoded, &l.cost.Memory)
	return l, n >= 2 // the names of earlier versions end after the timestamp
}

func storeFile(ctx context.Context, c *iceberg.Change, w *datafile.Writer, l fileLabel) (iceberg.Entry, error) {
	file, data, err := w.Close()
	if err != nil {
		return iceberg.Entry{}, err
	}
	return c.WriteData(ctx, fmt.Sprintf(labelFormat, l.schemaID, l.newestMs, w.Cost().Decoded, w.Cost().Memory), file, data)
}

// maintenance has the steps that keep a table healthy. Each returns the table's new version, or the old one if it had no work.
type maintenance struct {
	retention time.Duration
	limits    limits
}

// merge combines the table's small manifests once there are ten, and the small files in them.
func (m maintenance) merge(ctx context.Context, table *iceberg.Table) (*iceberg.Table, error) {
	change, err := table.Begin(ctx)
	if err != nil {
		return nil, err
	}

	manifests := slices.DeleteFunc(change.Rewritable(), func(m iceberg.Manifest) bool { return m.Files() >= fullManifest })
	manifests = manifests[:min(len(manifests), maxMergedManifests)]
	if len(manifests) < mergeCount {
		return table, nil
	}

	var live, removed []iceberg.Entry
	for i, manifest := range manifests {
		if len(live) >= 2*fullManifest { // bounds the memory
			manifests = manifests[:i]
			break
		}
		entries, err := table.Entries(ctx, manifest)
		if err != nil {
			return nil, err
		}
		live = append(live, entries...)
	}

	deadline := time.Now().Add(maxBusyTime)
	for _, group := range m.groupSmallFiles(table, live) {
		// With delete files, merging would bring back rows that another engine has deleted.
		if change.HasDeleteFiles() || time.Now().After(deadline) {
			break
		}
		merged, replaced, err := m.mergeFiles(ctx, table, change, group)
		if err != nil {
			return nil, err
		}
		for _, old := range replaced {
			live = slices.DeleteFunc(live, func(e iceberg.Entry) bool { return e.File.Path == old.File.Path })
		}
		live = append(live, merged)
		removed = append(removed, replaced...)
	}

	if len(removed) == 0 && len(manifests) < 2*mergeCount && len(live) < 2*fullManifest {
		return table, nil // wait for a commit that also merges files
	}

	if err := change.Rewrite(ctx, manifests, live, removed); err != nil {
		return nil, err
	}
	return change.Commit(ctx, iceberg.Replace)
}

// groupSmallFiles returns groups of ten files with the same schema, whose sizes have the same order of magnitude. A row is thus
// rewritten only a few times. A group has fewer files if ten would exceed maxMergeDecoded.
func (m maintenance) groupSmallFiles(table *iceberg.Table, entries []iceberg.Entry) (groups [][]iceberg.Entry) {
	type class struct {
		schemaID, magnitude int
		period              int64
	}
	open, decoded := map[class][]iceberg.Entry{}, map[class]int64{}
	finish := func(c class) {
		groups = append(groups, open[c])
		open[c], decoded[c] = nil, 0
	}

	byAge := func(a, b iceberg.Entry) int { return cmp.Compare(*a.SequenceNumber, *b.SequenceNumber) }
	for _, file := range slices.SortedStableFunc(slices.Values(entries), byAge) {
		label, _ := labelOf(table, file) // another engine's file has no cost, and so the magnitude 0
		c := class{schemaID: label.schemaID, magnitude: m.magnitude(file.File.Bytes, label.cost)}
		if _, known := table.SchemaByID(label.schemaID); !known || c.magnitude == 0 {
			continue
		}
		if m.retention > 0 {
			c.period = label.newestMs / max(m.retention.Milliseconds()/retentionPeriods, 1)
		}

		if decoded[c]+label.cost.Decoded > maxMergeDecoded {
			finish(c)
		}
		open[c] = append(open[c], file)
		decoded[c] += label.cost.Decoded
		if len(open[c]) == mergeCount {
			finish(c)
		}
	}
	return groups
}

// magnitude returns how many more times a file's rows can be merged. That is 0 if its cost is unknown.
func (m maintenance) magnitude(size int64, cost datafile.Cost) (n int) {
	if cost.Decoded <= 0 || cost.Memory > m.limits.row {
		return 0
	}
	for decoded := cost.Decoded; size*mergeCount <= m.limits.merged && decoded <= maxMergeDecoded/2; n++ {
		size *= mergeCount
		decoded *= mergeCount
	}
	return n
}

// mergeFiles returns a new file and those that it replaces. If the time or the memory runs out, they are only the first of the
// group, but at least two, so that no work is abandoned.
func (m maintenance) mergeFiles(
	ctx context.Context, table *iceberg.Table, change *iceberg.Change, group []iceberg.Entry,
) (merged iceberg.Entry, replaced []iceberg.Entry, err error) {
	// groupSmallFiles has checked the labels and the schema.
	label, _ := labelOf(table, group[0])
	schema, _ := table.SchemaByID(label.schemaID)
	writer := datafile.NewMergeWriter(schema, m.limits.row)
	began := time.Now()
	var rows int64

	for _, file := range group {
		if len(replaced) >= 2 && (writer.Full() || time.Since(began) > maxReadTime) {
			break
		}
		data, err := table.ReadFile(ctx, file.File.Path, file.File.Bytes)
		if err != nil {
			return merged, nil, err
		}
		if err := writer.Copy(ctx, data); err != nil {
			return merged, nil, fmt.Errorf("failed to merge %s: %w", file.File.Path, err)
		}
		part, _ := labelOf(table, file)
		label.newestMs = max(label.newestMs, part.newestMs)
		rows += file.File.Rows
		replaced = append(replaced, file)
	}

	merged, err = storeFile(ctx, change, writer, label)
	if err == nil && merged.File.Rows != rows {
		err = fmt.Errorf("failed to merge files: they have %d rows, but their manifests say %d", merged.File.Rows, rows)
	}
	return merged, replaced, err
}

// applyRetention drops the files whose rows are all older than the retention.
func (m maintenance) applyRetention(ctx context.Context, table *iceberg.Table) (*iceberg.Table, error) {
	if m.retention <= 0 {
		return table, nil
	}

	change, err := table.Begin(ctx)
	if err != nil {
		return nil, err
	}

	changed := false
	for _, manifest := range change.Rewritable() {
		entries, err := table.Entries(ctx, manifest)
		if err != nil {
			return nil, err
		}

		var live, removed []iceberg.Entry
		for _, e := range entries {
			if label, own := labelOf(table, e); own && time.Since(time.UnixMilli(label.newestMs)) > m.retention {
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
		return table, nil
	}

	p, err := progressOf(table)
	if err != nil {
		return nil, err
	}
	p.Expired = true
	change.Properties = p.properties()
	return change.Commit(ctx, iceberg.Delete)
}

func (maintenance) collect(ctx context.Context, t *iceberg.Table) (*iceberg.Table, error) {
	return t.Collect(ctx)
}
