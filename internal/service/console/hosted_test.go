package console

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

func TestPagesOfAHostedCluster(t *testing.T) {
	t.Parallel()
	for name, closes := range map[string]error{"empty response": nil, "closed connection": io.EOF} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			hosted, err := kfake.NewCluster(kfake.SeedTopics(1, "orders"))
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(hosted.Close)
			for _, key := range []kmsg.Key{kmsg.DescribeLogDirs, kmsg.DescribeConfigs} {
				hosted.ControlKey(key.Int16(), func(req kmsg.Request) (kmsg.Response, error, bool) {
					hosted.KeepControl()
					return req.ResponseKind(), closes, true
				})
			}
			w := newTestEnv(t, func(o *Options) { o.Clusters[0].Bootstrap = hosted.ListenAddrs() })
			waittest.Eventually(t, func() error {
				if status, text := w.send("GET", "brokers/1/configs", nil); status != http.StatusNotImplemented {
					return fmt.Errorf("got %d %s, want 501", status, text)
				}
				o := get[view.Overview](w, "GET", "overview", nil)
				if o.Bytes != -1 || o.BytesIncomplete || len(o.Verdict.Findings) > 0 || !slices.Contains(o.Verdict.Unchecked, "log directories") {
					return fmt.Errorf("got %+v, want unknown sizes and no findings", o)
				}
				for _, b := range get[view.BrokerList](w, "GET", "brokers", nil).Brokers {
					if b.Bytes != -1 || b.Problem != "" {
						return fmt.Errorf("got %+v, want an unknown size and no problem", b)
					}
				}
				return nil
			})
		})
	}
}
