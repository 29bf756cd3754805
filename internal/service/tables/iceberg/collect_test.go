package iceberg

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestCollectionHonorsGCEnabled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		table, store := newTable(t)
		must(must(table.Begin(t.Context())).WriteData(t.Context(), "shared", DataFile{}, nil))
		collect := func(enabled string) (changed bool) {
			change := must(table.Begin(t.Context()))
			change.Properties = map[string]string{"gc.enabled": enabled}
			table = must(change.Commit(t.Context(), Append))
			time.Sleep(2 * Grace)
			before := store.Names("")
			table = must(table.Collect(t.Context()))
			return !slices.Equal(before, store.Names(""))
		}
		if collect("false") || len(table.Snapshots) != 2 {
			t.Errorf("when disabled, %d snapshots and these files remain: %v", len(table.Snapshots), store.Names(""))
		}
		if !collect("true") || len(store.Names("kafka/orders/data/")) != 1 {
			t.Errorf("when enabled, these files remain: %v", store.Names(""))
		}
	})
}
