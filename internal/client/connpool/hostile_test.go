package connpool

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/client/failure"
)

// A visitor of the console can name any server. Before 1.15.1, kmsg counted through all the tagged fields that a response announced,
// although its input had ended, and no deadline interrupted that.
func TestDecodingStopsAtTheEndOfAResponse(t *testing.T) {
	// One API key, followed by the claim of 2^32-1 tagged fields. Counting through them a thousand times would take hours.
	body := []byte{0, 0, 2, 0, 18, 0, 0, 0, 3, 0xff, 0xff, 0xff, 0xff, 0x0f}
	begin := time.Now()
	for range 1000 {
		resp := kmsg.ApiVersionsResponse{Version: 3}
		err := resp.ReadFrom(body)
		if err == nil {
			t.Fatal("the response was accepted")
		}
		if _, explained := failure.Explain(err); !explained {
			t.Fatalf("%v is reported as an internal error", err)
		}
		if time.Since(begin) > waittest.Timeout {
			t.Fatal("decoding continues after the end of the response")
		}
	}
}
