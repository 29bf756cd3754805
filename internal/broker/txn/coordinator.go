package txn

import (
	"log/slog"

	"github.com/brolga-io/brolga/internal/base/fair"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Topic is the topic whose partition leaders coordinate the transactions.
const Topic = metadata.TransactionTopic

// Config is the coordinator's part of the broker configuration. All times are in milliseconds.
type Config struct {
	// MaxTimeoutMs is the longest transaction timeout that a producer may request (transaction.max.timeout.ms).
	MaxTimeoutMs int64
	// ExpirationMs is how long an unused transactional ID is kept
	// (transactional.id.expiration.ms).
	ExpirationMs int64
	// ExpirationCheckMs is the interval between checks for expired transactional IDs
	// (transaction.remove.expired.transaction.cleanup.interval.ms).
	ExpirationCheckMs int64
	// AbortCheckMs is the interval between checks for timed-out transactions
	// (transaction.abort.timed.out.transaction.cleanup.interval.ms). With 0, each transaction is aborted as soon as it
	// times out.
	AbortCheckMs int64
	// CommitTimeoutMs is how long a response waits for its records to be committed.
	CommitTimeoutMs int64
}

// Sender sends requests to brokers, including this one. Its methods block until the response arrives; after an error,
// the outcome of the request is unknown. They are called concurrently, and a call must not wait for calls for other
// lanes or transactional IDs.
type Sender interface {
	// WriteTxnMarkers sends markers to a partition leader. The Coordinator uses lanes 0 to stalledLane, and Orphans the next one.
	// Each lane of a broker has one request in flight at a time. Once a request has received a response, no earlier request on its lane
	// may take effect.
	WriteTxnMarkers(broker, lane int32, req *wire.WriteTxnMarkersRequest) (*wire.WriteTxnMarkersResponse, error)
	// AddPartitionsToTxn sends a request to a coordinator on behalf of a partition leader.
	AddPartitionsToTxn(broker int32, req *wire.AddPartitionsToTxnRequest) (*wire.AddPartitionsToTxnResponse, error)
}

// Options configures a Coordinator. Log may be nil.
type Options struct {
	Runtime *shard.Runtime
	Config  Config
	// Stored, if set, limits the memory of the state.
	Stored *fair.StateBudget
	// Image returns the latest metadata image.
	Image func() *metadata.Image
	// Partitions returns the number of partitions of __transaction_state or, before the topic
	// exists, transaction.state.log.num.partitions.
	Partitions func() int32
	IDs        *ProducerIDs
	Sender     Sender
	Log        *slog.Logger
}

// Coordinator coordinates the transactional IDs whose partition of __transaction_state this broker leads. Its request
// methods block until the response is ready.
type Coordinator struct {
	opts       Options
	partitions *shard.Partitions[*machine]
	ledger     *shard.Ledger
	markers    *markerChannel
}

// idBytes is the memory of a transactional ID besides its record, for shard.Ledger.
const idBytes = 220

// New returns a Coordinator that leads no partition yet.
func New(opts Options) *Coordinator {
	if opts.Log == nil {
		opts.Log = slog.New(slog.DiscardHandler)
	}

	c := &Coordinator{opts: opts}
	c.markers = newMarkerChannel(opts.Runtime, opts.Sender)
	c.ledger = shard.NewLedger(shard.LedgerOptions{Budget: opts.Stored, IDs: "transactional IDs", IDBytes: idBytes})
	c.partitions = shard.NewPartitions(shard.PartitionsOptions[*machine]{
		Ledger: c.ledger, Runtime: opts.Runtime, Count: opts.Partitions, CommitTimeoutMs: opts.Config.CommitTimeoutMs,
		New: func(number int32) *machine { return newMachine(number, &c.opts, c.markers) },
		LoadFailed: func(number, epoch int32, err error) {
			opts.Log.Error("Failed to load transactional IDs; they remain unavailable",
				"topic", Topic, "partition", number, "epoch", epoch, "err", err)
		},
	})
	return c
}

// PartitionFor returns the partition of __transaction_state whose leader coordinates the
// transactional ID.
func (c *Coordinator) PartitionFor(id string) int32 { return c.partitions.PartitionFor(id) }

// Elected notifies the coordinator that this broker has become the leader of a partition of __transaction_state, whose
// state it loads from log.
func (c *Coordinator) Elected(number, epoch int32, log shard.Log) {
	c.partitions.Elected(number, epoch, log)
}

// Leads reports whether this broker has been elected for the partition.
func (c *Coordinator) Leads(number int32) bool { return c.partitions.Leads(number) }

// Resigned notifies the coordinator that this broker no longer leads the partition.
func (c *Coordinator) Resigned(number int32) { c.partitions.Resigned(number) }

// Close fails all pending requests and waits for the coordinator to stop. Close the Sender first, so that requests in
// flight do not delay it.
func (c *Coordinator) Close() {
	c.partitions.Close()
	c.markers.outbox.close()
}

// Use notes that a user is making a request about a transactional ID, until done is called. See shard.Ledger.
func (c *Coordinator) Use(id string, user fair.StateOwner) (done func()) {
	return c.ledger.Use(id, user)
}

// Ledger returns the memory of the transactional IDs. It is nil on a node without a memory limit.
func (c *Coordinator) Ledger() *shard.Ledger { return c.ledger }
