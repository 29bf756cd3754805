package machine

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// Writes counts the writes that a block device has completed, for any process.
type Writes struct{ Requests, Bytes float64 }

// DiskWrites returns the counters of the block device under dir. ok is false if there is none, as with tmpfs.
func DiskWrites(dir string) (w Writes, ok bool) {
	const requestsField, sectorsField, sectorBytes = 4, 6, 512 // see Documentation/block/stat.rst in Linux
	device, err := deviceUnder(dir)
	if err != nil {
		return Writes{}, false
	}
	stat, err := os.ReadFile("/sys/dev/block/" + device + "/stat")
	fields := strings.Fields(string(stat))
	if err != nil || len(fields) <= sectorsField {
		return Writes{}, false
	}

	requests, requestsErr := strconv.ParseFloat(fields[requestsField], 64)
	sectors, sectorsErr := strconv.ParseFloat(fields[sectorsField], 64)
	return Writes{Requests: requests, Bytes: sectors * sectorBytes}, requestsErr == nil && sectorsErr == nil
}

// deviceUnder returns the device that holds dir, as MAJOR:MINOR.
func deviceUnder(dir string) (string, error) {
	var stat unix.Stat_t
	if err := unix.Stat(dir, &stat); err != nil {
		return "", fmt.Errorf("failed to examine %s: %w", dir, err)
	}
	return fmt.Sprintf("%d:%d", unix.Major(stat.Dev), unix.Minor(stat.Dev)), nil
}

// Evict removes the files that match a pattern from the page cache, except for their unwritten pages.
func Evict(pattern string) error {
	paths, err := filepath.Glob(pattern)
	for _, path := range paths {
		f, openErr := os.Open(path)
		if openErr != nil {
			return openErr
		}
		err = errors.Join(err, unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED), f.Close())
	}
	return err
}

// SyncFileSystem writes all cached changes of the file system that holds dir.
func SyncFileSystem(dir string) error {
	f, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(unix.Syncfs(int(f.Fd())), f.Close())
}
