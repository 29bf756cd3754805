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

		d, code := a.Transactions.Describe(id)
		row := wire.DescribeTransactionsResponseTransactionState{
			ErrorCode: code, TransactionalId: id, TransactionState: d.State,
			TransactionTimeoutMs: d.TimeoutMs, TransactionStartTimeMs: d.StartMs,
			ProducerId: d.Producer.ID, ProducerEpoch: d.Producer.Epoch,
		}

		for _, p := range d.Partitions {
			if last := len(row.Topics) - 1; last < 0 || row.Topics[last].Topic != p.Topic {
				row.Topics = append(row.Topics, wire.DescribeTransactionsResponseTopicData{Topic: p.Topic})
			}
			t := &row.Topics[len(row.Topics)-1]
			t.Partitions = append(t.Partitions, p.Number)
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
	f := txn.Filter{States: req.StateFilters, ProducerIDs: req.ProducerIdFilters, MinDurationMs: req.DurationFilter}

	var parsed *pattern.Pattern
	var re *regexp.Regexp
	if req.TransactionalIdPattern != nil && *req.TransactionalIdPattern != "" {
		// The reservation is not released early, because the pattern is in use until the handler returns.
		_, err := c.reserveForPattern()
		if err != nil {
			resp.ErrorCode = wire.CoordinatorLoadInProgress
			return resp
		}
		parsed, err = pattern.Parse("^(?:" + *req.TransactionalIdPattern + ")$")
		if err == nil {
			re, err = parsed.Compile()
		}
		if err != nil {
			resp.ErrorCode = wire.InvalidRegularExpression
			return resp
		}
	}

	resp.UnknownStateFilters = f.UnknownStates()
	if len(resp.UnknownStateFilters) > 0 && len(resp.UnknownStateFilters) == len(f.States) {
		return resp // nothing can match
	}

	found, code := a.Transactions.List(f)
	resp.ErrorCode = code
	for _, d := range found {
		// Matching can be slow, so it does not run on the coordinator's loop.
		switch {
		case re == nil: // no pattern
		// The authorization removes such an ID from the response anyway. Skipping it here keeps it from failing the request.
		case !a.isAllowed(c, auth.Describe, auth.TransactionalID, d.ID):
			continue
		case parsed.Steps(len(d.ID)) > pattern.MaxSteps:
			return &wire.ListTransactionsResponse{ErrorCode: wire.InvalidRegularExpression}
		case !re.MatchString(d.ID):
			continue
		}

		resp.TransactionStates = append(resp.TransactionStates, wire.ListTransactionsResponseTransactionState{
			TransactionalId: d.ID, ProducerId: d.Producer.ID, TransactionState: d.State,
		})
	}
	return resp
}
