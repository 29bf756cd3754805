package iceberg

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
)

// rest is an external catalog that implements Iceberg's REST API.
type rest struct {
	*restClient
	store     objstore.Backend
	namespace string
}

// object is a part of a request.
type object = map[string]any

// NewREST returns an external catalog whose tables keep their files in a store. It does not connect.
func NewREST(store objstore.Backend, namespace string, o RESTOptions) (Catalog, error) {
	client, err := newRESTClient(o)
	if err != nil {
		return nil, err
	}
	return &rest{restClient: client, store: store, namespace: namespace}, nil
}

func (r *rest) tablesPath() string { return "/namespaces/" + url.PathEscape(r.namespace) + "/tables" }

func (r *rest) tablePath(name string) string { return r.tablesPath() + "/" + url.PathEscape(name) }

func (r *rest) Names(ctx context.Context) (names []string, err error) {
	const maxPages = 1000
	query := ""
	for range maxPages {
		var page struct {
			Identifiers []struct{ Name string }
			Next        string `json:"next-page-token"`
		}
		// A namespace that does not exist yet is reported as ErrNoTable, and has no tables.
		if err := r.call(ctx, http.MethodGet, r.tablesPath()+query, nil, &page); err != nil && !errors.Is(err, ErrNoTable) {
			return nil, err
		}

		for _, table := range page.Identifiers {
			names = append(names, table.Name)
		}
		if page.Next == "" {
			return names, nil
		}
		query = "?pageToken=" + url.QueryEscape(page.Next)
	}
	return nil, fmt.Errorf("the catalog's list of tables has more than %d pages", maxPages)
}

// callForTable sends a request whose response is a table.
func (r *rest) callForTable(ctx context.Context, name, method, path string, request any) (*Table, error) {
	var response struct {
		Location string          `json:"metadata-location"`
		Metadata json.RawMessage `json:"metadata"`
	}
	if err := r.call(ctx, method, path, request, &response); err != nil {
		return nil, err
	}

	m, err := parseMetadata(response.Metadata)
	if err != nil {
		return nil, fmt.Errorf("failed to load the metadata from the catalog: %w", err)
	}
	return &Table{Metadata: m, MetadataLocation: response.Location, JSON: response.Metadata, name: name, catalog: r, store: r.store}, nil
}

func (r *rest) Load(ctx context.Context, name string) (*Table, error) {
	t, err := r.callForTable(ctx, name, http.MethodGet, r.tablePath(name), nil)
	if errors.Is(err, ErrNoTable) {
		if _, err := r.store.Read(ctx, r.tombstoneFile(name), int64(len(tombstone))); err == nil {
			return nil, ErrDropped
		}
	}
	return t, err
}

func (r *rest) Create(ctx context.Context, name string, schema Schema, properties map[string]string) (*Table, error) {
	err := r.call(ctx, http.MethodGet, "/namespaces/"+url.PathEscape(r.namespace), nil, nil)
	if errors.Is(err, ErrNoTable) { // here, it means that the namespace does not exist
		err = r.call(ctx, http.MethodPost, "/namespaces", object{"namespace": []string{r.namespace}, "properties": object{}}, nil)
	}
	if err != nil {
		return nil, err
	}

	// The catalog writes the metadata files, and by default keeps all of them.
	all := object{"format-version": "2", "write.metadata.delete-after-commit.enabled": "true", "write.metadata.previous-versions-max": "200"}
	for key, value := range properties {
		all[key] = value
	}

	// A table that was renamed keeps its directory, so its successor needs another.
	location := r.store.URL() + "/" + r.namespace + "/" + name + "/" + randomName()
	request := object{"name": name, "location": location, "schema": schema, "properties": all}
	t, err := r.callForTable(ctx, name, http.MethodPost, r.tablesPath(), request)
	if err == nil {
		_ = r.store.Delete(ctx, r.tombstoneFile(name)) // a writer without maintenance may lack the permission
	}
	return t, err
}

// tombstoneFile exists from Drop to Create, because the catalog keeps no trace of a dropped table.
func (r *rest) tombstoneFile(name string) string { return r.namespace + "/" + name + "/dropped.json" }

func (r *rest) commit(ctx context.Context, change *Change) (*Table, error) {
	base := change.base
	var parent *int64 // null asserts that the branch does not exist yet
	if base.CurrentSnapshotID != noSnapshot {
		parent = &base.CurrentSnapshotID
	}
	requirements := []object{
		{"type": "assert-table-uuid", "uuid": base.UUID},
		{"type": "assert-ref-snapshot-id", "ref": mainBranch, "snapshot-id": parent},
		{"type": "assert-current-schema-id", "current-schema-id": base.CurrentSchemaID},
		{"type": "assert-last-assigned-field-id", "last-assigned-field-id": base.LastColumnID},
	}

	var updates []object
	if change.Schema.ID != base.CurrentSchemaID {
		const lastAdded = -1
		updates = append(updates,
			object{"action": "add-schema", "schema": change.Schema, "last-column-id": change.Schema.lastColumnID},
			object{"action": "set-current-schema", "schema-id": lastAdded})
	}
	updates = append(updates,
		object{"action": "add-snapshot", "snapshot": change.snapshot},
		object{"action": "set-snapshot-ref", "ref-name": mainBranch, "type": "branch", "snapshot-id": change.snapshot.ID})
	if len(change.Properties) > 0 {
		updates = append(updates, object{"action": "set-properties", "updates": change.Properties})
	}
	for _, id := range change.expired { // older catalogs accept only one in each update
		updates = append(updates, object{"action": "remove-snapshots", "snapshot-ids": []int64{id}})
	}

	return r.callForTable(ctx, base.name, http.MethodPost, r.tablePath(base.name), object{"requirements": requirements, "updates": updates})
}

func (r *rest) Probe(context.Context) error { return nil }

func (r *rest) Tidy(context.Context, *Table) error { return nil }

func (r *rest) Drop(ctx context.Context, name, property string) error {
	table, err := r.Load(ctx, name)
	if err != nil {
		return err
	}
	if table.Properties[property] == "" {
		return ErrForeign
	}

	dir, err := table.objectName(table.Location)
	if err != nil {
		return err
	}
	// Without access to the store, the files would outlive the only reference to them.
	if _, err := listFiles(ctx, r.store, dir); err != nil {
		return err
	}

	if err := r.store.Put(ctx, r.tombstoneFile(name), []byte(tombstone)); err != nil {
		return err
	}
	if err := r.call(ctx, http.MethodDelete, r.tablePath(name), nil, nil); err != nil {
		return err
	}

	// The files are listed again, because a writer may have added some until the table was dropped.
	files, err := listFiles(ctx, r.store, dir)
	if err == nil {
		err = deleteFiles(ctx, r.store, files)
	}
	if err != nil {
		return fmt.Errorf("the table was dropped, but you must delete its remaining files in %s: %w", table.Location, err)
	}
	return nil
}
