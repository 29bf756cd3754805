package disk

import (
	"errors"
	"io/fs"
	"path/filepath"
)

// Loss describes the data lost in a power failure. It is computed from file sizes, so it does not include lost
// overwrites.
type Loss struct {
	Files int   // number of files that are missing or shorter
	Bytes int64 // total bytes missing from those files
}

// Lost returns the effect of the last PowerOff. It is available after Remount.
func (d *Disk) Lost() Loss { return d.lost }

func (d *Disk) countLost() error {
	if d.sizes == nil {
		return nil
	}
	now, err := fileSizes(d.Path())
	if err != nil {
		return err
	}
	d.lost = Loss{}
	for name, size := range d.sizes {
		left, there := now[name]
		if !there || left < size {
			d.lost.Files++
			d.lost.Bytes += size - left
		}
	}
	d.sizes = nil
	return nil
}

// fileSizes returns the sizes of all files under dir, ignoring files that are deleted concurrently.
func fileSizes(dir string) (map[string]int64, error) {
	sizes := map[string]int64{}
	err := filepath.WalkDir(dir, func(name string, e fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil || e.IsDir() {
			return err
		}
		info, err := e.Info()
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err == nil {
			sizes[name] = info.Size()
		}
		return err
	})
	return sizes, err
}
