package connpool

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/model/adminapi"
)

func TestCallBrokerDoesNotDependOnTheSharedClient(t *testing.T) {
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
	m, err := k.Admin.BrokerMetadata(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	broker := clusterinfo.Broker{ID: m.Brokers[0].NodeID, Host: m.Brokers[0].Host, Port: m.Brokers[0].Port}
	k.Client.Close()
	// Only a completed handshake reveals that the fake broker lacks the operation.
	if _, err := CallBroker[struct{}](t.Context(), k, broker, adminapi.QuotaUsageOperation, nil); !adminapi.IsUnsupported(err) {
		t.Errorf("got %v", err)
	}
}
