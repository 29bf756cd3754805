package diskspace

import (
	"math"
	"os"
	"path/filepath"

	"github.com/brolga-io/brolga/internal/base/vfs"
)

// FakeVariable is the environment variable with which tests hide the free space and the speed of the host's disk. Its value is the
// absolute path of a directory. It affects only that directory's volume, so a test can still mount and fill its own.
const FakeVariable = "BROLGA_TEST_FAKE_DISK_SPACE"

const (
	// fakeVolume identifies the volume that Fake reports.
	fakeVolume = math.MaxUint64
	// fakeBallast is small because it takes real space, and tests run hundreds of nodes. The file must still exist, because it
	// marks a directory as brolga's.
	fakeBallast = 4 << 10
)

// Fake replaces vfs.Space in tests. It reports that half of the volume's 100 GiB are free.
func Fake(dir string) (vfs.Usage, error) {
	if _, err := os.Stat(dir); err != nil {
		return vfs.Usage{}, err
	}
	return vfs.Usage{Volume: fakeVolume, Total: 100 << 30, Usable: 50 << 30}, nil
}

// FromEnv returns the function that measures free space: vfs.Space, unless FakeVariable is valid. In that case it calls
// warn, because a full disk would go unreported.
func FromEnv(getenv func(string) string, warn func(message string)) func(dir string) (vfs.Usage, error) {
	path := getenv(FakeVariable)
	if !filepath.IsAbs(path) {
		return vfs.Space
	}
	faked, err := vfs.Space(path)
	if err != nil {
		return vfs.Space
	}

	warn("Reporting fake free space for the volume of " + path + ". Unset " + FakeVariable + ", which is only for tests")
	return func(dir string) (vfs.Usage, error) {
		if u, err := vfs.Space(dir); err != nil || u.Volume != faked.Volume {
			return u, err
		}
		return Fake(dir)
	}
}

// IsFake reports whether the last measurement of one of Options.Dirs came from Fake.
func (g *Guard) IsFake(dir string) bool {
	usage := g.dirOf(filepath.Clean(dir)).volume.Load()
	return usage != nil && usage.Volume == fakeVolume
}
