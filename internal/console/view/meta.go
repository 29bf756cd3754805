package view

// Meta contains the console settings that the UI loads at startup.
type Meta struct {
	Version        string `json:"version" doc:"Console version."`
	KafkaVersion   string `json:"kafkaVersion" doc:"The Kafka version that brolga is compatible with."`
	LoginRequired  bool   `json:"loginRequired"`
	ClusterLogin   bool   `json:"clusterLogin" doc:"Whether users log in with their cluster credentials and have the permissions of that principal."`
	User           string `json:"user,omitempty" doc:"Name of the logged-in user."`
	ReadOnly       bool   `json:"readOnly" doc:"Whether the console or the user is read-only."`
	Lab            bool   `json:"lab" doc:"Whether the /lab routes for stopping and starting brokers are available."`
	DefaultCluster string `json:"defaultCluster,omitempty" doc:"ID of the cluster to show first."`
	Limits         Limits `json:"limits"`
}

// Limits are the limits for requests.
type Limits struct {
	BodyBytes       int `json:"bodyBytes" doc:"Maximum size of a request body."`
	ProduceMessages int `json:"produceMessages" doc:"Maximum number of records in a produce request, including copies."`
	PreviewBytes    int `json:"previewBytes" doc:"Number of bytes of a key, value or header shown in a list."`
	PageSize        int `json:"pageSize" doc:"Maximum number of items per page."`
	Streams         int `json:"streams" doc:"Maximum number of concurrent push channels and tails per user."`
	FilterBytes     int `json:"filterBytes" doc:"Maximum length of a filter expression."`
}

// Credentials are the user name and password for a login.
type Credentials struct {
	User     string `json:"user"`
	Password string `json:"password"`
}

// Session is the logged-in user.
type Session struct {
	User     string `json:"user"`
	ReadOnly bool   `json:"readOnly"`
}

// Health is the response of /actuator/health.
type Health struct {
	Status string `json:"status" doc:"UP or DOWN."`
}
