package objstore

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"
)

// Directories returns the distinct first elements of the names that have a slash, sorted. It may include directories that have
// no objects. For an S3 or a Dir, the cost does not depend on the number of objects in them; other stores are listed in full.
func Directories(ctx context.Context, s Store) (names []string, err error) {
	seen := map[string]bool{}
	add := func(o Object) error {
		if name, _, ok := strings.Cut(o.Name, "/"); ok && name != "" && !seen[name] {
			seen[name], names = true, append(names, name)
		}
		return CheckMemory("the list of directories", int64(len(names))*maxKeyBytes)
	}
	switch s := s.(type) {
	case *Dir:
		names, err = s.directories(ctx)
	case *S3:
		err = s.list(ctx, "", false, add)
	default:
		err = s.List(ctx, "", add)
	}
	slices.Sort(names)
	return names, err
}

func (d *Dir) directories(ctx context.Context) (names []string, _ error) {
	var entries []fs.DirEntry
	err := d.do(ctx, "list", "", 0, func(path string) (err error) {
		if entries, err = os.ReadDir(path); errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		if e.IsDir() && e.Name() != tempDir {
			names = append(names, e.Name())
		}
	}
	return names, nil
}
