package backup

import (
	"encoding/json"
	"testing"

	"github.com/brolga-io/brolga/internal/cli/clitest"
)

func TestStorageCheckAsJSON(t *testing.T) {
	t.Parallel()
	for url, wantOK := range map[string]bool{"file://" + t.TempDir(): true, "": false} {
		broker := clitest.StartBroker(t, 1, "storage.url="+url)
		code, out, errs := clitest.RunOwnCommand(t, runStorage, nil, "check", "--json", "--bootstrap-server", broker.Bootstrap)
		var got struct {
			OK      bool
			Brokers []checkedBroker
		}
		switch err := json.Unmarshal([]byte(out), &got); {
		case err != nil:
			t.Errorf("storage.url=%s: exit code %d, %v:\n%s%s", url, code, err, out, errs)
		case (code == 0) != wantOK:
			t.Errorf("storage.url=%s: exit code %d, want success: %t\n%s%s", url, code, wantOK, out, errs)
		case got.OK != wantOK:
			t.Errorf("storage.url=%s: ok is %t, want %t:\n%s", url, got.OK, wantOK, out)
		case len(got.Brokers) != 1:
			t.Errorf("storage.url=%s: got %d brokers, want 1:\n%s", url, len(got.Brokers), out)
		case got.Brokers[0].URL != url:
			t.Errorf("the broker's URL is %q, want %q", got.Brokers[0].URL, url)
		case got.Brokers[0].OK != wantOK:
			t.Errorf("storage.url=%s: the broker's ok is %t, want %t:\n%s", url, got.Brokers[0].OK, wantOK, out)
		}
	}
}
