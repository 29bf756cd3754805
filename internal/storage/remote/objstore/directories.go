package objstore

import (
	"context"
	"slices"
	"strings"
)

// Directories returns the sorted names of the directories directly under prefix, which is empty or ends with a slash. The names
// have neither the prefix nor a slash, and may include directories that have no objects. For the stores of this package, the cost
// does not depend on the number of objects in the directories; other stores are listed in full.
func Directories(ctx context.Context, store Store, prefix string) (names []string, err error) {
	seen := map[string]bool{}
	add := func(o Object) error {
		if name, _, ok := strings.Cut(strings.TrimPrefix(o.Name, prefix), "/"); ok && name != "" && !seen[name] {
			seen[name] = true
			names = append(names, name)
		}
		return CheckMemory("the list of directories", int64(len(names))*maxKeyBytes)
	}

	switch store := store.(type) {
	case *Dir:
		names, err = store.directories(ctx, prefix)
	case *S3:
		err = store.list(ctx, prefix, false, add)
	case *Azure:
		err = store.list(ctx, prefix, false, add)
	default:
		err = store.List(ctx, prefix, add)
	}

	slices.Sort(names)
	return names, err
}

func (d *Dir) directories(ctx context.Context, prefix string) (names []string, _ error) {
	entries, err := d.entries(ctx, prefix)
	for _, e := range entries {
		if e.IsDir() && e.Name() != tempDir {
			names = append(names, e.Name())
		}
	}
	return names, err
}
