package logdir

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"github.com/brolga-io/brolga/internal/base/vfs"
)

// UnknownBrokerEpoch means that there was no clean shutdown, or that its epoch is unknown.
const UnknownBrokerEpoch int64 = -1

// cleanShutdown is the format of the clean shutdown file since KIP-966.
type cleanShutdown struct {
	Version     int    `json:"version"`
	BrokerEpoch *int64 `json:"brokerEpoch"`
}

// removeCleanShutdown reports whether the directory was shut down cleanly, and in which broker epoch. It removes the
// file durably, so that a later crash does not look like a clean shutdown.
func removeCleanShutdown(fsys vfs.FS, dir string) (clean bool, brokerEpoch int64, err error) {
	path := filepath.Join(dir, cleanShutdownName)
	b, err := vfs.ReadFile(fsys, path, 4096)
	if errors.Is(err, fs.ErrNotExist) {
		return false, UnknownBrokerEpoch, nil
	}
	// The file's existence proves the clean shutdown. If it is too large, only the epoch is unknown.
	if err != nil && !errors.Is(err, vfs.ErrTooLarge) {
		return false, UnknownBrokerEpoch, err
	}

	if err := fsys.Remove(path); err != nil {
		return false, UnknownBrokerEpoch, err
	}
	if err := fsys.SyncDir(dir); err != nil {
		return false, UnknownBrokerEpoch, err
	}
	return true, parseCleanShutdown(b), nil
}

// parseCleanShutdown returns the broker epoch in a clean shutdown file. An empty file or any other format yields
// UnknownBrokerEpoch.
func parseCleanShutdown(b []byte) int64 {
	var m cleanShutdown
	if json.Unmarshal(b, &m) != nil || m.Version != 0 || m.BrokerEpoch == nil || *m.BrokerEpoch < 0 {
		return UnknownBrokerEpoch
	}
	return *m.BrokerEpoch
}

func writeCleanShutdown(fsys vfs.FS, dir string, brokerEpoch int64) error {
	b, err := json.Marshal(cleanShutdown{BrokerEpoch: &brokerEpoch})
	if err != nil {
		return fmt.Errorf("failed to encode clean shutdown file: %w", err)
	}
	return vfs.WriteFileAtomic(fsys, filepath.Join(dir, cleanShutdownName), b)
}
