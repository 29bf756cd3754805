package api

import "github.com/brolga-io/brolga/internal/model/adminapi"

// quotaUsage serves adminapi.QuotaUsageOperation.
func (a *API) quotaUsage(*Call, struct{}) (adminapi.QuotaUsage, error) {
	top, omitted := a.Quotas.Usage()
	usage := adminapi.QuotaUsage{Omitted: omitted}
	for i := range top {
		used := &top[i]
		bucket := adminapi.QuotaBucket{
			Key: used.Kind.Key(), Entity: map[string]string{},
			User: used.User, ClientID: used.ClientID, IP: used.IP,
			Rate: used.Rate, Limit: used.Limit,
			Throttled: used.Throttled, ThrottleMs: used.ThrottleMs, RemainingMs: used.Remaining.Milliseconds(),
		}
		for _, p := range used.Entity {
			bucket.Entity[p.Type] = ""
			if p.Name != nil {
				bucket.Entity[p.Type] = *p.Name
			}
		}
		usage.Buckets = append(usage.Buckets, bucket)
	}
	return usage, nil
}
