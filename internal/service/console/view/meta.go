package view

import (
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
)

// Meta contains the console settings that the UI loads at startup.
type Meta struct {
	Version        string           `json:"version" doc:"Console version."`
	KafkaVersion   string           `json:"kafkaVersion" doc:"The Kafka version that brolga is compatible with."`
	LoginRequired  bool             `json:"loginRequired"`
	ClusterLogin   bool             `json:"clusterLogin" doc:"Whether users log in with their cluster credentials and have the permissions of that principal."`
	PasswordLogin  bool             `json:"passwordLogin" doc:"Whether users can log in with a password."`
	SingleSignOn   bool             `json:"singleSignOn" doc:"Whether users can log in with an identity provider."`
	LoginError     *failure.Problem `json:"loginError,omitempty" doc:"Why this browser's last single sign-on failed. It is reported once."`
	User           string           `json:"user,omitempty" doc:"Name of the logged-in user."`
	ReadOnly       bool             `json:"readOnly" doc:"Whether the console or the user is read-only."`
	Lab            bool             `json:"lab" doc:"Whether the /lab routes for stopping and starting brokers are available."`
	DefaultCluster string           `json:"defaultCluster,omitempty" doc:"ID of the cluster to show first."`
	Limits         Limits           `json:"limits"`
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

// SSORequest starts a login with the identity provider.
type SSORequest struct {
	Next string `json:"next,omitempty" doc:"Path and query of the console page to open after the login, without the base path."`
}

// SSORedirect is the identity provider's login page.
type SSORedirect struct {
	URL string `json:"url"`
}

// LoggedOut is the result of a logout.
type LoggedOut struct {
	jsontype.Done
	URL  string            `json:"url,omitempty" doc:"Page that also ends the user's session with the identity provider."`
	Form map[string]string `json:"form,omitempty" doc:"Fields that the browser must post to url, instead of opening it."`
}

// Health is the response of /actuator/health.
type Health struct {
	Status string `json:"status" doc:"UP or DOWN."`
}

// Failure is the body of every unsuccessful response.
type Failure struct {
	Error failure.Problem `json:"error"`
}

// DryRun is the query parameter that all mutating requests accept.
type DryRun struct {
	DryRun bool `json:"dryRun,omitempty" doc:"Validate the request and return the equivalent command line without making any change."`
}
