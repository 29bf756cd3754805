package bootstrap

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/broker/backup/clusterrestore"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const (
	// bootstrapName is the file in which `kafka-storage format` stores a new cluster's bootstrap records: feature
	// levels and SCRAM credentials.
	bootstrapName = "bootstrap.checkpoint"
	// maxBootstrapBytes limits the size of the file, which is normally a few hundred bytes.
	maxBootstrapBytes = 16 << 20
)

// Records returns the bootstrap records that `kafka-storage format` and `brolga restore cluster` have stored in the
// directory, or nil if there are none.
func Records(fsys vfs.FS, dir string) ([]wire.Record, error) {
	formatted, err := formattedRecords(fsys, dir)
	if err != nil {
		return nil, err
	}
	plan, err := clusterrestore.ReadPlan(fsys, dir)
	return withRestorePlan(plan, formatted), err
}

// formattedRecords returns the records in the directory's bootstrap.checkpoint, or nil if there is no such file.
func formattedRecords(fsys vfs.FS, dir string) ([]wire.Record, error) {
	path := filepath.Join(dir, bootstrapName)
	data, err := vfs.ReadFile(fsys, path, maxBootstrapBytes)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("failed to read %s: %w", path, err)
	}

	var records []wire.Record
	err = batch.ForEach(data, func(header batch.Header, raw []byte) error {
		if header.IsControl() {
			return nil // the header or footer of a snapshot written by Kafka
		}
		if !batch.CheckCRC(raw) {
			return errors.New("batch checksum mismatch")
		}

		reader, err := batch.NewReader(raw, maxBootstrapBytes)
		if err != nil {
			return err
		}
		for reader.Next() {
			record, _, err := wire.DecodeMetadataRecord(reader.Record().Value)
			if err != nil {
				return err
			}
			records = append(records, record)
		}
		return reader.Err()
	})
	if err != nil {
		return nil, fmt.Errorf("failed to decode %s: %w. The file is needed only to create a cluster: delete it if the cluster has run "+
			"before, and otherwise empty the directory and format it again", path, err)
	}
	return records, nil
}
