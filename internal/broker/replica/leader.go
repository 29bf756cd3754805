package replica

import (
	"errors"
	"fmt"
	"sync"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// StageOptions controls how a client's batch is appended.
type StageOptions struct {
	NowMs      int64
	AllAcks    bool // acks=all: reject the batch if the ISR is smaller than min.insync.replicas
	RejectZstd bool // set for Produce versions below 7
	// Guarded requires calls to BeginVerification and MarkVerified before a batch can start a transaction. FromZero requires a new
	// producer to start at sequence 0 (KIP-890).
	Guarded, FromZero bool
	// Schemas validates the batch if the topic requires registered schemas. It is nil for the broker's own records.
	Schemas SchemaValidator
	// Decoding takes megabytes however small a batch is, so it takes turns. LightTurn is held to check a compressed batch of at most
	// batch.OrdinaryOutput bytes, and HeavyTurn to check a larger one or to recompress any. Set both, or neither for no limit.
	LightTurn, HeavyTurn sync.Locker
}

// SchemaValidator checks the schema IDs of a batch whose structure is valid. It may block briefly. It returns a
// *batch.Error if the batch is invalid; any other error means that the result is unknown. It holds turn while it reads the
// records, but not while it waits for a registry.
type SchemaValidator interface {
	Validate(topic string, rules *config.SchemaValidation, b []byte, turn sync.Locker) error
}

// ErrSchemaValidation rejects a batch that could not be validated. It is reported as NOT_ENOUGH_REPLICAS, because all
// clients retry after that error.
var ErrSchemaValidation = fmt.Errorf("schema validation is unavailable: %w", ErrNotEnoughReplicas)

// AppendInfo is the position of a batch in the log.
type AppendInfo = commitlog.AppendInfo

// Staged is a batch with assigned offsets that Commit will write.
type Staged struct {
	AppendInfo
	Epoch int32 // leader epoch of the append
	// MustReplicate is set if this broker has no session with the controller. It may have been replaced, so even acks=1 must wait
	// until the batch is committed.
	MustReplicate bool
}

// Required returns the exclusive offset that has to be committed for acks=all.
func (s *Staged) Required() int64 { return s.LastOffset + 1 }

// Stage validates a client's batch, assigns its offsets in place, and stores the result in at. b must not be modified
// until Commit returns. Stage returns one of this package's errors or a *batch.Error; on error, nothing is staged.
func (p *Partition) Stage(b []byte, opts StageOptions, at *Staged) error {
	err := p.stage(b, opts, at)
	if err != nil {
		p.rejected.record(b, opts.NowMs, err)
		counts := p.topic.counts
		counts.ProduceRequests.Inc()
		counts.FailedProduce.Inc()
		counts.BytesRejected.Add(int64(len(b)))
	}
	return err
}

// Traffic accumulates the batches staged for a partition, so that the metrics can be updated in one call.
type Traffic struct {
	Batches, Records, Bytes int64
}

// RecordTraffic adds staged batches to the topic's metrics. Its cost is independent of the number of batches.
func (p *Partition) RecordTraffic(t Traffic) {
	counts := p.topic.counts
	counts.ProduceRequests.Add(t.Batches)
	counts.MessagesIn.Add(t.Records)
	counts.BytesIn.Add(t.Bytes)
}

// stage implements Stage, without updating metrics.
func (p *Partition) stage(b []byte, opts StageOptions, at *Staged) error {
	leader, _, err := p.writable(opts.AllAcks)
	if err != nil {
		return err
	}
	if !p.admit(len(b)) {
		p.reviewISR() // another replica may have space
		return ErrDiskFull
	}

	var header batch.Header
	if b, err = p.prepareBatch(leader, &header, b, &opts); err != nil {
		return err
	}
	p.log.AwaitDescriptors()

	// The batch may have waited for its turn, a registry or a file descriptor.
	current, alive, err := p.writable(opts.AllAcks)
	if err != nil {
		return err
	}
	if current.epoch != leader.epoch {
		return ErrNotLeader
	}

	at.Epoch, at.MustReplicate = leader.epoch, !alive

	// If an earlier batch of this producer was rejected and has yet to be retried, this one must not overtake it. The log would accept
	// any first sequence from a producer that it does not know, unless NotFirst or FromZero is set. See rejected_batches.go.
	check := commitlog.AppendCheck{
		Origin:   commitlog.Client,
		Header:   &header,
		NotFirst: p.rejected.blocks(&header, opts.NowMs),
		Guarded:  opts.Guarded,
		FromZero: opts.FromZero,
	}
	at.AppendInfo, err = p.log.Stage(leader.epoch, b, check)
	if err == nil {
		p.rejected.forget(&header)
	}
	return p.report(err)
}

// writable returns the leader role if clients may write now, and whether the broker has a session.
func (p *Partition) writable(allAcks bool) (leader *leadership, alive bool, err error) {
	if leader, err = p.leaderFor(anyLeaderEpoch); err != nil {
		return nil, false, err
	}

	alive = p.topic.set.Alive()
	if !alive && !p.servesWithoutSession(leader) {
		return nil, false, ErrNotLeader
	}

	if err := leader.mirror.checkWritable(); err != nil {
		return nil, false, err
	}
	// Without a session, acks=1 waits for replication too (see Staged.MustReplicate), so the same minimum applies.
	if (allAcks || !alive) && len(leader.isr) < leader.minISR {
		return nil, false, ErrNotEnoughReplicas
	}
	return leader, alive, nil
}

// prepareBatch validates b, fills in header, and returns the batch as the topic stores it, recompressed if necessary. It holds no lock
// of the partition.
func (p *Partition) prepareBatch(leader *leadership, header *batch.Header, b []byte, opts *StageOptions) ([]byte, error) {
	cfg := p.log.Config()
	rules := batch.ValidateOptions{
		MaxBytes:       int(cfg.MaxMessageBytes),
		RequireKeys:    cfg.Compact,
		RejectZstd:     opts.RejectZstd,
		MaxRecordBytes: int(cfg.MaxRecordBytes),
		LogAppendTime:  cfg.LogAppendTime,
		NowMs:          opts.NowMs,
		BeforeMaxMs:    cfg.TimestampBeforeMaxMs,
		AfterMaxMs:     cfg.TimestampAfterMaxMs,
	}

	if opts.LightTurn == nil {
		opts.LightTurn, opts.HeavyTurn = noTurn{}, noTurn{}
	}
	turn, err := validateInTurn(header, b, &rules, opts)
	if err != nil {
		return nil, err
	}

	if leader.schemas != nil && opts.Schemas != nil {
		if err := opts.Schemas.Validate(p.topic.Name, leader.schemas, b, turn); err != nil {
			if _, invalid := errors.AsType[*batch.Error](err); !invalid {
				err = fmt.Errorf("%w: %v", ErrSchemaValidation, err)
			}
			return b, err
		}
	}

	// As in Kafka, a batch that already uses the topic's codec is left unchanged, regardless of its level.
	if leader.compression == nil || leader.compression.codec == header.Codec() {
		return b, nil
	}

	opts.HeavyTurn.Lock()
	defer opts.HeavyTurn.Unlock()
	return batch.Recompress(header, b, leader.compression.codec, leader.compression.level, rules.MaxBytes)
}

// validateInTurn validates b, and returns the turn that it takes to read its records again.
func validateInTurn(header *batch.Header, b []byte, rules *batch.ValidateOptions, opts *StageOptions) (sync.Locker, error) {
	if !batch.ClaimsCompression(b) {
		return noTurn{}, batch.ValidateTo(header, b, rules)
	}

	attempt := func(turn sync.Locker, maxOutput int64) (sync.Locker, error) {
		turn.Lock()
		defer turn.Unlock()
		rules.MaxOutput = maxOutput
		return turn, batch.ValidateTo(header, b, rules)
	}

	// Only decoding reveals the size. A batch that proves to be large starts over, so that it holds no decoder while it waits.
	if len(b) <= batch.OrdinaryOutput {
		turn, err := attempt(opts.LightTurn, batch.OrdinaryOutput)
		if e, invalid := errors.AsType[*batch.Error](err); !invalid || !e.OverLimit {
			return turn, err
		}
	}
	return attempt(opts.HeavyTurn, 0)
}

// noTurn is a sync.Locker that never waits.
type noTurn struct{}

func (noTurn) Lock()   {}
func (noTurn) Unlock() {}

// BeginVerification reports whether a transactional batch would start a transaction in this partition. If so, the caller must
// verify the transaction with the coordinator and then call MarkVerified. A batch that will be rejected anyway needs no
// guard.
func (p *Partition) BeginVerification(b []byte) (producerID int64, producerEpoch int16, needed bool) {
	leader, err := p.leaderFor(anyLeaderEpoch)
	if err != nil || leader.mirror.checkWritable() != nil {
		return 0, 0, false
	}
	header, err := batch.ParseHeader(b)
	if err != nil || !header.HasProducerID() || header.IsControl() {
		return 0, 0, false
	}

	p.log.AwaitDescriptors()
	needed, err = p.log.BeginVerification(leader.epoch, &header)
	return header.ProducerID, header.ProducerEpoch, needed && err == nil
}

// MarkVerified records that the coordinator has verified the producer's transaction, so that its first batch can be
// appended. It has no effect if a marker ended the transaction after the call to BeginVerification.
func (p *Partition) MarkVerified(producerID int64, producerEpoch int16) {
	p.log.MarkVerified(producerID, producerEpoch)
}

// Commit writes all staged batches, from any caller, with a single write, and has them replicated and synced. After an error, no staged
// batch may be acknowledged.
func (p *Partition) Commit() error {
	defer p.advance()
	return p.write()
}

// CommitAll is like Commit for each partition, and passes written its index and result. It writes them all before it requests a sync,
// because the first request starts a round, which would miss the partitions that are written after it.
func CommitAll(partitions []*Partition, written func(i int, err error)) {
	// Other connections that are ready stage their batches first, so that one write per partition serves them all. For a single
	// partition, yielding would cost about as much as it saves.
	if len(partitions) > 1 {
		sched.Yield()
	}

	for i, p := range partitions {
		written(i, p.write())
	}
	for _, p := range partitions {
		p.advance()
	}
}

func (p *Partition) write() error {
	p.log.AwaitDescriptors()
	return p.report(p.log.Commit())
}
