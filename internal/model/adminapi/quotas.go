package adminapi

// QuotaUsageOperation returns the QuotaUsage of a broker. It has no arguments and requires DESCRIBE_CONFIGS on the cluster,
// like DescribeClientQuotas.
const QuotaUsageOperation = "quotas.usage"

// QuotaUsage describes the recent usage of client quotas on one node.
type QuotaUsage struct {
	// Buckets has at most 100 entries for each quota key: the throttled clients, and then those closest to their quota.
	Buckets []QuotaBucket `json:"buckets"`
	// Omitted is the number of other buckets.
	Omitted int `json:"omitted"`
}

// QuotaBucket describes the clients that share a quota.
type QuotaBucket struct {
	// Key is the name of the quota, such as producer_byte_rate.
	Key string `json:"key"`
	// Entity maps each entity type of the applicable quota to its name, which is empty for the default.
	Entity map[string]string `json:"entity"`
	// User, ClientID and IP are empty if Entity lacks that type. Names longer than 256 bytes are abbreviated.
	User     string `json:"user,omitempty"`
	ClientID string `json:"clientId,omitempty"`
	IP       string `json:"ip,omitempty"`
	// Rate is the estimated average over the reporting period. That is all but one of the samples of the quota window, and at least one:
	// 10 seconds by default. For controller_mutation_rate, it is all of them. Both Rate and Limit are in the unit of the quota.
	Rate  float64 `json:"rate"`
	Limit float64 `json:"limit"`
	// Throttled is true if a throttle time ended less than one reporting period ago, or has not ended. ThrottleMs is the estimated
	// average throttle time over the reporting period.
	Throttled  bool    `json:"throttled"`
	ThrottleMs float64 `json:"throttleMs"`
	// RemainingMs is the time until the latest throttle time ends.
	RemainingMs int64 `json:"remainingMs"`
}
