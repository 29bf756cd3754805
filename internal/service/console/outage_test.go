package console

import (
	"context"
	"io"
	"net/http"
	"strconv"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/client/records/rangeread"
)

func TestLostBrokerIsNotAnInternalError(t *testing.T) {
	_, unknown := newTestEnv(t).client().Broker(99).Request(t.Context(), kmsg.NewPtrMetadataRequest())
	for _, err := range []error{unknown, io.EOF} {
		if f, _ := failure.Explain(err); f.Status != http.StatusBadGateway {
			t.Errorf("%v: got %+v", err, f)
		}
	}
}

// departedLeader reports a leader that is no longer in the metadata, until it is refreshed.
type departedLeader struct {
	rangeread.Topic
	refreshed bool
}

func (d *departedLeader) Leader(partition int32) int32 {
	if !d.refreshed {
		return 99
	}
	return d.Topic.Leader(partition)
}

func (d *departedLeader) Refresh(context.Context) error {
	d.refreshed = true
	return nil
}

// sample returns a sampler of the fake cluster that does not poll, and the current metadata.
func (w *testEnv) sample() (*sampler.Cluster, *clusterinfo.Metadata) {
	k, err := sampler.Open(w.t.Context(), "fake", sampler.Options{Bootstrap: w.fake.ListenAddrs()}, w.s.log, time.Now)
	if err != nil {
		w.t.Fatal(err)
	}
	w.t.Cleanup(k.Close)
	m, err := k.FetchMetadata(w.t.Context(), nil)
	if err != nil {
		w.t.Fatal(err)
	}
	return k, m
}

func TestReadSurvivesAFencedLeader(t *testing.T) {
	w := newTestEnv(t)
	w.topic("t", 1)
	w.fill("t", 1, 3, strconv.Itoa)
	k, m := w.sample()
	r := k.Reader(m.Topics["t"], 1<<20)
	r.Topic = &departedLeader{Topic: r.Topic}
	if records, err := r.ReadAll(t.Context(), rangeread.Position{End: 3}); len(records) != 3 {
		t.Errorf("got %d records and %v", len(records), err)
	}
}
