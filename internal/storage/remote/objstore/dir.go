package objstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"
)

const (
	// tempDir holds the files of unfinished uploads. List removes those that are older than tempMaxAge.
	tempDir    = ".uploads"
	tempMaxAge = 24 * time.Hour
	// maxDirCalls limits the threads that a hung file system can block.
	maxDirCalls = 128
	listPage    = 1000 // entries that one request of a listing describes, also in Azure
)

// Dir is a store in a directory, with one file per object. In a cluster, all brokers must mount the same directory.
type Dir struct {
	root    string
	timeout time.Duration
	calls   chan struct{} // a semaphore for maxDirCalls
	sync    func(*os.File) error
	mounted atomic.Bool // tempDir has been seen
}

// NewDir returns a store in the directory root, which the first Put creates. A timeout of 0 selects DefaultTimeout.
func NewDir(root string, timeout time.Duration) *Dir {
	return &Dir{root: filepath.Clean(root), timeout: timeout, calls: make(chan struct{}, maxDirCalls), sync: (*os.File).Sync}
}

// do runs op, which transfers size bytes. System calls cannot be cancelled, so op is abandoned at the deadline.
func (d *Dir) do(ctx context.Context, verb, name string, size int, op func(path string) error) error {
	if !filepath.IsLocal("./" + name) {
		return fmt.Errorf("invalid object name %q", name)
	}

	ctx, cancel := context.WithTimeoutCause(ctx, deadline(d.timeout, size), ErrTimeout)
	defer cancel()
	path := filepath.Join(d.root, name)

	var err error
	select {
	case d.calls <- struct{}{}:
		done := make(chan error, 1)
		go func() {
			defer func() { <-d.calls }()
			err := cmp.Or(context.Cause(ctx), d.checkMounted()) // select may choose this case although ctx is done
			if err == nil {
				// The file system may have disappeared during the operation.
				err = cmp.Or(retryFile(ctx, func() error { return op(path) }), d.checkMounted())
			}
			done <- err
		}()
		select {
		case err = <-done:
		case <-ctx.Done():
			err = context.Cause(ctx)
		}
	case <-ctx.Done():
		err = context.Cause(ctx)
	}

	if errors.Is(err, fs.ErrPermission) {
		err = ErrDenied
	}
	if err != nil {
		return fmt.Errorf("failed to %s %s: %w", verb, path, err)
	}
	return nil
}

// Close waits briefly for abandoned calls, so that the caller can remove the directory afterwards. The store remains usable.
func (d *Dir) Close() error {
	// Once Close holds every slot, no call is running.
	timeout := time.After(2 * time.Second)
	for range maxDirCalls {
		select {
		case d.calls <- struct{}{}:
			defer func() { <-d.calls }()
		case <-timeout:
			return nil
		}
	}
	return nil
}

// errUnmounted is returned while a directory that was in use is missing or has been replaced by an empty one.
var errUnmounted = errors.New("the directory has disappeared; mount it again, or restart the broker if it was emptied on purpose")

// checkMounted prevents an unmounted file system from being mistaken for an empty store. Uploads would otherwise go to
// the disk beneath the mount point, and vanish when it is mounted again.
func (d *Dir) checkMounted() error {
	seen := d.mounted.Load() // before Stat, because a concurrent first Put may create the directory right after it
	_, err := os.Stat(filepath.Join(d.root, tempDir))
	switch {
	case err == nil:
		d.mounted.Store(true)
	case errors.Is(err, fs.ErrNotExist) && seen:
		return errUnmounted
	}
	return nil
}

// Put implements Store. It syncs the file and every directory on its path.
func (d *Dir) Put(ctx context.Context, name string, data []byte) error {
	return d.write(ctx, name, data, os.Rename)
}

// Create implements Backend. The file system must support hard links.
func (d *Dir) Create(ctx context.Context, name string, data []byte) error {
	exists := false // valid only if write succeeds, because an abandoned call may still set it
	err := d.write(ctx, name, data, func(temp, path string) error {
		err := os.Link(temp, path) // unlike a rename, it fails if path exists
		_ = os.Remove(temp)        // List removes it later if this fails
		if exists = errors.Is(err, fs.ErrExist); exists {
			return nil // the caller may rely on the existing file, whose directory may not have been synced yet
		}
		return err
	})
	if err == nil && exists {
		return fmt.Errorf("failed to write %s: %w", filepath.Join(d.root, name), ErrExists)
	}
	return err
}

// URL implements Backend. Query engines expect the path without percent-encoding.
func (d *Dir) URL() string { return "file://" + d.root }

// write writes a temporary file, which publish moves to its final path.
func (d *Dir) write(ctx context.Context, name string, data []byte, publish func(temp, path string) error) error {
	return d.do(ctx, "write", name, len(data), func(path string) error {
		temp := filepath.Join(d.root, tempDir)
		top := d.root // the highest directory whose entries may change
		for {
			if _, err := os.Stat(top); !errors.Is(err, fs.ErrNotExist) {
				break
			}
			top = filepath.Dir(top)
		}
		for _, dir := range []string{temp, filepath.Dir(path)} {
			if err := os.MkdirAll(dir, 0o750); err != nil {
				return err
			}
		}

		file, err := os.CreateTemp(temp, "")
		if err != nil {
			return err
		}
		if _, err = file.Write(data); err == nil {
			err = errors.Join(file.Chmod(0o640), d.sync(file))
		}
		if err = errors.Join(err, file.Close()); err == nil {
			err = publish(file.Name(), path)
		}
		if err != nil {
			_ = os.Remove(file.Name()) // List removes it later if this fails
			return err
		}

		// A concurrent Put may have created a parent without having synced it yet.
		for path != top && err == nil {
			path = filepath.Dir(path)
			err = d.syncDir(path)
		}
		return err
	})
}

func (d *Dir) syncDir(dir string) error {
	f, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.sync(f), f.Close())
}

// Get implements Store.
func (d *Dir) Get(ctx context.Context, name string, off int64, buf []byte) error {
	return d.read(ctx, name, len(buf), func(f *os.File) error {
		_, err := f.ReadAt(buf, off)
		if errors.Is(err, io.EOF) {
			return ErrShort
		}
		return err
	})
}

// Read implements Backend.
func (d *Dir) Read(ctx context.Context, name string, limit int64) ([]byte, error) {
	var data []byte
	err := d.read(ctx, name, int(limit), func(f *os.File) error {
		info, err := f.Stat()
		if err == nil {
			data, err = readAll(f, info.Size(), limit)
		}
		return err
	})
	if err != nil {
		return nil, err // an abandoned call may still write to data
	}
	return data, nil
}

func (d *Dir) read(ctx context.Context, name string, size int, use func(*os.File) error) error {
	return d.do(ctx, "read", name, size, func(path string) error {
		file, err := os.Open(path)
		if errors.Is(err, fs.ErrNotExist) {
			return ErrNotFound
		}
		if err != nil {
			return err
		}
		defer file.Close()
		return use(file)
	})
}

// Delete implements Store.
func (d *Dir) Delete(ctx context.Context, name string) error {
	return d.do(ctx, "delete", name, 0, func(path string) error {
		err := os.Remove(path)
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil {
			return err
		}
		return d.syncDir(filepath.Dir(path))
	})
}

// List implements Store. It also removes the files of uploads that a crash interrupted.
func (d *Dir) List(ctx context.Context, prefix string, fn func(Object) error) error {
	_ = d.list(ctx, tempDir+"/", func(o Object) error { // a failure only delays the cleanup
		if time.Since(o.Modified) < tempMaxAge {
			return nil
		}
		return d.Delete(ctx, o.Name)
	})
	return d.list(ctx, prefix, fn)
}

// entries reads a directory. A missing one is empty.
func (d *Dir) entries(ctx context.Context, prefix string) ([]fs.DirEntry, error) {
	var entries []fs.DirEntry
	err := d.do(ctx, "list", prefix, 0, func(path string) (err error) {
		if entries, err = os.ReadDir(path); errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	})
	if err != nil {
		return nil, err // an abandoned call may still write to entries
	}
	return entries, nil
}

// list is List without the cleanup. It describes the entries a page at a time, so that each page has its own deadline.
func (d *Dir) list(ctx context.Context, prefix string, fn func(Object) error) error {
	entries, err := d.entries(ctx, prefix)
	if err != nil {
		return err
	}

	for ; len(entries) > 0; entries = entries[min(len(entries), listPage):] {
		infos, err := d.stat(ctx, prefix, entries[:min(len(entries), listPage)])
		if err != nil {
			return err
		}
		for _, info := range infos {
			switch name := prefix + info.Name(); {
			case !info.IsDir():
				err = fn(Object{Name: name, Size: info.Size(), Modified: info.ModTime()})
			case name != tempDir:
				err = d.list(ctx, name+"/", fn)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// stat describes the entries that still exist.
func (d *Dir) stat(ctx context.Context, prefix string, entries []fs.DirEntry) ([]fs.FileInfo, error) {
	var infos []fs.FileInfo
	err := d.do(ctx, "list", prefix, 0, func(string) error {
		infos = nil // of a failed attempt
		for _, e := range entries {
			if info, err := e.Info(); err == nil {
				infos = append(infos, info)
			} else if !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return infos, nil
}
