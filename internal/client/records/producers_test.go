package records

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
)

// Idle producer clients are closed.
func TestIdleProducersAreClosed(t *testing.T) {
	now := time.Now()
	ps := NewProducers([]kgo.Opt{kgo.SeedBrokers("127.0.0.1:1")}, func() time.Time { return now })
	defer ps.Close()
	_, give, err := ps.Acquire(&clusterinfo.Topic{Name: "t"}, ProducerOptions{})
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

func TestProducerIsReplacedOnlyWhenATopicChanges(t *testing.T) {
	t.Parallel()
	ps := NewProducers(nil, time.Now) // a client connects only when it has a record
	defer ps.Close()

	var previous *kgo.Client
	for _, step := range []struct {
		what     string
		topic    clusterinfo.Topic
		replaced bool
	}{
		{"first use", clusterinfo.Topic{Name: "a", ID: [16]byte{1}}, true},
		{"another topic", clusterinfo.Topic{Name: "b", ID: [16]byte{2}}, false},
		{"the same topic", clusterinfo.Topic{Name: "a", ID: [16]byte{1}}, false},
		{"re-created", clusterinfo.Topic{Name: "a", ID: [16]byte{3}}, true},
		{"a new partition", clusterinfo.Topic{Name: "a", ID: [16]byte{3}, Partitions: make([]clusterinfo.Partition, 1)}, true},
	} {
		client, release, err := ps.Acquire(&step.topic, ProducerOptions{})
		if err != nil {
			t.Fatal(err)
		}
		release(false)
		if replaced := client != previous; replaced != step.replaced {
			t.Errorf("%s: replaced is %t", step.what, replaced)
		}
		previous = client
	}
}
