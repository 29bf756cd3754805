package api

import "github.com/brolga-io/brolga/internal/model/adminapi"

// quotaUsage serves adminapi.QuotaUsageOperation.
func (a *API) quotaUsage(*Call, struct{}) (adminapi.QuotaUsage, error) {
	top, omitted := a.Quotas.Usage()
	usage := adminapi.QuotaUsage{Omitted: omitted}
	for i := range top {
		used := &top[i]
		bucket := adminapi.QuotaBucket{
			Key: used.Kind.Key(), Entity: used.EntityNames(),
			User: used.User, ClientID: used.ClientID, IP: used.IP,
			Rate: used.Rate, Limit: used.Limit,
			Throttled: used.Throttled, ThrottleMs: used.ThrottleMs, RemainingMs: used.Remaining.Milliseconds(),
		}
		usage.Buckets = append(usage.Buckets, bucket)
	}
	return usage, nil
}
