// Package tables copies topics to Apache Iceberg tables, in which every committed record is exactly one row. It is a Kafka client.
//
// A Warehouse holds the tables, and a Writer fills and maintains them. DESIGN.md explains why the result is exact.
package tables

import (
	"context"
	"errors"
	"fmt"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/service/tables/iceberg"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
)

// Warehouse is a namespace of tables that are named after their topics. It is safe for concurrent use.
type Warehouse struct {
	catalog iceberg.Catalog
}

// Open returns the tables of a namespace, whose files are in a store. They use the built-in catalog unless external has a URL.
// Open performs no I/O.
func Open(store objstore.Backend, namespace string, external iceberg.RESTOptions) (*Warehouse, error) {
	if !isPathElement(namespace) {
		return nil, fmt.Errorf("invalid namespace %q: use letters, digits and underscores", namespace)
	}

	if external.URL == "" {
		return &Warehouse{catalog: iceberg.NewBuiltIn(store, namespace)}, nil
	}
	catalog, err := iceberg.NewREST(store, namespace, external)
	if err != nil {
		return nil, err
	}
	return &Warehouse{catalog: catalog}, nil
}

// isPathElement applies Kafka's rule for topics, which excludes slashes, "." and "..".
func isPathElement(name string) bool { return metadata.InvalidTopicNameReason(name) == "" }

// Probe returns an error if this process cannot commit to the built-in catalog. It writes to the store.
func (w *Warehouse) Probe(ctx context.Context) error { return w.catalog.Probe(ctx) }

// Names lists the tables without loading them. It may include deleted ones, and others that an external catalog has.
func (w *Warehouse) Names(ctx context.Context) ([]string, error) { return w.catalog.Names(ctx) }

// Load returns the current version of a topic's table, or iceberg.ErrNoTable.
func (w *Warehouse) Load(ctx context.Context, topic string) (*iceberg.Table, error) {
	if !isPathElement(topic) {
		return nil, iceberg.ErrNoTable
	}
	return w.catalog.Load(ctx, topic)
}

func (w *Warehouse) loadWithProgress(ctx context.Context, topic string) (*iceberg.Table, *progress, error) {
	t, err := w.Load(ctx, topic)
	if err != nil {
		return nil, nil, err
	}
	p, err := progressOf(t)
	return t, p, err
}

// Describe returns what a table's metadata says, including its columns.
func (w *Warehouse) Describe(ctx context.Context, topic string) (adminapi.TableContents, error) {
	t, p, err := w.loadWithProgress(ctx, topic)
	if err != nil {
		return adminapi.TableContents{}, err
	}

	contents := contentsOf(t, p)
	contents.Retention = p.Expired
	contents.Omissions = p.omissions()
	describeColumns(&contents, t.Schema(), p)
	return contents, nil
}

func contentsOf(t *iceberg.Table, p *progress) adminapi.TableContents {
	s, _ := t.Current() // a new table has no snapshot, and its counts are 0
	return adminapi.TableContents{
		UUID: t.UUID, ClusterID: p.ClusterID, Location: t.Location, Snapshots: len(t.Snapshots), Lost: p.Lost,
		Rows: s.Count("total-records"), Files: s.Count("total-data-files"), Bytes: s.Count("total-files-size"),
		AppendedMs: p.AppendedMs, ErrorRows: p.ErrorRows, LastError: p.LastError, MissedOffsets: p.MissedOffsets, Gaps: p.Gaps,
	}
}

// Delete removes a table and its files, or returns iceberg.ErrNoTable. A writer for which it is still enabled creates it again.
func (w *Warehouse) Delete(ctx context.Context, topic string) (err error) {
	if !isPathElement(topic) {
		return iceberg.ErrNoTable
	}

	const attempts = 5 // a writer may still be finishing its last round
	for range attempts {
		if err = w.catalog.Drop(ctx, topic, progressProperty); !errors.Is(err, iceberg.ErrConflict) {
			break
		}
	}
	return err
}
