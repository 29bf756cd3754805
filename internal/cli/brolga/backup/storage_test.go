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
		if err := json.Unmarshal([]byte(out), &got); err != nil || (code == 0) != wantOK || got.OK != wantOK || len(got.Brokers) != 1 ||
			got.Brokers[0].URL != url || got.Brokers[0].OK != wantOK {
			t.Errorf("storage.url=%s: exit code %d, %v:\n%s%s", url, code, err, out, errs)
		}
	}
}
