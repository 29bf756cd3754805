package tables

import (
	"cmp"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/service/tables/iceberg"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

// OpenSettings returns the warehouse that broker configs describe: tables.url, tables.namespace, tables.catalog.*, and the storage.*
// keys with the store's address and credentials. It ignores other keys, and performs no I/O.
func OpenSettings(settings map[string]string) (*Warehouse, error) {
	store, err := remotelog.OpenURL(settings["tables.url"], settings)
	if err != nil {
		return nil, err
	}
	return Open(store, Namespace(settings), iceberg.RESTOptions{
		URL: settings["tables.catalog.url"], Warehouse: settings["tables.catalog.warehouse"], Token: settings["tables.catalog.token"],
		ClientID: settings["tables.catalog.client.id"], ClientSecret: settings["tables.catalog.client.secret"],
		TokenURL: settings["tables.catalog.token.url"], Scope: settings["tables.catalog.scope"],
	})
}

// Namespace returns the value of tables.namespace in broker configs, or its default.
func Namespace(settings map[string]string) string {
	key, _ := config.Broker("tables.namespace")
	return cmp.Or(settings[key.Name], key.Default)
}
