package logdir

import (
	"bytes"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/logdir/journal"
)

// compareLogs returns journal.ErrDamaged if a log in dir contradicts the journal, which Kafka would have ignored. A start of Kafka
// usually fails before it changes any record, and the journal then still continues the logs. compareLogs changes no file.
func compareLogs(fsys vfs.FS, dir string, points offsets, contents *journal.Contents) error {
	cleaned, _, _ := readCheckpoint(fsys, dir, cleanerOffsetName) // without it, the comparison is only stricter
	config := commitlog.DefaultConfig()

	for _, tp := range Partitions(fsys, dir) {
		entries := contents.Logs[tp.String()]
		if len(entries) == 0 {
			continue
		}

		// Recovery writes, so its changes stay in memory.
		env := &commitlog.Env{FS: vfs.NewOverlay(fsys), Now: func() int64 { return 0 }, FDs: commitlog.NewFDCache(0)}
		log, err := commitlog.Open(filepath.Join(dir, tp.String()), commitlog.Options{
			Env: env, Config: &config, RecoveryPoint: points[tp], Journaled: covers(entries),
		})
		if err == nil {
			err = compareLog(log, cleaned[tp], entries, contents)
			log.Close(false)
		}

		if errors.Is(err, commitlog.ErrStorage) {
			return err
		}
		if err != nil {
			return fmt.Errorf("%w: Apache Kafka has changed %s without replaying it: %w", journal.ErrDamaged, tp, err)
		}
	}
	return nil
}

// compareLog checks that log has the same batches as entries where they overlap, and that the other entries continue it. Compaction
// may have rewritten the batches below cleaned.
func compareLog(log *commitlog.Log, cleaned int64, entries []journal.Entry, contents *journal.Contents) error {
	end := log.EndOffset()
	for _, entry := range entries {
		if entry.From > end {
			return fmt.Errorf("offsets %d to %d are missing", end, entry.From-1)
		}
		end = max(end, entry.End)

		batches, err := contents.Batches(entry, max(cleaned, log.LocalStartOffset()))
		if err != nil {
			return err
		}
		err = batch.ForEach(batches, func(header batch.Header, journaled []byte) error {
			if header.BaseOffset >= log.EndOffset() {
				return nil
			}

			slice, err := log.Read(header.BaseOffset, 0, end, true)
			if err != nil {
				return err
			}
			defer slice.Release()

			stored, err := slice.Bytes()
			if err == nil && !bytes.Equal(stored, journaled) {
				return fmt.Errorf("offset %d has another record", header.BaseOffset)
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}
