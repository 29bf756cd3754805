package vfs_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"testing"

	"pgregory.net/rapid"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
)

// treeOf returns the content of every file and directory below dir.
func treeOf(t *rapid.T, fsys vfs.FS, dir string) map[string]string {
	entries, err := fsys.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	tree := map[string]string{}
	for _, e := range entries {
		path := filepath.Join(dir, e.Name())
		if e.IsDir() {
			tree[path] = "directory"
			maps.Copy(tree, treeOf(t, fsys, path))
			continue
		}
		data, err := vfs.ReadFile(fsys, path, 1<<20)
		if err != nil {
			t.Fatal(err)
		}
		tree[path] = fmt.Sprintf("%q", data)
	}
	return tree
}

// randomChange returns an operation that can be applied to several file systems.
func randomChange(t *rapid.T) func(vfs.FS) error {
	dirs, files := rapid.SampledFrom([]string{"/a", "/b", "/a/c"}), rapid.SampledFrom([]string{"x", "y"})
	dir := dirs.Draw(t, "dir")
	name, other := filepath.Join(dir, files.Draw(t, "file")), filepath.Join(dirs.Draw(t, "to"), files.Draw(t, "as"))
	off, data := rapid.Int64Range(0, 12).Draw(t, "offset"), rapid.SliceOfN(rapid.Byte(), 1, 8).Draw(t, "data")
	withFile := func(use func(vfs.File) error) func(vfs.FS) error {
		return func(fsys vfs.FS) error {
			f, err := fsys.Open(name, os.O_CREATE|os.O_RDWR, 0o644)
			if err != nil {
				return err
			}
			defer f.Close()
			return use(f)
		}
	}
	write := withFile(func(f vfs.File) error { _, err := f.WriteAt(data, off); return err })
	mkdir := func(fsys vfs.FS) error { return fsys.MkdirAll(dir, 0o755) }
	changes := []func(vfs.FS) error{
		write, write, write, mkdir, mkdir,
		withFile(func(f vfs.File) error { return f.Truncate(off) }),
		func(fsys vfs.FS) error { return vfs.WriteFileAtomic(fsys, name, data) },
		func(fsys vfs.FS) error { return fsys.Rename(name, other) },
		func(fsys vfs.FS) error { return fsys.Remove(name) },
		func(fsys vfs.FS) error { return fsys.Remove(dir) },
		func(fsys vfs.FS) error { return fsys.RemoveAll(dir) },
	}
	return changes[rapid.IntRange(0, len(changes)-1).Draw(t, "change")]
}

func TestOverlayBehavesLikeACopyAndLeavesItsBaseUnchanged(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		base, model := vfstest.NewMem(), vfstest.NewMem()
		for range 20 {
			change := randomChange(t)
			_, _ = change(base), change(model)
		}
		before, overlay := treeOf(t, base, "/"), vfs.NewOverlay(base)
		for range 20 {
			change := randomChange(t)
			if got, want := change(overlay), change(model); (got == nil) != (want == nil) {
				t.Fatalf("got %v, want %v", got, want)
			}
		}
		if got, want := treeOf(t, overlay, "/"), treeOf(t, model, "/"); !maps.Equal(got, want) {
			t.Fatalf("the overlay has %v, want %v", got, want)
		}
		if after := treeOf(t, base, "/"); !maps.Equal(before, after) {
			t.Fatalf("the base changed from %v to %v", before, after)
		}
	})
}
