package connpool

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The client sets the version of a request and may still read it after a timeout, so attempts must not share one.
func TestRequestAnySendsACopy(t *testing.T) {
	fake, err := kfake.NewCluster(kfake.NumBrokers(1))
	if err != nil {
		t.Fatal(err)
	}
	defer fake.Close()
	k, err := Open(Options{Bootstrap: fake.ListenAddrs()}, time.Now)
	if err != nil {
		t.Fatal(err)
	}
	defer k.Close()
	req := kmsg.NewPtrMetadataRequest()
	resp, err := k.RequestAny(t.Context(), req)
	if err != nil {
		t.Fatal(err)
	}
	if req.GetVersion() != 0 || resp.GetVersion() == 0 {
		t.Errorf("the caller's request has version %d, and the response version %d", req.GetVersion(), resp.GetVersion())
	}
}
