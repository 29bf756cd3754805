package shard

import (
	"maps"
	"slices"
	"sync"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// CoordinatorMachine is the machine of one partition of a coordinator's topic. It embeds
// Operations.
type CoordinatorMachine interface {
	Machine
	OwnOperations() *Operations
}

// PartitionsOptions configures Partitions.
type PartitionsOptions[M CoordinatorMachine] struct {
	Runtime *Runtime
	// Count returns the topic's partition count, or the configured count if the topic does not exist yet.
	Count func() int32
	// CommitTimeoutMs is how long a response waits for its records to be committed.
	CommitTimeoutMs int64
	// Ledger limits the memory of the machines. It may be nil.
	Ledger *Ledger
	// New returns the machine of a partition.
	New func(number int32) M
	// LoadFailed is called if a partition cannot be loaded.
	LoadFailed func(number, epoch int32, err error)
}

// Partitions holds the shards for the partitions of an internal topic that this broker leads, and routes keys such as
// group IDs to them. It is safe for concurrent use.
type Partitions[M CoordinatorMachine] struct {
	opts PartitionsOptions[M]

	mu       sync.RWMutex
	byNumber map[int32]*Partition[M]
	closed   bool
}

// Partition is a partition that this broker leads or has led.
type Partition[M CoordinatorMachine] struct {
	Number  int32
	Machine M

	Shard *Shard

	log Log
	// leads and epoch are set by Elected and Resigned, and guarded by Partitions.mu.
	leads bool
	epoch int32
}

// NewPartitions returns an empty set of partitions.
func NewPartitions[M CoordinatorMachine](o PartitionsOptions[M]) *Partitions[M] {
	return &Partitions[M]{opts: o, byNumber: map[int32]*Partition[M]{}}
}

// PartitionFor returns the partition whose leader coordinates the ID.
func (p *Partitions[M]) PartitionFor(id string) int32 {
	return PartitionOf(id, max(p.opts.Count(), 1))
}

// Elected records that this broker has become the leader of a partition in epoch. It returns immediately and loads the
// state from log in the background. An epoch that is not newer than the current one is ignored.
func (p *Partitions[M]) Elected(number, epoch int32, log Log) {
	p.mu.Lock()
	old := p.byNumber[number]
	if p.closed || (old != nil && old.leads && epoch <= old.epoch) {
		p.mu.Unlock()
		return
	}

	// A shard is bound to its log, so a different log needs a new one.
	part := old
	if part == nil || part.log != log {
		part = p.newPartition(number, log)
		p.byNumber[number] = part
	}
	part.leads, part.epoch = true, epoch
	p.mu.Unlock()

	// Close waits for the shard's loop, so it runs without mu.
	if old != nil && old != part {
		old.Shard.Close()
	}
	part.Shard.Lead(epoch)
}

func (p *Partitions[M]) newPartition(number int32, log Log) *Partition[M] {
	machine := p.opts.New(number)
	var wrapped Machine = machine
	if p.opts.Ledger != nil {
		machine.OwnOperations().metered = newMetered(machine, p.opts.Ledger)
		wrapped = machine.OwnOperations().metered
	}

	s := New(p.opts.Runtime, Options{
		Log: log, Machine: wrapped,
		LoadFailed: func(epoch int32, err error) { p.opts.LoadFailed(number, epoch, err) },
	})
	machine.OwnOperations().Attach(p.opts.Runtime, s, p.opts.CommitTimeoutMs)
	return &Partition[M]{Number: number, log: log, Shard: s, Machine: machine}
}

// Resigned records that this broker no longer leads the partition. Pending requests fail with NOT_COORDINATOR. It does
// not block.
func (p *Partitions[M]) Resigned(number int32) {
	p.mu.Lock()
	part := p.byNumber[number]
	if part != nil {
		part.leads = false
	}
	p.mu.Unlock()
	if part != nil {
		part.Shard.Resign()
	}
}

// Close fails all pending requests and waits for all shards to stop.
func (p *Partitions[M]) Close() {
	p.mu.Lock()
	p.closed = true
	p.mu.Unlock()
	for _, part := range p.All() {
		part.Shard.Close()
	}
}

// Leads reports whether this broker has been elected for the partition.
func (p *Partitions[M]) Leads(number int32) bool {
	p.mu.RLock()
	defer p.mu.RUnlock()
	part := p.byNumber[number]
	return part != nil && part.leads
}

// Lookup returns the partition that an ID belongs to, or an error code if this broker does not
// coordinate it.
func (p *Partitions[M]) Lookup(id string) (*Partition[M], wire.ErrorCode) {
	return p.At(p.PartitionFor(id))
}

// At returns a partition by its number, or an error code if this broker does not coordinate
// it.
func (p *Partitions[M]) At(number int32) (*Partition[M], wire.ErrorCode) {
	p.mu.RLock()
	defer p.mu.RUnlock()
	if p.closed {
		return nil, wire.CoordinatorNotAvailable
	}
	part := p.byNumber[number]
	if part == nil || (part.Shard.lease != nil && !part.Shard.lease.Confirmable()) {
		return nil, wire.NotCoordinator
	}
	return part, wire.None
}

// All returns every partition that this broker leads or has led, sorted by number. Callers submit work in this order, which must not
// vary, or the simulator could not replay a seed.
func (p *Partitions[M]) All() []*Partition[M] {
	p.mu.RLock()
	defer p.mu.RUnlock()
	all := make([]*Partition[M], 0, len(p.byNumber))
	for _, number := range slices.Sorted(maps.Keys(p.byNumber)) {
		all = append(all, p.byNumber[number])
	}
	return all
}

// Run queues a decision on behalf of req, which fails if the decision cannot run.
func (p *Partition[M]) Run(req Failer, fn func(op *Operation)) {
	p.Shard.Submit(p.Machine.OwnOperations().Decision(req, fn), func(err error) { req.Fail(CodeOf(err)) })
}

// Submit queues a decision that has no associated request. rejected, if not nil, is called if the decision cannot run.
func (p *Partition[M]) Submit(fn func(op *Operation), rejected func(err error)) {
	p.Shard.Submit(p.Machine.OwnOperations().Decision(nil, fn), rejected)
}
