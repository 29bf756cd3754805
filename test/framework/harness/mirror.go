package harness

import (
	"os"
	"path/filepath"
	"testing"
)

// MirrorSource writes the connection file for a mirror named "old" of the cluster at address. It returns the file, and the broker
// settings with which the destination finds it and reacts quickly.
func MirrorSource(t testing.TB, address string) (file string, settings []string) {
	t.Helper()
	file = filepath.Join(t.TempDir(), "old.properties")
	if err := os.WriteFile(file, []byte("bootstrap.servers="+address+"\nmirror.topics=.*\nmirror.groups=.*\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return file, []string{"mirror.config.dir=" + filepath.Dir(file), "mirror.discovery.interval.ms=500", "mirror.offsets.interval.ms=200",
		"mirror.promote.quiet.ms=500"}
}
