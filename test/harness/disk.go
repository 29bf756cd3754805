package harness

import (
	"os"
	"testing"

	"github.com/brolga-io/brolga/internal/vfs"
)

// LowDiskSpace reports whether the volume of the temporary directories is so full that a broker on it may correctly
// report disk_low. The finding starts at 10% free; the margin covers files that other tests have deleted since.
func LowDiskSpace(t testing.TB) bool {
	t.Helper()
	u, err := vfs.Space(os.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	return u.Usable < u.Total/100*12
}
