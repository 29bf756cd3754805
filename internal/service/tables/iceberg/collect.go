package iceberg

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"time"
)

// Collect expires old snapshots, and deletes the files of this package that no remaining snapshot refers to. It returns the
// table's new version, or t if there was nothing to do. If a data file is missing, it also returns an error.
//
// It lists the files, commits, and only then deletes. A listed file that another writer has yet to commit belongs to a change whose
// base this commit supersedes, so it can never become live. That holds regardless of clocks and pauses.
func (t *Table) Collect(ctx context.Context) (*Table, error) {
	if t.Properties["gc.enabled"] == "false" { // Iceberg's mark for a table that shares its files with another
		return t, nil
	}

	files, err := t.ownFiles(ctx)
	if err != nil {
		return nil, err
	}

	unused := garbage{files: maps.Clone(files), listed: files, visited: map[string]bool{}}
	expired := t.expired(time.Now())
	if err := unused.spare(ctx, t, expired); err != nil {
		return nil, err
	}
	missing := unused.missing // taken now, because the second pass sees files that were written after the listing

	// The commit adds a snapshot and its manifest list. Removing no more than that would keep an idle table committing forever.
	if len(expired) <= 1 && len(unused.files) <= len(expired) {
		return t, missing
	}

	c, err := t.Begin(ctx)
	if err != nil {
		return nil, err
	}
	c.expired = expired
	if t, err = c.Commit(ctx, Append); err != nil {
		return nil, err
	}

	// An external catalog may have kept a snapshot, or accepted one on another branch.
	if err := unused.spare(ctx, t, nil); err != nil {
		return nil, err
	}
	return t, cmp.Or(missing, deleteFiles(ctx, t.store, slices.Collect(maps.Values(unused.files))))
}

// ownFiles maps the base name of each file that this package wrote for the table to its name in the store. Base names are unique,
// and do not depend on how an engine spells a location.
func (t *Table) ownFiles(ctx context.Context) (map[string]string, error) {
	dir, err := t.objectName(t.Location)
	if err != nil {
		return nil, err
	}

	names, err := listFiles(ctx, t.store, dir)
	files := map[string]string{}
	for _, name := range names {
		if t.Owns(name) {
			files[path.Base(name)] = name
		}
	}
	return files, err
}

// deleteOwnFiles removes what was written for a table while it was being dropped.
func (t *Table) deleteOwnFiles(ctx context.Context) error {
	files, err := t.ownFiles(ctx)
	if err != nil {
		return err
	}
	return deleteFiles(ctx, t.store, slices.Collect(maps.Values(files)))
}

// garbage holds the files that no snapshot is known to refer to.
type garbage struct {
	files, listed map[string]string
	missing       error           // about a data file that is referred to, but was not listed
	visited       map[string]bool // manifest lists and manifests
}

// spare removes the files of all but the expired snapshots from the garbage.
func (g *garbage) spare(ctx context.Context, table *Table, expired []int64) error {
	for _, snapshot := range table.Snapshots {
		if slices.Contains(expired, snapshot.ID) || !g.visit(snapshot.ManifestList) {
			continue
		}

		manifests, err := table.Manifests(ctx, snapshot)
		if err != nil {
			return err
		}

		for _, manifest := range manifests {
			if !g.visit(manifest.Path) {
				continue
			}
			entries, err := table.Entries(ctx, manifest)
			if err != nil {
				return err
			}

			for _, e := range entries {
				name := path.Base(e.File.Path)
				delete(g.files, name)
				if table.Owns(name) && g.listed[name] == "" {
					g.missing = fmt.Errorf("the data file %s is missing, so queries fail; restore it, or delete the table and create it again, "+
						"but the rows of expired records will not return", e.File.Path)
				}
			}
		}
	}
	return nil
}

// visit spares a file, and reports whether it is seen for the first time.
func (g *garbage) visit(location string) bool {
	first := !g.visited[location]
	g.visited[location] = true
	delete(g.files, path.Base(location))
	return first
}
