package messages

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// positions holds the offsets that a group member commits. As in Java, each starts at the first offset to be consumed,
// so a group has committed offsets even before it receives a record.
type positions struct {
	mu    sync.Mutex
	next  map[string]map[int32]kgo.EpochOffset
	dirty bool // set has been called since the last takeChanged
}

func newPositions() *positions { return &positions{next: map[string]map[int32]kgo.EpochOffset{}} }

func (p *positions) set(topic string, partition int32, at kgo.EpochOffset) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.next[topic] == nil {
		p.next[topic] = map[int32]kgo.EpochOffset{}
	}
	p.next[topic][partition] = at
	p.dirty = true
}

// advance moves a partition's position past a consumed record.
func (p *positions) advance(r *kgo.Record) {
	p.set(r.Topic, r.Partition, kgo.EpochOffset{Epoch: r.LeaderEpoch, Offset: r.Offset + 1})
}

// takeChanged returns a copy of all positions if any of them was set since the last call, otherwise nil.
func (p *positions) takeChanged() map[string]map[int32]kgo.EpochOffset {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.dirty {
		return nil
	}
	p.dirty = false

	all := map[string]map[int32]kgo.EpochOffset{}
	for topic, partitions := range p.next {
		all[topic] = map[int32]kgo.EpochOffset{}
		maps.Copy(all[topic], partitions)
	}
	return all
}

func (p *positions) forget(lost map[string][]int32) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for topic, ids := range lost {
		for _, id := range ids {
			delete(p.next[topic], id)
		}
	}
}

// commit commits the positions if any has been set since the last call. It only logs errors, because the next commit may succeed. That
// commit is not sent until a position is set again.
func (p *positions) commit(ctx context.Context, cl *kgo.Client, env *process.Env, name string) {
	offsets := p.takeChanged()
	if len(offsets) == 0 {
		return
	}

	cl.CommitOffsetsSync(kgo.PreCommitFnContext(ctx, withoutMetadata),
		offsets, func(_ *kgo.Client, _ *kmsg.OffsetCommitRequest, resp *kmsg.OffsetCommitResponse, err error) {
			if err == nil && resp != nil {
				for _, t := range resp.Topics {
					for _, part := range t.Partitions {
						err = cmp.Or(err, java.BrokerError(part.ErrorCode, nil))
					}
				}
			}
			if err != nil && ctx.Err() == nil {
				env.Log("WARN", fmt.Sprintf("%s Auto-commit of offsets failed: %s", name, err),
					"org.apache.kafka.clients.consumer.internals.ConsumerCoordinator")
			}
		})
}

// withoutMetadata clears the metadata of commits. The library would set it to the member ID,
// but Java's consumer leaves it empty.
func withoutMetadata(req *kmsg.OffsetCommitRequest) error {
	for i := range req.Topics {
		for j := range req.Topics[i].Partitions {
			req.Topics[i].Partitions[j].Metadata = kmsg.StringPtr("")
		}
	}
	return nil
}
