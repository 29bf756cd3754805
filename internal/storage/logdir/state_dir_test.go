package logdir

import (
	"os"
	"path/filepath"
	"testing"
)

func TestFindStateDir(t *testing.T) {
	t.Parallel()
	for want, env := range map[StateDir]map[string]string{
		"/named":                    {StateDirVariable: "/named", "XDG_STATE_HOME": "/xdg", "HOME": "/user"},
		"/xdg/brolga":               {"XDG_STATE_HOME": "/xdg", "HOME": "/user"},
		"/user/.local/state/brolga": {"HOME": "/user"},
		"/var/lib/brolga-state":     {"HOME": "/var/lib/brolga"},
		NoStateDir:                  {},
	} {
		if got := FindStateDir(func(name string) string { return env[name] }); got != want {
			t.Errorf("%v: got %s, want %s", env, got, want)
		}
	}
}

func TestStateDirRemembersEachDirectoryByItsAbsolutePath(t *testing.T) {
	root := t.TempDir()
	t.Chdir(root)
	state := StateDir(filepath.Join(root, "data-state")) // only its name begins like that of a data directory
	if err := state.Remember([]string{"data/", filepath.Join(root, "more")}); err != nil {
		t.Fatal(err)
	}

	t.Chdir(t.TempDir())
	for dir, want := range map[string]bool{root + "/data": true, root + "/more": true, root + "/other": false, "data": false} {
		if got := state.Remembers(dir); got != want {
			t.Errorf("Remembers(%s) = %t, want %t", dir, got, want)
		}
	}
}

func TestStateDirWritesNothingIntoADataDirectory(t *testing.T) {
	t.Parallel()
	data := t.TempDir()
	if err := StateDir(data + "/.local/state/brolga").Remember([]string{data}); err == nil {
		t.Error("got no error")
	}
	if entries, err := os.ReadDir(data); err != nil || len(entries) > 0 {
		t.Errorf("the data directory has the entries %v (error %v)", entries, err)
	}
}
