package resources

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/internal/client/failure"
)

// AlterQuotas sets and removes limits of entities in one request. The results are named by QuotaName.
func (a Admin) AlterQuotas(ctx context.Context, entries []kadm.AlterClientQuotaEntry, dryRun bool) (Results, error) {
	ctx, cancel := a.Limit(ctx)
	defer cancel()

	alter := kadm.NewClient(a.Kafka).AlterClientQuotas
	if dryRun {
		alter = kadm.NewClient(a.Kafka).ValidateAlterClientQuotas
	}
	altered, err := alter(ctx, entries)

	results := Results{}
	for _, r := range altered {
		results[QuotaName(r.Entity)] = failure.WithMessage(r.Err, r.ErrMessage)
	}
	return results, err
}

// AlterQuota is AlterQuotas for one entity. A dry run returns its QuotaRisks.
func (a Admin) AlterQuota(ctx context.Context, entry kadm.AlterClientQuotaEntry, dryRun bool) (Risks, error) {
	results, err := a.AlterQuotas(ctx, []kadm.AlterClientQuotaEntry{entry}, dryRun)
	if err := cmp.Or(err, results.Of(QuotaName(entry.Entity))); err != nil || !dryRun {
		return nil, err
	}
	return QuotaRisks(entry), nil
}

// QuotaName identifies an entity, whatever the order of its components.
func QuotaName(entity kadm.ClientQuotaEntity) string {
	names := map[string]string{}
	for _, part := range entity {
		names[part.Type] = part.String()
	}
	return fmt.Sprintf("%q", names) // fmt sorts the keys
}

// QuotaRisks returns the risks of a change of quotas.
func QuotaRisks(entry kadm.AlterClientQuotaEntry) Risks {
	if slices.ContainsFunc(entry.Ops, func(op kadm.AlterClientQuotaOp) bool { return op.Remove }) {
		return Risks{"the removed limits will no longer apply"}
	}
	return nil
}
