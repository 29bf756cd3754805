package txn

import (
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// interceptedSender calls before for each marker request, which fails if it returns an error.
type interceptedSender struct {
	*testEnv
	before func(broker, lane int32, req *wire.WriteTxnMarkersRequest) error
}

func (s interceptedSender) WriteTxnMarkers(broker, lane int32, req *wire.WriteTxnMarkersRequest) (*wire.WriteTxnMarkersResponse, error) {
	if err := s.before(broker, lane, req); err != nil {
		return nil, err
	}
	return s.testEnv.WriteTxnMarkers(broker, lane, req)
}

func (w *testEnv) intercept(before func(broker, lane int32, req *wire.WriteTxnMarkersRequest) error) {
	w.o.Sender = interceptedSender{w, before}
	w.failOver()
}

// commit commits a transaction for a new producer, and waits until its markers start being sent.
func (w *testEnv) commit(id string, partitions ...commitlog.TopicPartition) {
	p := w.init(id)
	w.wantCode("add", w.add(id, p, partitions...), wire.None)
	_, code := w.c.End(1, id, p, true, true)
	w.wantCode("end", code, wire.None)
	synctest.Wait()
}

func hasTopic(req *wire.WriteTxnMarkersRequest, topic string) bool {
	for _, m := range req.Markers {
		for _, t := range m.Topics {
			if t.Name == topic {
				return true
			}
		}
	}
	return false
}

func TestStalledPartitionDoesNotDelayOtherMarkers(t *testing.T) {
	withEnv(t, func(w *testEnv) {
		w.respond = func(p commitlog.TopicPartition) wire.ErrorCode {
			return map[string]wire.ErrorCode{"a": wire.RequestTimedOut}[p.Topic]
		}
		w.intercept(func(_, _ int32, req *wire.WriteTxnMarkersRequest) error {
			if hasTopic(req, "a") {
				<-time.After(500 * time.Millisecond)
			}
			return nil
		})
		w.commit("first", tp("a", 0))
		w.commit("during the first wait", tp("b", 0))
		w.want("markers", w.taken(), []string{"b-0@1 true 1/2"})
		w.advance(time.Second)
		for i := range 50 {
			w.commit(fmt.Sprint("stalled", i), tp("a", 0), tp("b", 0))
			w.want("markers", w.taken(), []string{"b-0@1 true 1/2"})
			w.advance(37 * time.Millisecond)
		}
		w.mu.Lock()
		w.respond = nil
		w.mu.Unlock()
		w.advance(3 * time.Second)
		w.want("markers after the recovery", len(w.taken()), 51)
	})
}

// A marker whose request got no response may still be delivered. Its retry must not succeed on another lane until the
// leader has seen a newer connection for the original lane.
func TestAbandonedMarkerRequestsAreFencedBeforeOthersSucceed(t *testing.T) {
	withEnv(t, func(w *testEnv) {
		var mu sync.Mutex
		abandoned, begin := map[int32]bool{}, time.Now()
		w.intercept(func(_, lane int32, req *wire.WriteTxnMarkersRequest) error {
			failing := time.Since(begin) < time.Second
			if failing {
				<-time.After(time.Second)
			}
			mu.Lock()
			defer mu.Unlock()
			if failing {
				abandoned[lane] = true
				return errors.New("no response")
			}
			if delete(abandoned, lane); len(req.Markers) > 0 && len(abandoned) > 0 {
				t.Errorf("lane %d sends markers while lanes %v have abandoned requests", lane, abandoned)
			}
			return nil
		})
		for i := range 3 {
			w.commit(fmt.Sprint("x", i), tp("a", 0))
		}
		w.advance(5 * time.Second)
		w.want("markers", len(w.taken()), 3)
	})
}

func TestMarkerInFlightIsNotSentAgain(t *testing.T) {
	withEnv(t, func(w *testEnv) {
		begin := time.Now()
		w.intercept(func(broker, _ int32, _ *wire.WriteTxnMarkersRequest) error {
			if broker == 1 {
				<-time.After(400 * time.Millisecond)
			} else if time.Since(begin) < 200*time.Millisecond {
				return errors.New("connection refused")
			}
			return nil
		})
		w.commit("x", tp("a", 0), tp("a", 1))
		w.advance(5 * time.Second)
		w.want("markers", w.taken(), []string{"a-0@1 true 1/2", "a-1@2 true 1/2"})
	})
}
