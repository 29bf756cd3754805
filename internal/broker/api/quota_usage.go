package api

import "github.com/brolga-io/brolga/internal/model/adminapi"

// quotaUsage serves adminapi.QuotaUsageOperation.
func (a *API) quotaUsage(*Call, struct{}) (adminapi.QuotaUsage, error) {
	top, omitted := a.Quotas.Usage()
	usage := adminapi.QuotaUsage{Omitted: omitted}
	for i := range top {
		u := &top[i]
		b := adminapi.QuotaBucket{
			Key: u.Kind.Key(), Entity: map[string]string{}, User: u.User, ClientID: u.ClientID, IP: u.IP, Rate: u.Rate, Limit: u.Limit,
			Throttled: u.Throttled, ThrottleMs: u.ThrottleMs, RemainingMs: u.Remaining.Milliseconds(),
		}
		for _, p := range u.Entity {
			b.Entity[p.Type] = ""
			if p.Name != nil {
				b.Entity[p.Type] = *p.Name
			}
		}
		usage.Buckets = append(usage.Buckets, b)
	}
	return usage, nil
}
