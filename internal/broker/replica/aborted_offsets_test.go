package replica

import (
	"testing"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// TestAbortedOffsetsAreNotReplayed verifies that a coordinator that loads a partition never sees aborted records.
func TestAbortedOffsetsAreNotReplayed(t *testing.T) {
	w := newTestEnv(t)
	p := w.topic("__consumer_offsets", 1)
	o := batch.NoProducer()
	o.ProducerID, o.ProducerEpoch, o.BaseSequence, o.Transactional = 7, 0, 0, true
	b := batch.NewBuilder(o)
	b.Append(testNowMs, []byte("k"), []byte("aborted"))
	if _, err := p.log.Append(0, b.Build(nil), commitlog.AppendCheck{Origin: commitlog.Coordinator}); err != nil {
		t.Fatal(err)
	}
	m := batch.BuildMarker(7, 0, batch.EndTxnMarker{}, testNowMs)
	if _, err := p.log.Append(0, m, commitlog.AppendCheck{Origin: commitlog.Coordinator}); err != nil {
		t.Fatal(err)
	}
	if got, _ := readAll(t, p.ShardLog(ShardLogOptions{NowMs: shardNow}), 0); len(got) != 0 {
		t.Errorf("records of an aborted transaction reach the coordinator: %v", got)
	}
}
