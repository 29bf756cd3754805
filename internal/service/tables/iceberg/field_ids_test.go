package iceberg

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/avro"
	"github.com/twmb/avro/ocf"
)

// checkRenamed writes an item in a file whose header names the fields as rename does, and expects to read the same item.
func checkRenamed[T any](t *testing.T, schemaText string, rename func(string) string, item T) {
	t.Helper()
	var file strings.Builder
	w := must(ocf.NewWriter(&file, avro.MustParse(schemaText), ocf.WithSchema(rename(schemaText))))
	if err := w.Encode(&item); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}

	got, err := decodeAvro[T]([]byte(file.String()))
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]T{item}, got); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
}

func TestFieldsAreReadByID(t *testing.T) {
	t.Parallel()
	manifest := Manifest{
		Path: "m", AddedFiles: 1, ExistingFiles: 2, DeletedFiles: 3, Partitions: &[]partitionSummary{{ContainsNull: true}},
	}
	entry := Entry{Status: statusAdded, File: DataFile{
		Path: "f", Partition: map[string]any{}, Rows: 4, ValueCounts: &[]Stat[int64]{{FieldID: 5, Value: 6}},
	}}

	for name, rename := range map[string]func(string) string{
		"Iceberg 1.4":   strings.NewReplacer("_files_count", "_data_files_count").Replace,
		"swapped names": strings.NewReplacer("added_files", "deleted_files", "deleted_files", "added_files").Replace,
		"every field":   strings.NewReplacer(`", "field-id"`, `_x", "field-id"`).Replace,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			checkRenamed(t, listSchemaText, rename, manifest)
			checkRenamed(t, manifestSchemaText, rename, entry)
		})
	}
}

func TestAKnownNameWithAnotherIDIsSkipped(t *testing.T) {
	t.Parallel()
	schema := avro.MustParse(`{"type": "record", "name": "manifest_file", "fields": [
		{"name": "path", "field-id": 500, "type": "string"}, {"name": "manifest_path", "field-id": 999, "type": "string"}]}`)
	got, err := decodeAvro[Manifest](must(encodeAvro(schema, nil, []object{{"path": "right", "manifest_path": "wrong"}})))
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]Manifest{{Path: "right"}}, got); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
}
