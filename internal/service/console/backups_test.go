package console

import (
	"net/http"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// TestBackupsOfApacheKafka uses a cluster without the Admin API. Package daemon tests the routes against a node.
func TestBackupsOfApacheKafka(t *testing.T) {
	t.Parallel()
	w := newTestEnv(t)
	if v := get[view.Backups](w, "GET", "backups", nil); !v.Unsupported {
		t.Errorf("%+v", v)
	}
	w.rejected("POST", "backups", view.NewBackup{}, http.StatusNotImplemented, "UNSUPPORTED_VERSION")
	w.rejected("GET", "backups/topics", nil, http.StatusNotImplemented, "UNSUPPORTED_VERSION")
	w.rejected("POST", "backups", view.NewBackup{Name: "1st"}, http.StatusBadRequest, failure.CodeInvalid)
	tooLong := view.RestoreTopic{Backup: "b", Topic: "t", As: strings.Repeat("x", 250)}
	if p := w.rejected("POST", "restore/topic", tooLong, http.StatusBadRequest, failure.CodeInvalid); p.Field != "as" {
		t.Errorf("%+v", p)
	}
}
