package view

// QuotaEntity identifies the clients that a quota applies to: a user, a client ID, both, or an IP address.
type QuotaEntity struct {
	User     *string `json:"user,omitempty" doc:"User name. An empty string selects the default user."`
	ClientID *string `json:"clientId,omitempty" doc:"Client ID. An empty string selects the default client ID."`
	IP       *string `json:"ip,omitempty" doc:"IP address. An empty string selects the default address."`
}

// QuotaKey is the name of a client quota.
type QuotaKey string

// Values implements Enum.
func (QuotaKey) Values() []string {
	return []string{"producer_byte_rate", "consumer_byte_rate", "request_percentage", "controller_mutation_rate", "connection_creation_rate"}
}

// QuotaValue is one quota of an entity.
type QuotaValue struct {
	Key   QuotaKey `json:"key"`
	Value float64  `json:"value" doc:"An infinite quota is reported as the largest double."`
}

// Quota holds the quotas of one entity.
type Quota struct {
	Entity QuotaEntity  `json:"entity"`
	Values []QuotaValue `json:"values"`
}

// QuotaList contains the client quotas of a cluster, in order of precedence.
type QuotaList struct {
	Quotas  []Quota `json:"quotas"`
	Command string  `json:"command" doc:"Equivalent command line."`
}

// QuotaChange sets and removes quotas of one entity. Its other quotas are not changed.
type QuotaChange struct {
	Entity QuotaEntity  `json:"entity"`
	Set    []QuotaValue `json:"set,omitempty"`
	Remove []QuotaKey   `json:"remove,omitempty"`
}

// QuotaUsage is the recent usage of the client quotas on all brokers.
type QuotaUsage struct {
	Clients     []QuotaClient `json:"clients" doc:"Throttled clients first, then those that are closest to their quota."`
	Omitted     int           `json:"omitted" doc:"Number of further entries, which are not listed."`
	Unsupported bool          `json:"unsupported" doc:"True if no broker reports usage, as with Apache Kafka."`
	Missing     []int32       `json:"missing" doc:"Brokers that did not report their usage."`
}

// QuotaClient is the usage of the clients that share one quota on one broker.
type QuotaClient struct {
	Broker      int32       `json:"broker"`
	Key         QuotaKey    `json:"key"`
	Client      QuotaEntity `json:"client" doc:"The names that the clients have in common. An empty string is an empty name."`
	Entity      QuotaEntity `json:"entity" doc:"The entity whose quota applies."`
	Rate        float64     `json:"rate" doc:"Average over the quota window, in the unit of the quota."`
	Limit       float64     `json:"limit"`
	Throttled   bool        `json:"throttled" doc:"Whether the clients were throttled within the quota window."`
	ThrottleMs  float64     `json:"throttleMs" doc:"Average throttle time of the throttled requests."`
	RemainingMs float64     `json:"remainingMs" doc:"Time until the latest throttle time ends."`
}
