package txn

import (
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// Description is the state of one transactional ID.
type Description struct {
	ID         string
	State      string
	Producer   Producer
	TimeoutMs  int32
	StartMs    int64 // start of the current or last transaction; -1 if there was none
	Partitions []commitlog.TopicPartition
}

func (tx *transaction) describe(id string) Description {
	return Description{
		ID: id, State: tx.status.String(), Producer: tx.producer, TimeoutMs: tx.timeoutMs, StartMs: tx.startMs,
		Partitions: tx.partitions,
	}
}

// Describe returns the state of a transactional ID, or TRANSACTIONAL_ID_NOT_FOUND.
func (c *Coordinator) Describe(id string) (Description, wire.ErrorCode) {
	found, code := shard.Execute(c.partitions, id, func(m *machine, _ *shard.Operation) *transaction { return m.ids[id] })
	switch {
	case code != wire.None:
		return Description{}, code
	case found == nil:
		return Description{}, wire.TransactionalIdNotFound
	}
	return found.describe(id), wire.None
}

// Filter selects the transactional IDs that List returns. Empty lists select all.
type Filter struct {
	States      []string
	ProducerIDs []int64
	// MinDurationMs selects transactions that started more than this long ago. A negative value selects all.
	MinDurationMs int64
}

// UnknownStates returns the entries of States that are not valid state names.
func (f *Filter) UnknownStates() []string {
	var unknown []string
	for _, s := range f.States {
		if !slices.Contains(statusNames[:], s) && s != "PrepareEpochFence" && s != "Dead" { // transient states of Kafka's
			unknown = append(unknown, s)
		}
	}
	return unknown
}

func (f *Filter) matches(tx *transaction, nowMs int64) bool {
	if len(f.States) > 0 && !slices.Contains(f.States, tx.status.String()) {
		return false
	}
	if len(f.ProducerIDs) > 0 && !slices.Contains(f.ProducerIDs, tx.producer.ID) {
		return false
	}
	return f.MinDurationMs < 0 || nowMs-tx.startMs > f.MinDurationMs
}

// List returns the transactional IDs that this broker coordinates, sorted. It returns
// COORDINATOR_LOAD_IN_PROGRESS while one of its partitions is loading.
func (c *Coordinator) List(filter Filter) ([]Description, wire.ErrorCode) {
	var replies []*shard.Reply[[]Description]
	for _, p := range c.partitions.All() {
		reply := shard.NewReply[[]Description](c.opts.Runtime)
		p.Run(reply, func(op *shard.Operation) {
			for id, tx := range p.Machine.ids {
				if filter.matches(tx, op.NowMs) {
					reply.Value = append(reply.Value, tx.describe(id))
				}
			}
			op.Respond(reply)
		})
		replies = append(replies, reply)
	}

	var all []Description
	for _, reply := range replies {
		some, code := reply.Wait()
		switch code {
		case wire.None:
			all = append(all, some...)
		case wire.NotCoordinator: // no longer the leader
		default:
			return nil, code
		}
	}
	slices.SortFunc(all, func(a, b Description) int { return strings.Compare(a.ID, b.ID) })
	return all, wire.None
}
