package node

import (
	"strconv"
	"time"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/broker/txn"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// transactionConfig returns the configuration of the transaction coordinator.
func transactionConfig(cfg *config.Static) txn.Config {
	var abortCheckMs int64
	if key := "transaction.abort.timed.out.transaction.cleanup.interval.ms"; cfg.IsSet(key) {
		abortCheckMs = cfg.Long(key)
	}
	return txn.Config{
		AbortCheckMs:      abortCheckMs,
		MaxTimeoutMs:      cfg.Long("transaction.max.timeout.ms"),
		ExpirationMs:      cfg.Long("transactional.id.expiration.ms"),
		ExpirationCheckMs: cfg.Long("transaction.remove.expired.transaction.cleanup.interval.ms"),
		CommitTimeoutMs:   cfg.Long("offsets.commit.timeout.ms"),
	}
}

// buildTransactions creates the transaction coordinator and the transaction verifier.
func (b *brokerPart) buildTransactions() {
	b.producerIDs = txn.NewProducerIDs(b.allocateProducerIDs)
	b.txnSender = &txnSender{b: b, brokerConns: b.connectBrokers(txnRequestTimeout)}

	b.transactions = txn.New(txn.Options{
		Stored:     b.stored,
		Runtime:    b.runtime,
		Config:     transactionConfig(b.cfg),
		Image:      b.Image,
		Partitions: b.partitionsOf(metadata.TransactionTopic, "transaction.state.log.num.partitions"),
		IDs:        b.producerIDs,
		Sender:     b.txnSender,
		Log:        b.logger(logging.Txn),
	})

	b.orphans = txn.NewOrphans(txn.OrphanOptions{
		Runtime:     b.runtime,
		BrokerID:    b.cfg.NodeID(),
		Coordinator: b.transactions,
		Producers:   b.replicas.LeaderProducers,
		Log:         b.logger(logging.Txn),
		Admin: func(broker int32, req *wire.AdminRequest) (*wire.DocumentResponse, error) {
			resp := new(wire.DocumentResponse)
			return resp, b.txnSender.send(broker, "restore", "", req, resp)
		},
	})

	pause, timeout := verifyBackoff(b.cfg)
	b.verifier = txn.NewVerifier(txn.VerifierOptions{
		Runtime: b.runtime, Image: b.Image, Sender: b.txnSender, Pause: pause, GiveUpAfter: timeout,
	})
}

// txnRequestTimeout is the timeout for transaction requests between brokers.
const txnRequestTimeout = 5 * time.Second

// txnSender implements txn.Sender.
type txnSender struct {
	b *brokerPart
	*brokerConns
}

// WriteTxnMarkers implements txn.Sender.
func (s *txnSender) WriteTxnMarkers(broker, lane int32, req *wire.WriteTxnMarkersRequest) (*wire.WriteTxnMarkersResponse, error) {
	if broker == s.b.cfg.NodeID() {
		return s.b.api.WriteTxnMarkers(s.b.nowMs(), req), nil
	}
	resp := new(wire.WriteTxnMarkersResponse)
	// The purpose is part of the client ID, by which the leader recognizes replaced connections.
	return resp, s.send(broker, "markers-"+strconv.Itoa(int(lane)), "", req, resp)
}

// AddPartitionsToTxn implements txn.Sender.
func (s *txnSender) AddPartitionsToTxn(broker int32, req *wire.AddPartitionsToTxnRequest) (*wire.AddPartitionsToTxnResponse, error) {
	if broker == s.b.cfg.NodeID() {
		return s.b.api.AddPartitionsForLeaders(req), nil
	}
	resp := new(wire.AddPartitionsToTxnResponse)
	return resp, s.send(broker, "transactions", req.Transactions[0].TransactionalId, req, resp)
}

// verifyBackoff returns the backoff and the total timeout for retrying AddPartitionsToTxn.
func verifyBackoff(cfg *config.Static) (pause, timeout time.Duration) {
	return millis(cfg, "add.partitions.to.txn.retry.backoff.ms"), millis(cfg, "add.partitions.to.txn.retry.backoff.max.ms")
}
