package console

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/client/manage/resources"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

func TestEveryChangeRouteIsAudited(t *testing.T) {
	path := filepath.Join(t.TempDir(), "audit.json")
	file, err := logging.OpenAuditFile(path, 1, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	w := newTestEnv(t, withUsers(t), func(o *Options) { o.Audit = file.Logger() })
	w.rejected("POST", "/api/v1/login", view.Credentials{User: "bob", Password: "not-s3cret"}, 401, "UNAUTHENTICATED")
	w.login("bob", "s3cret") // read-only
	want := []string{`"Refused".*"user":"bob"`, `"User:bob".*"LoggedIn"`}
	for _, r := range w.rows() {
		if r.Changes {
			w.rejected(r.Method, "/api/v1"+samplePath(r.Path), struct{}{}, 403, "READ_ONLY")
			want = append(want, `"User:bob".*"request":"`+r.ID+`","outcome":"Denied"`)
		}
	}
	open := newTestEnv(t, func(o *Options) { o.Audit = file.Logger() })
	get[any](open, "POST", "topics?dryRun=true", resources.NewTopic{Name: "s3cret"})
	get[any](open, "POST", "topics", resources.NewTopic{Name: "orders"})
	get[any](open, "POST", "topics/bulk", map[string]any{"action": "delete", "topics": []string{"orders", "missing"}})
	want = append(want, `"createTopic","outcome":"Succeeded".*"orders"`, `"bulkTopics","outcome":"Partial".*orders`)
	file.Close()
	text, err := os.ReadFile(path)
	if err != nil || bytes.Contains(text, []byte("s3cret")) {
		t.Fatalf("%v: %s", err, text)
	}
	for _, pattern := range want {
		if !regexp.MustCompile(pattern).Match(text) {
			t.Errorf("no event matches %s", pattern)
		}
	}
}
