package demo

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// application is a client of the shop that can be stopped and started.
type application struct {
	name, description string
	options           []kgo.Opt
	// step does a little work. It is called repeatedly until ctx ends.
	step func(ctx context.Context, client *kgo.Client)

	client  atomic.Pointer[kgo.Client] // nil while the application is stopped
	cancel  context.CancelFunc
	running sync.WaitGroup
}

func (a *application) start(bootstrap []string) error {
	if a.client.Load() != nil {
		return nil
	}

	ctx, cancel := context.WithCancel(context.Background())
	options := []kgo.Opt{kgo.WithContext(ctx), kgo.SeedBrokers(bootstrap...), kgo.ClientID(a.name), kgo.MetadataMinAge(time.Second)}
	client, err := kgo.NewClient(append(options, a.options...)...)
	if err != nil {
		cancel()
		return err
	}

	a.cancel = cancel
	a.client.Store(client)
	a.running.Go(func() {
		for ctx.Err() == nil && a.client.Load() == client {
			a.step(ctx, client)
		}
	})
	return nil
}

// stop commits and leaves the group, so that its offsets can be changed at once. It does not wait long for a broker that is down.
func (a *application) stop() {
	client := a.client.Swap(nil)
	if client == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	_ = client.LeaveGroupContext(ctx) // otherwise the session times out
	a.cancel()
	client.Close()
	a.running.Wait()
}

// groupOptions returns the options of a consumer that commits only what it has marked as processed.
func groupOptions(group string, topics ...string) []kgo.Opt {
	return []kgo.Opt{kgo.ConsumerGroup(group), kgo.ConsumeTopics(topics...), kgo.AutoCommitMarks(), kgo.AutoCommitInterval(time.Second),
		kgo.FetchMaxPartitionBytes(2 << 10)} // so that a slow consumer takes turns among its partitions, and commits in all of them
}

// produceAndMark writes the results of the consumed records, and then lets the client commit those records.
func produceAndMark(ctx context.Context, client *kgo.Client, consumed, results []*kgo.Record) {
	_ = client.ProduceSync(ctx, results...) // the client retries until it is stopped, unless a user has deleted the topic
	if ctx.Err() == nil {
		client.MarkCommitRecords(consumed...)
	}
}

// sleep waits for d, and returns false if ctx ends first.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
