package iceberg

import (
	"bytes"
	"cmp"
	"compress/flate"
	"context"
	_ "embed" // for the Avro schemas
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"

	"github.com/twmb/avro"
	"github.com/twmb/avro/ocf"

	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
)

var (
	//go:embed manifest.avsc
	manifestSchemaText string
	//go:embed manifest_list.avsc
	listSchemaText string

	manifestSchema = sync.OnceValue(func() *avro.Schema { return avro.MustParse(manifestSchemaText) })
	listSchema     = sync.OnceValue(func() *avro.Schema { return avro.MustParse(listSchemaText) })
)

// maxEntries limits the entries of a manifest or a manifest list.
const maxEntries = 200_000

// Manifest is an entry of a snapshot's manifest list.
type Manifest struct {
	Path              string              `avro:"manifest_path"`
	Length            int64               `avro:"manifest_length"`
	SpecID            int32               `avro:"partition_spec_id"`
	Content           int32               `avro:"content"` // 0 for data files, 1 for delete files
	SequenceNumber    int64               `avro:"sequence_number"`
	MinSequenceNumber int64               `avro:"min_sequence_number"`
	SnapshotID        int64               `avro:"added_snapshot_id"`
	AddedFiles        int32               `avro:"added_files_count"`
	ExistingFiles     int32               `avro:"existing_files_count"`
	DeletedFiles      int32               `avro:"deleted_files_count"`
	AddedRows         int64               `avro:"added_rows_count"`
	ExistingRows      int64               `avro:"existing_rows_count"`
	DeletedRows       int64               `avro:"deleted_rows_count"`
	Partitions        *[]partitionSummary `avro:"partitions"`
	KeyMetadata       *[]byte             `avro:"key_metadata"`
}

// Files returns the number of live files in the manifest.
func (m Manifest) Files() int { return int(m.AddedFiles) + int(m.ExistingFiles) }

type partitionSummary struct {
	ContainsNull bool    `avro:"contains_null"`
	ContainsNaN  *bool   `avro:"contains_nan"`
	Lower        *[]byte `avro:"lower_bound"`
	Upper        *[]byte `avro:"upper_bound"`
}

// dataContent is the Content of a manifest of data files.
const dataContent = 0

// The values of Entry.Status.
const (
	statusExisting = iota
	statusAdded
	statusDeleted
)

// Entry is an entry of a manifest.
type Entry struct {
	Status             int32    `avro:"status"`
	SnapshotID         *int64   `avro:"snapshot_id"`
	SequenceNumber     *int64   `avro:"sequence_number"`
	FileSequenceNumber *int64   `avro:"file_sequence_number"`
	File               DataFile `avro:"data_file"`
}

// DataFile describes a file of rows.
type DataFile struct {
	Content      int32           `avro:"content"`
	Path         string          `avro:"file_path"`
	Format       string          `avro:"file_format"`
	Partition    map[string]any  `avro:"partition"`
	Rows         int64           `avro:"record_count"`
	Bytes        int64           `avro:"file_size_in_bytes"`
	ValueCounts  *[]Stat[int64]  `avro:"value_counts"`
	NullCounts   *[]Stat[int64]  `avro:"null_value_counts"`
	NaNCounts    *[]Stat[int64]  `avro:"nan_value_counts"`
	LowerBounds  *[]Stat[[]byte] `avro:"lower_bounds"`
	UpperBounds  *[]Stat[[]byte] `avro:"upper_bounds"`
	KeyMetadata  *[]byte         `avro:"key_metadata"`
	SplitOffsets *[]int64        `avro:"split_offsets"`
	SortOrderID  *int32          `avro:"sort_order_id"`
}

// Stat is a statistic of one column in a file.
type Stat[V any] struct {
	FieldID int `avro:"key"`
	Value   V   `avro:"value"`
}

// Manifests reads a snapshot's manifest list.
func (t *Table) Manifests(ctx context.Context, snapshot Snapshot) ([]Manifest, error) {
	manifests, err := readAvro[Manifest](ctx, t, snapshot.ManifestList)
	if err != nil {
		return nil, err
	}

	// An Avro file that is truncated after a block is still valid. A commit based on it would permanently drop files.
	var files int64
	for _, m := range manifests {
		if m.Content == dataContent {
			files += int64(m.Files())
		}
	}

	if want := snapshot.Count("total-data-files"); files < want {
		return nil, fmt.Errorf("invalid manifest list %s: it has %d of %d data files", snapshot.ManifestList, files, want)
	}
	return manifests, nil
}

// Entries reads the live entries of a manifest, in the form in which a later manifest carries them over.
func (t *Table) Entries(ctx context.Context, manifest Manifest) ([]Entry, error) {
	const entryBytes = 4 << 10 // with the statistics of 32 columns
	if err := objstore.CheckMemory("a table's manifest", int64(manifest.Files())*entryBytes); err != nil {
		return nil, err
	}

	entries, err := readAvro[Entry](ctx, t, manifest.Path)
	if err != nil {
		return nil, err
	}

	entries = slices.DeleteFunc(entries, func(e Entry) bool { return e.Status == statusDeleted })
	if len(entries) != manifest.Files() {
		return nil, fmt.Errorf("invalid manifest %s: it has %d files instead of %d", manifest.Path, len(entries), manifest.Files())
	}

	for i := range entries {
		e := &entries[i]
		e.Status = statusExisting
		// An entry without these values inherits those of its manifest, which a later manifest does not share.
		e.SnapshotID = cmp.Or(e.SnapshotID, &manifest.SnapshotID)
		e.SequenceNumber = cmp.Or(e.SequenceNumber, &manifest.SequenceNumber)
		e.FileSequenceNumber = cmp.Or(e.FileSequenceNumber, &manifest.SequenceNumber)
	}
	return entries, nil
}

func readAvro[T any](ctx context.Context, t *Table, location string) ([]T, error) {
	data, err := t.ReadFile(ctx, location, MaxMetadataBytes)
	if err != nil {
		return nil, err
	}
	items, err := decodeAvro[T](data)
	if err != nil {
		return nil, fmt.Errorf("invalid file %s: %w", location, err)
	}
	return items, nil
}

func decodeAvro[T any](data []byte) (items []T, err error) {
	if data, err = renameFields(data); err != nil {
		return nil, err
	}

	// Other engines write more fields, which are optional statistics or concern only delete files.
	r, err := ocf.NewReader(bytes.NewReader(data), ocf.WithDecodeOpts(avro.SkipUnknown()))
	if err != nil {
		return nil, err
	}
	defer r.Close()

	for len(items) <= maxEntries {
		var item T
		if err := r.Decode(&item); errors.Is(err, io.EOF) {
			return items, nil
		} else if err != nil {
			return nil, err
		}
		items = append(items, item)
	}
	return nil, fmt.Errorf("it has more than %d entries", maxEntries)
}

func encodeAvro[T any](schema *avro.Schema, header map[string][]byte, items []T) ([]byte, error) {
	var out bytes.Buffer
	// pyiceberg rejects a file that names no codec, and deflate is the only one that it reads without further packages.
	w, err := ocf.NewWriter(&out, schema, ocf.WithMetadata(header), ocf.WithCodec(ocf.DeflateCodec(flate.BestSpeed)))
	if err != nil {
		return nil, err
	}

	for i := range items {
		if err := w.Encode(&items[i]); err != nil {
			return nil, err
		}
	}

	err = w.Close()
	return out.Bytes(), err
}
