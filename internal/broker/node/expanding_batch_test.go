package node

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestProducerThatSplitsAnExpandingBatchIsNotFailing(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir())
	defer n.stop()
	n.create("t")

	admin := must(kgo.NewClient(append(adminapi.ClientOptions(), kgo.SeedBrokers(n.address()))...))(t)
	defer admin.Close()
	failing := func() bool {
		query := adminapi.ClientErrorsQuery{AllErrors: true}
		listed := must(adminapi.Call[adminapi.ClientErrors](limit(t), admin.SeedBrokers()[0], adminapi.ClientErrorsOperation, query))(t).Denials
		if len(listed) != 1 {
			t.Fatalf("got the client errors %+v, want one", listed)
		}
		return listed[0].Failing()
	}

	now := time.Now().UnixMilli()
	expanding := recordsAt(batch.LZ4, 33<<20, now, now)
	for range adminapi.FailingCount {
		if code := n.produceRaw("t", expanding).ErrorCode; code != wire.MessageTooLarge {
			t.Fatalf("got %s, want MESSAGE_TOO_LARGE", code.Name())
		}
	}
	if !failing() {
		t.Error("a producer that stores nothing is not failing")
	}

	n.produceRaw("t", recordsAt(batch.LZ4, 100, now))
	if failing() {
		t.Error("the producer is failing, although its retry has succeeded")
	}
}
