package diskspace

import (
	"errors"
	"io/fs"
	"path/filepath"

	"github.com/brolga-io/brolga/internal/base/vfs"
)

// room returns the bytes that a restore may still write to a volume. It leaves producers a tenth of the volume, up to 2 GiB, above
// the reserve.
func (g *Guard) room(u vfs.Usage) int64 {
	return max(0, u.Usable-g.reserve(u)-min(u.Total/10, maxWarnBytes))
}

// Space measures how many bytes a restore may write to the volumes of the given directories without affecting producers. The
// directories need not exist yet. known is false if the free space of one of them cannot be determined.
func (g *Guard) Space(dirs ...string) (bytes int64, known bool) { return g.sumVolumes(dirs, g.room) }

// InitialRoom is Space for a node that has yet to create its ballast.
func (g *Guard) InitialRoom(dirs ...string) (bytes int64, known bool) {
	return g.sumVolumes(dirs, func(u vfs.Usage) int64 { return max(0, g.room(u)-min(u.Total/10, maxBallast)) })
}

// sumVolumes adds up room for the volumes of dirs, counting each volume once.
func (g *Guard) sumVolumes(dirs []string, room func(vfs.Usage) int64) (bytes int64, known bool) {
	counted := map[uint64]bool{}
	for _, dir := range dirs {
		// A directory that does not exist yet will be on the volume of its nearest existing parent.
		usage, err := g.o.Space(dir)
		for errors.Is(err, fs.ErrNotExist) && filepath.Dir(dir) != dir {
			dir = filepath.Dir(dir)
			usage, err = g.o.Space(dir)
		}
		if err != nil || usage.Total <= 0 {
			return 0, false
		}

		if !counted[usage.Volume] {
			counted[usage.Volume] = true
			bytes += room(usage)
		}
	}
	return bytes, true
}
