package records

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Idle producer clients are closed.
func TestIdleProducersAreClosed(t *testing.T) {
	now := time.Now()
	ps := NewProducers([]kgo.Opt{kgo.SeedBrokers("127.0.0.1:1")}, func() time.Time { return now })
	defer ps.Close()
	_, give, err := ps.Acquire(ProducerOptions{})
	if err != nil {
		t.Fatal(err)
	}
	give(false)
	ps.closeIdle()
	if len(ps.byOptions) != 1 {
		t.Error("the client was closed too early")
	}
	now = now.Add(2 * producerIdleTime)
	ps.closeIdle()
	if len(ps.byOptions) != 0 {
		t.Error("the idle client was not closed")
	}
}
