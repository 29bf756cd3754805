package api

import (
	"regexp"

	"github.com/brolga-io/brolga/internal/base/pattern"
	"github.com/brolga-io/brolga/internal/broker/txn"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// DescribeTransactions (key 65), version 0 (KIP-664).
func (a *API) describeTransactions(_ *Call, req *wire.DescribeTransactionsRequest) *wire.DescribeTransactionsResponse {
	resp := &wire.DescribeTransactionsResponse{}
	for _, id := range req.TransactionalIds {
		if id == "" {
			row := wire.DescribeTransactionsResponseTransactionState{ErrorCode: wire.InvalidRequest}
			resp.TransactionStates = append(resp.TransactionStates, row)
			continue
		}

		description, code := a.Transactions.Describe(id)
		row := wire.DescribeTransactionsResponseTransactionState{
			ErrorCode: code, TransactionalId: id, TransactionState: description.State,
			TransactionTimeoutMs: description.TimeoutMs, TransactionStartTimeMs: description.StartMs,
			ProducerId: description.Producer.ID, ProducerEpoch: description.Producer.Epoch,
		}

		for _, p := range description.Partitions {
			if last := len(row.Topics) - 1; last < 0 || row.Topics[last].Topic != p.Topic {
				row.Topics = append(row.Topics, wire.DescribeTransactionsResponseTopicData{Topic: p.Topic})
			}
			t := &row.Topics[len(row.Topics)-1]
			t.Partitions = append(t.Partitions, p.Partition)
		}
		resp.TransactionStates = append(resp.TransactionStates, row)
	}
	return resp
}

// ListTransactions (key 66), versions 0–2.
//
//	v1  filter by duration (KIP-994)
//	v2  filter by transactional ID pattern (KIP-1152)
func (a *API) listTransactions(c *Call, req *wire.ListTransactionsRequest) *wire.ListTransactionsResponse {
	resp := &wire.ListTransactionsResponse{}
	filter := txn.Filter{States: req.StateFilters, ProducerIDs: req.ProducerIdFilters, MinDurationMs: req.DurationFilter}

	var parsed *pattern.Pattern
	var compiled *regexp.Regexp
	if req.TransactionalIdPattern != nil && *req.TransactionalIdPattern != "" {
		// The reservation is not released early, because the pattern is in use until the handler returns.
		_, err := c.reserveForPattern()
		if err != nil {
			resp.ErrorCode = wire.CoordinatorLoadInProgress
			return resp
		}
		parsed, err = pattern.Parse("^(?:" + *req.TransactionalIdPattern + ")$")
		if err == nil {
			compiled, err = parsed.Compile()
		}
		if err != nil {
			resp.ErrorCode = wire.InvalidRegularExpression
			return resp
		}
	}

	resp.UnknownStateFilters = filter.UnknownStates()
	if len(resp.UnknownStateFilters) > 0 && len(resp.UnknownStateFilters) == len(filter.States) {
		return resp // nothing can match
	}

	found, code := a.Transactions.List(filter)
	resp.ErrorCode = code
	for _, transaction := range found {
		// Matching can be slow, so it does not run on the coordinator's loop.
		switch {
		case compiled == nil: // no pattern
		case !a.isAllowed(c, auth.Describe, auth.TransactionalID, transaction.ID):
			// The authorization removes such an ID from the response anyway. Skipping it here keeps it from failing the request.
			continue
		case parsed.Steps(len(transaction.ID)) > pattern.MaxSteps:
			return &wire.ListTransactionsResponse{ErrorCode: wire.InvalidRegularExpression}
		case !compiled.MatchString(transaction.ID):
			continue
		}

		resp.TransactionStates = append(resp.TransactionStates, wire.ListTransactionsResponseTransactionState{
			TransactionalId: transaction.ID, ProducerId: transaction.Producer.ID, TransactionState: transaction.State,
		})
	}
	return resp
}
