package transactions

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/clitest"
)

// TestForceTerminateWaitsForTheAbort imitates Kafka, which rejects the request that starts the abort.
func TestForceTerminateWaitsForTheAbort(t *testing.T) {
	cluster := kfake.MustCluster(kfake.NumBrokers(1))
	defer cluster.Close()
	cluster.ControlKey(int16(kmsg.InitProducerID), func(req kmsg.Request) (kmsg.Response, error, bool) {
		resp := req.ResponseKind().(*kmsg.InitProducerIDResponse)
		resp.ErrorCode = kerr.ConcurrentTransactions.Code
		return resp, nil, true
	})
	env, _, stderr := clitest.Env("")
	args := []string{"--bootstrap-server", cluster.ListenAddrs()[0], "forceTerminateTransaction", "--transactionalId", "shop"}
	if code := Run(env, args); code != 0 {
		t.Errorf("exit code %d: %s", code, stderr)
	}
}
