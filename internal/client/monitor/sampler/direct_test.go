package sampler

import (
	"log/slog"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/brolga-io/brolga/internal/model/adminapi"
)

func TestCallBrokerDoesNotDependOnTheSharedClient(t *testing.T) {
	fake, err := kfake.NewCluster(kfake.NumBrokers(1))
	if err != nil {
		t.Fatal(err)
	}
	defer fake.Close()
	k, err := Open(t.Context(), "fake", Options{Bootstrap: fake.ListenAddrs()}, slog.New(slog.DiscardHandler), time.Now)
	if err != nil {
		t.Fatal(err)
	}
	defer k.Close()
	m, err := k.FetchMetadata(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	k.Client.Close()
	// Only a completed handshake reveals that the fake broker lacks the operation.
	if _, err := CallBroker[struct{}](t.Context(), k, m.Brokers[0], adminapi.QuotaUsageOperation, nil); !adminapi.IsUnsupported(err) {
		t.Errorf("got %v", err)
	}
}
