package faultsweep

import (
	"errors"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/base/vfs"
)

// Files holds the content of the files in some data directories, by path.
type Files map[string][]byte

// ReadFiles reads everything below dirs. The node may be running.
func ReadFiles(fsys vfs.FS, dirs ...string) (Files, error) {
	files := Files{}
	for dirs = slices.Clone(dirs); len(dirs) > 0; dirs = dirs[1:] {
		entries, err := fsys.ReadDir(dirs[0])
		if err != nil {
			return nil, err
		}
		for _, e := range entries {
			name := path.Join(dirs[0], e.Name())
			if e.IsDir() {
				dirs = append(dirs, name)
			} else if data, err := vfs.ReadFile(fsys, name, 1<<20); err == nil {
				files[name] = data
			} else if !errors.Is(err, fs.ErrNotExist) {
				return nil, err
			}
		}
	}
	return files, nil
}

// Restore replaces a directory with the files that it had.
func (files Files) Restore(fsys vfs.FS, dir string) error {
	err := fsys.RemoveAll(dir)
	for name, data := range files {
		if strings.HasPrefix(name, dir+"/") {
			err = errors.Join(err, fsys.MkdirAll(path.Dir(name), 0o755), vfs.WriteFile(fsys, name, data))
		}
	}
	return err
}

var numbered = regexp.MustCompile(`/\d{20}[-\d]*`)

// series returns the same string for the files of a directory whose names differ only in an offset.
func series(name string) string { return numbered.ReplaceAllString(name, "/*") }

// Kinds returns one path for each kind of file and for each partition directory. The keys have the form "plain-0:middle.log",
// "data:meta.properties" or "plain-0:directory". A series of segments contributes its first, middle and last file, and any other
// series its middle and last.
func (files Files) Kinds() map[string]string {
	bySeries := map[string][]string{}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if !strings.HasSuffix(name, ".deleted") && (len(files[name]) > 0 || series(name) == name) {
			bySeries[series(name)] = append(bySeries[series(name)], name)
		}
	}
	kinds := map[string]string{}
	for pattern, names := range bySeries {
		dir := path.Dir(pattern)
		add := func(position, name string) {
			kinds[path.Base(dir)+":"+strings.Replace(path.Base(pattern), "*", position, 1)] = name
		}
		add("last", names[len(names)-1])
		isLog := strings.HasSuffix(pattern, ".log")
		if len(names) > 2 || (len(names) == 2 && !isLog) {
			add("middle", names[(len(names)-1)/2])
		}
		if isLog && len(names) > 1 {
			add("first", names[0])
		}
		if isLog {
			kinds[path.Base(dir)+":directory"] = dir
		}
	}
	return kinds
}
