package resources

import (
	"cmp"
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/internal/client/failure"
)

// AlterQuota sets and removes limits of one entity. A dry run returns the risks.
func (a Admin) AlterQuota(ctx context.Context, entry kadm.AlterClientQuotaEntry, dryRun bool) (risks Risks, _ error) {
	ctx, cancel := a.Limit(ctx)
	defer cancel()

	alter := kadm.NewClient(a.Kafka).AlterClientQuotas
	if dryRun {
		alter = kadm.NewClient(a.Kafka).ValidateAlterClientQuotas
	}
	results, err := alter(ctx, []kadm.AlterClientQuotaEntry{entry})
	if err != nil || len(results) != 1 {
		return nil, cmp.Or(err, errOmitted)
	}

	if dryRun && slices.ContainsFunc(entry.Ops, func(op kadm.AlterClientQuotaOp) bool { return op.Remove }) {
		risks = Risks{"the removed limits will no longer apply"}
	}
	return risks, failure.WithMessage(results[0].Err, results[0].ErrMessage)
}
