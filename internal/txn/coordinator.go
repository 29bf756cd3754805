package txn

import (
	"log/slog"

	"github.com/brolga-io/brolga/internal/metadata"
	"github.com/brolga-io/brolga/internal/shard"
	"github.com/brolga-io/brolga/internal/wire"
)

// Topic is the topic whose partition leaders coordinate the transactions.
const Topic = metadata.TransactionTopic

// Config is the coordinator's part of the broker configuration. All times are in milliseconds.
type Config struct {
	// MaxTimeoutMs is the longest time-out that a producer may request
	// (transaction.max.timeout.ms).
	MaxTimeoutMs int64
	// ExpirationMs is how long an unused transactional id is kept
	// (transactional.id.expiration.ms).
	ExpirationMs int64
	// ExpirationCheckMs is the interval of the search for expired ids
	// (transaction.remove.expired.transaction.cleanup.interval.ms).
	ExpirationCheckMs int64
	// AbortCheckMs is the pause between two looks for transactions that ran out of time
	// (transaction.abort.timed.out.transaction.cleanup.interval.ms); 0: each is aborted when
	// its time is over.
	AbortCheckMs int64
	// CommitTimeoutMs is how long a response waits for its records to be committed.
	CommitTimeoutMs int64
}

// Sender sends requests to brokers, this one included. Its methods block until the response
// arrives; after an error it is unknown whether the request was processed. They are called
// concurrently, and a call must not wait for those of other lanes or transactional ids.
type Sender interface {
	// WriteTxnMarkers asks the leader of partitions to write markers. A lane (0 to 4) has one request
	// in flight at a time. Once a request has a response, no earlier one of its lane may take effect.
	WriteTxnMarkers(broker, lane int32, req *wire.WriteTxnMarkersRequest) (*wire.WriteTxnMarkersResponse, error)
	// AddPartitionsToTxn asks a coordinator on behalf of a partition leader.
	AddPartitionsToTxn(broker int32, req *wire.AddPartitionsToTxnRequest) (*wire.AddPartitionsToTxnResponse, error)
}

// Options configures a Coordinator. Log may be nil.
type Options struct {
	Runtime *shard.Runtime
	Config  Config
	// Image returns the newest metadata image.
	Image func() *metadata.Image
	// Partitions returns the number of partitions of __transaction_state or, before the topic
	// exists, transaction.state.log.num.partitions.
	Partitions func() int32
	IDs        *ProducerIDs
	Sender     Sender
	// Alive returns false while this broker may have been replaced without noticing. nil means
	// always true.
	Alive func() bool
	Log   *slog.Logger
}

// Coordinator coordinates the transactional ids whose partition of __transaction_state this
// broker leads. Its request methods block until the response is known.
type Coordinator struct {
	o          Options
	partitions *shard.Partitions[*machine]
	markers    *markerChannel
}

// New returns a Coordinator that leads no partition yet.
func New(o Options) *Coordinator {
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	c := &Coordinator{o: o}
	c.markers = newMarkerChannel(o.Runtime, o.Sender)
	c.partitions = shard.NewPartitions(shard.PartitionsOptions[*machine]{
		Runtime: o.Runtime, Count: o.Partitions, Alive: o.Alive, CommitTimeoutMs: o.Config.CommitTimeoutMs,
		New: func(number int32) *machine { return newMachine(number, &c.o, c.markers) },
		LoadFailed: func(number, epoch int32, err error) {
			o.Log.Error("cannot load the transactional ids, they stay unavailable", "topic", Topic, "partition", number, "epoch", epoch, "err", err)
		},
	})
	return c
}

// PartitionFor returns the partition of __transaction_state whose leader coordinates the
// transactional id.
func (c *Coordinator) PartitionFor(id string) int32 { return c.partitions.PartitionFor(id) }

// Elected tells the coordinator that this broker leads the partition of __transaction_state in
// that epoch, with that log.
func (c *Coordinator) Elected(number, epoch int32, log shard.Log) {
	c.partitions.Elected(number, epoch, log)
}

// Leads reports whether this broker has been elected for the partition.
func (c *Coordinator) Leads(number int32) bool { return c.partitions.Leads(number) }

// Resigned tells the coordinator that this broker no longer leads the partition.
func (c *Coordinator) Resigned(number int32) { c.partitions.Resigned(number) }

// Close answers everything that waits and returns when everything has stopped. Close the
// Sender first, so that no request in flight delays it.
func (c *Coordinator) Close() {
	c.partitions.Close()
	c.markers.outbox.close()
}
