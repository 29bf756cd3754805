package apply

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/manage/resources"
)

// pending is a change with its item in a request, and the name of its result in the response.
type pending[T any] struct {
	change *Change
	name   string
	item   T
}

// sender sends items with one request, or only has the cluster validate them.
type sender[T any] func(ctx context.Context, items []T, dryRun bool) (resources.Results, error)

// addValidated is addBatches for a request that has a validate-only mode. Each change that the cluster rejects is a problem of the
// file. The result is an error only if the cluster is unavailable, in which case further requests would just time out too.
func addValidated[T any](ctx context.Context, p *Plan, when phase, all []pending[T], send sender[T]) error {
	all = slices.DeleteFunc(all, func(next pending[T]) bool { return p.skips(next.change) })
	for batch := range slices.Chunk(all, resources.BatchSize) {
		results, requestErr := sendBatch(ctx, batch, send, true)
		for _, next := range batch {
			err := cmp.Or(requestErr, results.Of(next.name))
			if rejection, ok := errors.AsType[failure.Rejection](err); ok && !rejection.Code.Retriable {
				p.problems.addf(next.change.Line, "cannot %s: %w", next.change, err)
			} else if err != nil {
				return err
			}
		}
	}

	addBatches(p, when, all, send)
	return nil
}

// addBatches adds the steps that make changes of one kind, without validating them.
func addBatches[T any](p *Plan, when phase, all []pending[T], send sender[T]) {
	for batch := range slices.Chunk(all, resources.BatchSize) {
		var changes []*Change
		for _, next := range batch {
			changes = append(changes, next.change)
		}

		p.steps = append(p.steps, step{phase: when, changes: changes, run: func(ctx context.Context) error {
			results, err := sendBatch(ctx, batch, send, false)
			for _, next := range batch {
				next.change.err = results.Of(next.name)
				next.change.Applied = next.change.err == nil
			}
			return err
		}})
	}
}

// sendBatch sends a batch, in smaller parts if it is too large. After an error, it returns the results of the earlier parts.
//
// A controller rejects all of a request that would write more than 10,000 metadata records with POLICY_VIOLATION (MAX_RECORDS_PER_USER_OP
// in Kafka's QuorumController). A client cannot count those in advance, because it may not know the default number of partitions.
func sendBatch[T any](ctx context.Context, batch []pending[T], send sender[T], dryRun bool) (resources.Results, error) {
	// Items that exceed controller_mutation_rate are sent again (KIP-599). A request returns when its throttle has ended, so the next
	// one admits at least one item, unless another client shares the quota.
	const spareAttempts = 10
	results, waiting := resources.Results{}, slices.Clone(batch)
	for attempt := 0; len(waiting) > 0 && attempt < len(batch)+spareAttempts; attempt++ {
		var items []T
		for _, next := range waiting {
			items = append(items, next.item)
		}
		part, err := send(ctx, items, dryRun)
		maps.Copy(results, part)
		if err != nil {
			return results, err
		}
		waiting = slices.DeleteFunc(waiting, func(next pending[T]) bool { return !errors.Is(part[next.name], kerr.ThrottlingQuotaExceeded) })
	}

	outcomes := slices.Collect(maps.Values(results))
	mayBeTooLarge := !slices.Contains(outcomes, nil) && errors.Is(errors.Join(outcomes...), kerr.PolicyViolation)
	if len(batch) == 1 || !mayBeTooLarge {
		return results, nil
	}

	for half := range slices.Chunk(batch, (len(batch)+1)/2) {
		part, err := sendBatch(ctx, half, send, dryRun)
		maps.Copy(results, part)
		if err != nil {
			return results, err
		}
	}
	return results, nil
}
