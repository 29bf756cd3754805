// Package iceberg reads and writes the metadata of unpartitioned Apache Iceberg tables in format version 2, and commits it to a
// catalog. It implements only what an append-only writer needs of the table specification (https://iceberg.apache.org/spec/).
// The catalog is the built-in one or an external one. The package also deletes the files that no snapshot refers to.
package iceberg

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
)

const (
	formatVersion = 2
	mainBranch    = "main"
	// MaxMetadataBytes limits a metadata file, a manifest list and a manifest.
	MaxMetadataBytes = 32 << 20
	// Grace is how long a superseded snapshot stays readable: an hour for queries, and a margin for slow commits and clock skew.
	Grace = time.Hour + 5*time.Minute
)

// Metadata is the content of a table's metadata file.
type Metadata struct {
	FormatVersion      int               `json:"format-version"`
	UUID               string            `json:"table-uuid"`
	Location           string            `json:"location"`
	LastSequenceNumber int64             `json:"last-sequence-number"`
	LastUpdatedMs      int64             `json:"last-updated-ms"`
	LastColumnID       int               `json:"last-column-id"`
	CurrentSchemaID    int               `json:"current-schema-id"`
	Schemas            []Schema          `json:"schemas"`
	DefaultSpecID      int               `json:"default-spec-id"`
	Specs              []partitionSpec   `json:"partition-specs"`
	LastPartitionID    int               `json:"last-partition-id"`
	DefaultSortOrderID int               `json:"default-sort-order-id"`
	SortOrders         json.RawMessage   `json:"sort-orders"`
	Properties         map[string]string `json:"properties"`
	CurrentSnapshotID  int64             `json:"current-snapshot-id"`
	Refs               map[string]ref    `json:"refs"`
	Snapshots          []Snapshot        `json:"snapshots"`
	SnapshotLog        []logEntry        `json:"snapshot-log"`
	MetadataLog        []logEntry        `json:"metadata-log"`
}

// noSnapshot is the CurrentSnapshotID of a new table.
const noSnapshot = -1

type partitionSpec struct {
	ID     int32             `json:"spec-id"`
	Fields []json.RawMessage `json:"fields"`
}

// ref is a branch or a tag.
type ref struct {
	SnapshotID int64  `json:"snapshot-id"`
	Type       string `json:"type"`
}

// logEntry says when a snapshot or a metadata file became current.
type logEntry struct {
	TimestampMs  int64  `json:"timestamp-ms"`
	SnapshotID   int64  `json:"snapshot-id,omitempty"`
	MetadataFile string `json:"metadata-file,omitempty"`
}

// Snapshot is the state of a table's files after one commit.
type Snapshot struct {
	ID             int64             `json:"snapshot-id"`
	ParentID       int64             `json:"parent-snapshot-id,omitempty"`
	SequenceNumber int64             `json:"sequence-number"`
	TimestampMs    int64             `json:"timestamp-ms"`
	ManifestList   string            `json:"manifest-list"`
	Summary        map[string]string `json:"summary"`
	SchemaID       int               `json:"schema-id"`
}

// Count returns a number from the summary, such as total-records, or 0 if it is missing.
func (s Snapshot) Count(key string) int64 {
	n, _ := strconv.ParseInt(s.Summary[key], 10, 64)
	return n
}

func parseMetadata(text []byte) (Metadata, error) {
	metadata := Metadata{CurrentSnapshotID: noSnapshot}
	const expansion = 6 // the text, its decoded form, and the next version of both
	if err := objstore.CheckMemory("a table's metadata", int64(len(text))*expansion); err != nil {
		return metadata, err
	}

	if err := json.Unmarshal(text, &metadata); err != nil {
		return metadata, err
	}

	if _, ok := metadata.SchemaByID(metadata.CurrentSchemaID); !ok || metadata.UUID == "" {
		return metadata, errors.New("it lacks the table's UUID or current schema")
	}
	if _, ok := metadata.Current(); !ok && metadata.CurrentSnapshotID != noSnapshot {
		return metadata, fmt.Errorf("it lacks the current snapshot %d", metadata.CurrentSnapshotID)
	}
	return metadata, nil
}

// SchemaByID returns one of the table's schemas.
func (m *Metadata) SchemaByID(id int) (Schema, bool) {
	for _, s := range m.Schemas {
		if s.ID == id {
			return s, true
		}
	}
	return Schema{}, false
}

// Schema returns the current schema.
func (m *Metadata) Schema() Schema {
	s, _ := m.SchemaByID(m.CurrentSchemaID)
	s.lastColumnID = m.LastColumnID
	return s
}

// Current returns the current snapshot. A new table has none.
func (m *Metadata) Current() (Snapshot, bool) {
	for _, s := range slices.Backward(m.Snapshots) {
		if s.ID == m.CurrentSnapshotID {
			return s, true
		}
	}
	return Snapshot{}, false
}

// expired returns the snapshots that were superseded more than Grace ago, and that no tag or other branch needs.
func (t *Table) expired(now time.Time) (ids []int64) {
	parents := map[int64]int64{}
	for _, s := range t.Snapshots {
		parents[s.ID] = s.ParentID
	}

	needed := map[int64]bool{t.CurrentSnapshotID: true}
	for name, r := range t.Refs {
		needed[r.SnapshotID] = true
		if r.Type != "branch" || name == mainBranch {
			continue
		}
		ancestor := r.SnapshotID
		for range t.Snapshots { // bounds the walk if the parents form a cycle
			ancestor = parents[ancestor]
			needed[ancestor] = true
		}
	}

	supersededMs := map[int64]int64{}
	for i := 1; i < len(t.SnapshotLog); i++ {
		supersededMs[t.SnapshotLog[i-1].SnapshotID] = t.SnapshotLog[i].TimestampMs
	}

	for _, s := range t.Snapshots {
		ms, logged := supersededMs[s.ID]
		if !logged {
			if !t.Owns(s.ManifestList) || len(t.SnapshotLog) == 0 {
				continue // another engine may have staged it
			}
			ms = t.SnapshotLog[0].TimestampMs // the log has been trimmed past it
		}
		if !needed[s.ID] && now.Sub(time.UnixMilli(ms)) > Grace {
			ids = append(ids, s.ID)
		}
	}
	return ids
}
