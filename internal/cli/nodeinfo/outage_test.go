package nodeinfo

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestControllersWithoutALeaderAreAnOutage(t *testing.T) {
	for _, leader := range []int32{1, -1} {
		fake, err := kfake.NewCluster(kfake.NumBrokers(1))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(fake.Close)
		fake.ControlKey(kmsg.DescribeCluster.Int16(), func(req kmsg.Request) (kmsg.Response, error, bool) {
			fake.KeepControl()
			resp := req.ResponseKind().(*kmsg.DescribeClusterResponse)
			resp.ControllerID = leader
			return resp, nil, true
		})
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		t.Cleanup(cancel)
		var once atomic.Bool
		once.Store(leader >= 0)
		a := ConnectionArgs{Servers: fake.ListenAddrs()[0]}
		if f := a.awaitNoController(ctx, &once); (f != nil) != (leader < 0) {
			t.Errorf("with leader %d: got %+v", leader, f)
		}
	}
}
