package native

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/cli/connection"
)

// profileFile is the content of profiles.json. A profile is a set of client properties.
type profileFile struct {
	Current  string                      `json:"current,omitempty"`
	Profiles map[string]connection.Props `json:"profiles"`
}

func (f *profileFile) names() []string { return slices.Sorted(maps.Keys(f.Profiles)) }

func (f *profileFile) get(name string) (connection.Props, error) {
	props, ok := f.Profiles[name]
	if !ok {
		return nil, fmt.Errorf("profile %q does not exist; brolga profile list shows those that do", name)
	}
	return props, nil
}

// currentProfile returns the name of the profile that applies without --profile, or "".
func (c *Call) currentProfile(f *profileFile) string {
	return cmp.Or(c.Getenv("BROLGA_PROFILE"), f.Current)
}

// profilesPath returns "" if the user has no home directory.
func (c *Call) profilesPath() string {
	for _, place := range []struct{ variable, subdir string }{
		{"BROLGA_CONFIG_DIR", ""}, {"XDG_CONFIG_HOME", "brolga"}, {"HOME", ".config/brolga"},
	} {
		if dir := c.Getenv(place.variable); dir != "" {
			return filepath.Join(dir, place.subdir, "profiles.json")
		}
	}
	return ""
}

// readProfiles returns the saved profiles. A missing file counts as an empty one.
func (c *Call) readProfiles() (*profileFile, error) {
	path := c.profilesPath()
	text, err := textfile.Read(path)
	switch {
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, syscall.ENOTDIR), err != nil && inForeignHome(path):
		return &profileFile{Profiles: map[string]connection.Props{}}, nil
	case err != nil:
		return nil, fmt.Errorf("failed to read the profiles: %w", err)
	}

	file, err := parseProfiles(text)
	if err != nil {
		return nil, fmt.Errorf("%s is damaged: %w; repair or delete it", path, err)
	}

	if info, err := os.Stat(path); err == nil && info.Mode().Perm()&0o077 != 0 {
		c.Env.Errf("Warning: other users may have access to your profiles. Run: chmod 600 %s\n", path)
	}
	return file, nil
}

// inForeignHome reports whether even the parent of the file's directory is inaccessible, as for a service that has inherited
// root's HOME. Such a user cannot have saved profiles there.
func inForeignHome(path string) bool {
	_, err := os.Stat(filepath.Dir(filepath.Dir(path)))
	return errors.Is(err, fs.ErrPermission)
}

func parseProfiles(text []byte) (*profileFile, error) {
	if !json.Valid(text) { // the decoder's message could quote a part of a password
		return nil, errors.New("it is not valid JSON")
	}

	var file profileFile
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&file); err != nil {
		return nil, err
	}

	if file.Profiles == nil {
		return nil, errors.New(`it has no "profiles" object`)
	}
	for _, name := range file.names() {
		if file.Profiles[name][serversKey] == "" {
			return nil, fmt.Errorf("profile %q has no %s", name, serversKey)
		}
	}
	return &file, nil
}

// updateProfiles applies change to the file atomically, under a lock on its directory.
func (c *Call) updateProfiles(change func(*profileFile) error) error {
	path := c.profilesPath()
	if path == "" {
		return errors.New("there is no directory for profiles: set HOME or BROLGA_CONFIG_DIR")
	}

	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}

	dir, err := os.Open(filepath.Dir(path))
	if err != nil {
		return err
	}
	defer dir.Close() // also releases the lock
	if err := syscall.Flock(int(dir.Fd()), syscall.LOCK_EX); err != nil {
		return fmt.Errorf("failed to lock %s: %w", dir.Name(), err)
	}

	file, err := c.readProfiles()
	if err != nil {
		return err
	}
	if err := change(file); err != nil {
		return err
	}

	temporary, err := os.CreateTemp(dir.Name(), ".profiles-*") // has mode 0600 from the start
	if err != nil {
		return err
	}
	defer os.Remove(temporary.Name()) // has no effect after the rename
	encoder := json.NewEncoder(temporary)
	encoder.SetIndent("", "  ")
	if err := errors.Join(encoder.Encode(file), temporary.Sync(), temporary.Close()); err != nil {
		return err
	}

	if err := os.Rename(temporary.Name(), path); err != nil {
		return err
	}
	return dir.Sync()
}
