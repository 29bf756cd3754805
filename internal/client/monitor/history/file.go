package history

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
)

const (
	// maxFileBytes limits how much of a file is read. The size limits of a store keep its file well below that.
	maxFileBytes = 128 << 20
	// minCompactBytes is the least that is appended to a file before it is rewritten.
	minCompactBytes = 256 << 10
	// retryDelay is the pause after a write has failed.
	retryDelay = 30 * time.Second
)

// File persists a store. Changes are appended without fsync, so they survive a crash of the process but not always a
// power failure. When the file has grown by half, it is replaced by a snapshot.
type File struct {
	store *Store
	path  string
	log   *slog.Logger

	encoder   *encoder // nil if the file must be rewritten
	size      int64
	compactAt int64
	failing   bool
}

// Open loads a file into an empty store, skipping damaged records, and returns the file for writing. Open itself
// writes nothing. The directory is never created, because it may be the mount point of a missing disk.
func (s *Store) Open(path string, now time.Time, log *slog.Logger) *File {
	damaged, err := s.load(path, now)
	switch {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		log.Warn("Failed to read the console history; continuing without the unread part", "file", path, "err", err)
	case damaged > 0:
		log.Warn("Skipped damaged records in the console history", "file", path, "records", damaged)
	}
	return &File{store: s, path: path, log: log}
}

func (s *Store) load(path string, now time.Time) (damaged int, err error) {
	info, err := os.Stat(path)
	if err != nil {
		return 0, err
	}
	if !info.Mode().IsRegular() {
		return 0, errors.New("not a regular file") // opening a FIFO would block
	}

	f, err := os.Open(path)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	return s.decode(io.LimitReader(f, maxFileBytes), now)
}

// Run writes the store's changes until ctx ends.
func (f *File) Run(ctx context.Context) {
	for {
		select {
		case <-f.store.changed:
		case <-ctx.Done():
			if len(f.store.changed) > 0 { // changes are waiting to be written
				f.flush()
			}
			return
		}

		if f.flush() {
			continue
		}
		if sched.Sleep(ctx, retryDelay) != nil {
			return
		}
	}
}

// flush writes the unsaved changes and reports whether it succeeded. Only the first of consecutive failures is logged.
func (f *File) flush() bool {
	var err error
	// An error of append is not reported, because the snapshot also contains the changes that it has taken.
	if f.encoder == nil || f.size > f.compactAt || f.append() != nil {
		err = f.rewrite()
	}

	if err != nil {
		f.encoder = nil
		if !f.failing {
			f.log.Warn("Failed to write the console history; keeping it in memory and retrying", "file", f.path, "err", err)
		}
	}
	f.failing = err != nil
	return err == nil
}

// errStaleFile means that a file does not have the contents that were written to it, or must no longer have them.
var errStaleFile = errors.New("the file must be rewritten")

// append opens the file for each write, so that it never keeps a failed disk from being unmounted.
func (f *File) append() error {
	changes := f.store.takeChanges(false)
	if info, err := os.Stat(f.path); err != nil || !info.Mode().IsRegular() || info.Size() != f.size || changes.rewrite {
		return errStaleFile
	}

	out, err := os.OpenFile(f.path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	return errors.Join(f.write(out, changes), out.Close())
}

// rewrite replaces the file with a snapshot of the store.
func (f *File) rewrite() error {
	temp := f.path + ".tmp"
	if err := os.Remove(temp); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	out, err := os.OpenFile(temp, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600) // the history may contain more than local users may see
	if err != nil {
		return err
	}

	f.encoder, f.size = &encoder{}, 0
	err = errors.Join(f.write(out, f.store.takeChanges(true)), out.Sync(), out.Close())
	if err == nil {
		err = os.Rename(temp, f.path)
	}
	if err != nil {
		return errors.Join(err, os.Remove(temp))
	}

	f.compactAt = f.size + max(f.size/2, minCompactBytes)
	return nil
}

func (f *File) write(out io.Writer, c *changes) error {
	w := bufio.NewWriter(out)
	n, err := f.encoder.encode(w, c)
	f.size += n
	if err = errors.Join(err, w.Flush()); err != nil {
		return fmt.Errorf("failed to write %s: %w", f.path, err)
	}
	return nil
}
