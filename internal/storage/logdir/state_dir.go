package logdir

import (
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/base/vfs"
)

const (
	// StateDirVariable is the environment variable that names the StateDir.
	StateDirVariable = "BROLGA_STATE_DIR"
	// NoStateDir is its value for remembering nothing.
	NoStateDir = "none"
)

// StateDir is a directory outside log.dirs that remembers which data directories have been formatted, because an unmounted volume
// looks like a new disk. It holds one file for each, which contains its path.
type StateDir string

// FindStateDir returns the state directory for a process's environment.
func FindStateDir(getenv func(string) string) StateDir {
	named, xdg, home := getenv(StateDirVariable), getenv("XDG_STATE_HOME"), getenv("HOME")
	switch {
	case named != "":
		return StateDir(named)
	case xdg != "":
		return StateDir(xdg + "/brolga")
	case home == "/var/lib/brolga": // the home of the package's user is its data directory
		return "/var/lib/brolga-state"
	case home != "":
		return StateDir(home + "/.local/state/brolga")
	}
	return NoStateDir
}

// Remember records that the data directories are formatted. Callers only warn of an error, because a node must also work where
// nothing else is writable.
func (s StateDir) Remember(dirs []string) error {
	contains := func(dir string) bool { return strings.HasPrefix(absolute(string(s))+"/", absolute(dir)+"/") }
	switch {
	case s == NoStateDir:
		return nil
	case slices.ContainsFunc(dirs, contains):
		return fmt.Errorf("%s is inside a data directory", s)
	}

	err := vfs.OS.MkdirAll(string(s), 0o750)
	for _, dir := range dirs {
		if err == nil && !s.Remembers(dir) {
			err = vfs.WriteFileAtomic(vfs.OS, s.fileOf(dir), []byte(absolute(dir)+"\n"))
		}
	}
	return err
}

// Remembers reports whether a data directory has been formatted, whatever it contains now.
func (s StateDir) Remembers(dir string) bool {
	_, err := vfs.OS.Stat(s.fileOf(dir))
	return s != NoStateDir && err == nil
}

func (s StateDir) fileOf(dir string) string {
	return fmt.Sprintf("%s/formatted-%x", s, sha256.Sum256([]byte(absolute(dir))))
}

func absolute(path string) string {
	path, _ = filepath.Abs(path) // fails only for a relative path without a working directory, which cannot be opened either
	return path
}

// NotRememberedWarning precedes the error of StateDir.Remember.
const NotRememberedWarning = "If the data directories go missing, this node may start a new cluster. To prevent that, set " +
	StateDirVariable + " to a writable directory on another volume"
