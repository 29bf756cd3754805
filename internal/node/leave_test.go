package node

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/config"
	"github.com/brolga-io/brolga/internal/logging"
	"github.com/brolga-io/brolga/internal/metadata"
	"github.com/brolga-io/brolga/internal/wire"
)

// TestCloseWithin: a stop returns the result of Close, or that it took too long.
func TestCloseWithin(t *testing.T) {
	failed := errors.New("closing failed")
	for _, c := range []struct {
		name  string
		takes time.Duration
		want  error
		late  bool
	}{
		{"in time", stopLimit - time.Millisecond, nil, false},
		{"in time, with an error", time.Millisecond, failed, false},
		{"late", stopLimit + time.Millisecond, nil, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				text := &logText{}
				begin := time.Now()
				_, err := closeWithin(stopLimit, logging.New(text, logging.Options{}), func() error {
					time.Sleep(c.takes)
					return c.want
				})
				if took := time.Since(begin); took != min(c.takes, stopLimit) {
					t.Errorf("it took %v", took)
				}
				if late := strings.Contains(text.String(), "WARN Stopping takes too long"); err != c.want || late != c.late {
					t.Errorf("%v, and the log is %q", err, text)
				}
				time.Sleep(c.takes) // do not wait at the end of the test
			})
		})
	}
}

// TestOthersReportAtOnce: when a broker is shutting down, the others send their next heartbeat
// immediately. The broker itself does not, and nobody does otherwise.
func TestOthersReportAtOnce(t *testing.T) {
	image := func(change wire.BrokerRegistrationChangeRecord) *metadata.Image {
		p, _ := newTestPublisher(func(*metadata.Image) bool { return true })
		change.BrokerId = 2
		if err := p.Batch(stored(3, &wire.RegisterBrokerRecord{BrokerId: 1}, &wire.RegisterBrokerRecord{BrokerId: 2}, &change)); err != nil {
			t.Fatal(err)
		}
		return p.Image()
	}
	leaving := wire.BrokerRegistrationChangeRecord{InControlledShutdown: 1}
	for _, c := range []struct {
		name   string
		self   string
		change wire.BrokerRegistrationChangeRecord
		want   int
	}{
		{"another leaves", "1", leaving, 1},
		{"this one leaves", "2", leaving, 0},
		{"another has left", "1", wire.BrokerRegistrationChangeRecord{InControlledShutdown: 1, Fenced: 1}, 0},
		{"nobody leaves", "1", wire.BrokerRegistrationChangeRecord{}, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			cfg, err := config.Load(config.Standalone(), []string{"node.id=" + c.self})
			if err != nil {
				t.Fatal(err)
			}
			n := &Node{cfg: cfg, heartbeatWanted: make(chan struct{}, 1)}
			for range 2 { // the second time, the first item has not been received yet
				n.confirmShutdowns(image(c.change), nil)
			}
			if len(n.heartbeatWanted) != c.want {
				t.Errorf("%d heartbeats leave at once", len(n.heartbeatWanted))
			}
		})
	}
}
