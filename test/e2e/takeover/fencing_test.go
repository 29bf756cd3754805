//go:build integration

package takeover

import (
	"errors"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestFencedProducerStaysFenced also has Kafka load the record in which brolga allows a retry of InitProducerId.
func TestFencedProducerStaysFenced(t *testing.T) {
	harness.FullOnly(t)
	n := newNode(t, setup{release: harness.KafkaPinned})
	initProducer := func(id int64, epoch int16) (int64, int16, error) {
		req := kmsg.NewPtrInitProducerIDRequest()
		req.TransactionalID, req.TransactionTimeoutMillis, req.ProducerID, req.ProducerEpoch = new("writer"), 60_000, id, epoch
		resp, err := req.RequestWith(n.Context(), n.client())
		n.check(err)
		return resp.ProducerID, resp.ProducerEpoch, kerr.ErrorForCode(resp.ErrorCode)
	}
	n.startKafka()
	_, err := kadm.NewClient(n.client()).CreateTopic(n.Context(), 3, 1, nil, topicOf(0))
	n.check(err)
	n.check(n.transact(0).EndTransaction(n.Context(), kgo.TryCommit))
	id, epoch, err := n.client(kgo.TransactionalID("writer")).ProducerID(n.Context())
	n.check(err)
	n.stop()

	n.startBrolga()
	if _, got, err := initProducer(id, epoch-1); !errors.Is(err, kerr.ProducerFenced) {
		t.Errorf("the fenced producer got epoch %d and the error %v", got, err)
	}
	id, epoch, err = initProducer(id, epoch)
	n.check(err)
	n.stop()

	n.startKafka()
	sameID, next, err := n.client(kgo.TransactionalID("writer")).ProducerID(n.Context())
	n.check(err)
	if sameID != id {
		t.Errorf("Kafka continues with the producer ID %d, want %d", sameID, id)
	}
	if next != epoch+1 {
		t.Errorf("Kafka continues with the epoch %d, want %d", next, epoch+1)
	}
}
