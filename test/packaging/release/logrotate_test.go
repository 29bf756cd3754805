//go:build integration

package release

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestLogrotate runs logrotate with the packages' configuration, in another directory and as the current user.
func TestLogrotate(t *testing.T) {
	config, err := os.ReadFile(filepath.Join(harness.Root(t), "deploy/package/logrotate.conf"))
	if err != nil {
		t.Fatal(err)
	}
	for _, service := range []string{"brolga", "brolga-console", "brolga-schema-registry", "brolga-http-proxy"} {
		dir := t.TempDir()
		text := strings.ReplaceAll(regexp.MustCompile(`(?m)^ +su .*\n`).ReplaceAllString(string(config), ""), "/var/log", dir)
		path := filepath.Join(dir, service, "audit.log")
		err := errors.Join(os.Mkdir(filepath.Dir(path), 0o750), os.WriteFile(filepath.Join(dir, "conf"), []byte(text), 0o644),
			os.WriteFile(path, nil, 0o600), os.Truncate(path, 101<<20))
		if err != nil {
			t.Fatal(err)
		}
		f, err := logging.OpenAuditFile(path, 1, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		shell(t, dir, "PATH=$PATH:/usr/sbin logrotate --state state conf")
		written := 0
		waittest.Until(t, "there is a new file", func() bool {
			logging.AuditChange(f.Logger(), logging.Client{}, "CreateTopics", logging.Succeeded)
			written++
			info, err := os.Stat(path)
			return err == nil && info.Size() < 1<<20
		})
		f.Close()
		shell(t, dir, fmt.Sprintf(`test "$(cat %s.1 %[1]s | tr -d '\0' | grep -c CreateTopics)" = %d`, path, written))
	}
}
