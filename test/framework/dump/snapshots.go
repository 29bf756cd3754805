package dump

import (
	"fmt"
	"path"
	"strings"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// snapshots returns the images of the metadata snapshots in a directory, oldest first. Like a
// controller, it skips unreadable ones.
func snapshots(files vfs.FS, dir string) ([]*metadata.Image, error) {
	entries, err := files.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	var all []*metadata.Image
	for _, e := range entries {
		var end int64
		var epoch int32
		if n, _ := fmt.Sscanf(e.Name(), "%d-%d.checkpoint", &end, &epoch); n != 2 || !strings.HasSuffix(e.Name(), ".checkpoint") {
			continue
		}
		b, err := vfs.ReadFile(files, path.Join(dir, e.Name()), maxFileBytes)
		if err != nil {
			return nil, err
		}
		if image, err := snapshotImage(b, end, epoch); err == nil {
			all = append(all, image)
		}
	}
	return all, nil
}

func snapshotImage(b []byte, end int64, epoch int32) (*metadata.Image, error) {
	var records []wire.Record
	err := batch.ForEach(b, func(h batch.Header, raw []byte) error {
		if !batch.CheckCRC(raw) {
			return fmt.Errorf("the batch at offset %d has an invalid CRC", h.BaseOffset)
		}
		some, err := recordsOf(h, raw)
		records = append(records, some...)
		return err
	})
	if err != nil {
		return nil, err
	}
	image, _, err := metadata.Empty().Apply(records, end, epoch)
	return image, err
}

// initialImage returns the image from which a log that starts at offset base is replayed.
func initialImage(all []*metadata.Image, base int64) *metadata.Image {
	if base == 0 {
		return metadata.Empty()
	}
	for _, image := range all {
		if image.EndOffset() >= base {
			return image
		}
	}
	return nil
}
