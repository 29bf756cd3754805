package damage

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// losses returns the kinds that delete or roll back many files at once.
func losses() []kind {
	return []kind{
		{"partition-lost", Loss, Replicated, losePartition},
		{"segments-lost", Loss, Replicated, loseSegments},
		{"logs-lost", Loss, Replicated, loseLogs},
		{"rollback", Loss, Replicated, rollback},
		{"wiped", Loss, Replicated, wipe},
	}
}

// losePartition deletes a partition's directory.
func losePartition(d *directory) (string, error) {
	logs, err := d.files("*.log")
	if err != nil {
		return "", err
	}
	name, err := d.pick(logs)
	if err != nil {
		return "", err
	}
	dir := filepath.Dir(name)
	return "removed " + d.relative(dir), os.RemoveAll(dir)
}

// loseSegments deletes the segments of a partition and keeps its other files.
func loseSegments(d *directory) (string, error) {
	logs, err := d.files("*.log")
	if err != nil {
		return "", err
	}
	some, _, err := withBatches(logs)
	if err != nil {
		return "", err
	}
	name, err := d.pick(some)
	if err != nil {
		return "", err
	}
	removed, err := filepath.Glob(filepath.Join(filepath.Dir(name), "*.log"))
	for _, g := range removed {
		err = errors.Join(err, os.Remove(g))
	}
	return fmt.Sprintf("removed all %d segments of %s", len(removed), d.relative(filepath.Dir(name))), err
}

// loseLogs deletes everything except the node's identity and the metadata log directory, as if the broker's data disk
// had been replaced.
func loseLogs(d *directory) (string, error) {
	entries, err := os.ReadDir(d.path)
	if err != nil {
		return "", err
	}
	n := 0
	for _, e := range entries {
		switch e.Name() {
		case "meta.properties", "bootstrap.checkpoint", quorumName:
		default:
			if e.IsDir() {
				n++
			}
			err = errors.Join(err, os.RemoveAll(filepath.Join(d.path, e.Name())))
		}
	}
	if n == 0 {
		return "", errors.Join(ErrNothing, err)
	}
	return fmt.Sprintf("removed all %d partitions and every checkpoint", n), err
}

// wipe empties the directory, as with a new, unformatted disk.
func wipe(d *directory) (string, error) {
	entries, err := os.ReadDir(d.path)
	if len(entries) == 0 {
		return "", errors.Join(ErrNothing, err)
	}
	for _, e := range entries {
		err = errors.Join(err, os.RemoveAll(filepath.Join(d.path, e.Name())))
	}
	return fmt.Sprintf("removed all %d files and directories", len(entries)), err
}

// savedName is the name of the copy that Save creates.
func savedName(dataDir string) string { return filepath.Clean(dataDir) + ".saved" }

// Save copies the data directory of a stopped broker to a sibling directory. The "rollback" kind restores from this
// copy.
func Save(dataDir string) error {
	to := savedName(dataDir)
	if err := os.RemoveAll(to); err != nil {
		return err
	}
	return os.CopyFS(to, os.DirFS(dataDir))
}

// Restore restores the saved copy completely, which undoes any damage.
func Restore(dataDir string) error {
	saved := savedName(dataDir)
	if _, err := os.Stat(saved); err != nil {
		return err
	}
	entries, err := os.ReadDir(dataDir)
	for _, e := range entries {
		err = errors.Join(err, os.RemoveAll(filepath.Join(dataDir, e.Name())))
	}
	return errors.Join(err, os.CopyFS(dataDir, os.DirFS(saved)))
}

// rollback replaces the logs with the saved copy, as if a disk snapshot had been restored. It keeps the metadata log
// directory, because Raft requires a node's votes to be durable.
func rollback(d *directory) (string, error) {
	saved := savedName(d.path)
	if _, err := os.Stat(saved); errors.Is(err, fs.ErrNotExist) {
		return "", ErrNothing
	}
	what, err := loseLogs(d)
	if err != nil {
		return "", err
	}
	entries, err := os.ReadDir(saved)
	for _, e := range entries {
		from, to := filepath.Join(saved, e.Name()), filepath.Join(d.path, e.Name())
		switch {
		case e.Name() == quorumName:
		case e.IsDir():
			err = errors.Join(err, os.CopyFS(to, os.DirFS(from)))
		default:
			err = errors.Join(err, copyFile(to, from))
		}
	}
	return what + ", and restored the earlier copies", err
}

func copyFile(to, from string) error {
	b, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	return os.WriteFile(to, b, 0o644)
}
